/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.TriggeringPolicy;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.text.ConfigFile;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Rotates the log file by its size, with the settings and the file names of etcd: {@code etcd.log} becomes
 * {@code etcd-2026-05-01T12-00-00.000.log}.
 *
 * <p>Logback calls it while it holds the lock of the file, so old files are compressed and removed on a thread of
 * Logback.
 *
 * <p>Source: etcd v3.7.1, {@code setupLogRotation} in {@code server/embed/config_logging.go}; the library lumberjack 2.
 */
final class LogRotation extends ContextAwareBase implements RollingPolicy, TriggeringPolicy<ILoggingEvent> {
    private static final long MEGABYTE = 1 << 20;
    private static final int DEFAULT_MEGABYTES = 100;
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);
    private static final String COMPRESSED = ".gz";

    private final Limits limits;
    private Path file = Path.of("");
    private long eventMillis; // time of the last event; guarded by the lock of the appender
    private boolean started;

    /**
     * Values of {@code --log-rotation-config-json}.
     *
     * @param maxBytes size at which the file is rotated
     * @param maxDays days to keep old files; 0 for no limit
     * @param maxBackups number of old files to keep; 0 for no limit
     * @param localTime whether their names contain the local time instead of UTC
     * @param compress whether they are compressed
     */
    record Limits(long maxBytes, int maxDays, int maxBackups, boolean localTime, boolean compress) {
        static Limits parse(String json) {
            Map<String, Object> entries;
            try {
                entries = ConfigFile.parse(json);
            } catch (RuntimeException e) {
                throw new InvalidSettingException("improperly formatted log rotation config: " + e.getMessage());
            }
            int megabytes = number(entries, "maxsize");
            return new Limits(
                    (megabytes == 0 ? DEFAULT_MEGABYTES : megabytes) * MEGABYTE,
                    number(entries, "maxage"),
                    number(entries, "maxbackups"),
                    truth(entries, "localtime"),
                    truth(entries, "compress"));
        }

        /** Finds a value. Ignores case, as Go does. */
        private static @Nullable Object find(Map<String, Object> entries, String name) {
            return entries.entrySet().stream()
                    .filter(entry -> entry.getKey().equalsIgnoreCase(name))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(null);
        }

        private static int number(Map<String, Object> entries, String name) {
            Object value = find(entries, name);
            if (value == null) {
                return 0;
            }
            if (value instanceof BigDecimal number) {
                try {
                    return number.intValueExact();
                } catch (ArithmeticException e) {
                    throw invalid(name, "int", e);
                }
            }
            throw invalid(name, "int", null);
        }

        private static boolean truth(Map<String, Object> entries, String name) {
            Object value = find(entries, name);
            if (value == null || value instanceof Boolean) {
                return Boolean.TRUE.equals(value);
            }
            throw invalid(name, "bool", null);
        }

        private static RuntimeException invalid(String name, String type, @Nullable Exception cause) {
            RuntimeException failure =
                    new InvalidSettingException("invalid log rotation config: " + name + " must be of type " + type);
            if (cause != null) {
                failure.initCause(cause);
            }
            return failure;
        }
    }

    LogRotation(Limits limits) {
        this.limits = limits;
    }

    @Override
    public void setParent(FileAppender<?> appender) {
        file = Path.of(appender.rawFileProperty()).toAbsolutePath();
    }

    @Override
    public void start() {
        started = true;
    }

    @Override
    public void stop() {
        started = false;
    }

    @Override
    public boolean isStarted() {
        return started;
    }

    @Override
    public String getActiveFileName() {
        return file.toString();
    }

    @Override
    public CompressionMode getCompressionMode() {
        return CompressionMode.NONE; // this class compresses the files itself
    }

    @Override
    public boolean isTriggeringEvent(File active, ILoggingEvent event) {
        eventMillis = event.getTimeStamp();
        return active.length() >= limits.maxBytes();
    }

    @Override
    public void rollover() throws RolloverFailure {
        String time = TIME.format(Instant.ofEpochMilli(eventMillis).atZone(zone()));
        try {
            if (!DurableFiles.renameIfAbsent(file, file.resolveSibling(prefix() + time + extension()))) {
                throw new RolloverFailure("cannot rename " + file + ": it was already rotated at " + time);
            }
        } catch (IOException e) {
            throw new RolloverFailure("cannot rename " + file, e);
        }
        long now = eventMillis;
        getContext().getExecutorService().execute(() -> clean(now));
    }

    private ZoneId zone() {
        return limits.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC;
    }

    private String extension() {
        String name = String.valueOf(file.getFileName());
        int dot = name.lastIndexOf('.');
        return dot < 0 ? "" : name.substring(dot);
    }

    private String prefix() {
        String name = String.valueOf(file.getFileName());
        return name.substring(0, name.length() - extension().length()) + "-";
    }

    /** Removes old files that exceed the limits and compresses the remaining ones. */
    private synchronized void clean(long nowMillis) {
        try {
            List<Path> kept = new ArrayList<>(backups());
            while (limits.maxBackups() > 0 && kept.size() > limits.maxBackups()) {
                Files.deleteIfExists(kept.remove(0));
            }
            for (Path backup : kept) {
                if (limits.maxDays() > 0
                        && millisOf(backup)
                                < nowMillis - Duration.ofDays(limits.maxDays()).toMillis()) {
                    Files.deleteIfExists(backup);
                } else if (limits.compress() && !backup.toString().endsWith(COMPRESSED)) {
                    compress(backup);
                }
            }
        } catch (IOException e) {
            addError("cannot clean up old log files", e);
        }
    }

    /** Returns the old files, the oldest one first. */
    private List<Path> backups() throws IOException {
        try (Stream<Path> files = Files.list(file.resolveSibling("."))) {
            return files.map(Path::normalize)
                    .filter(one -> millisOf(one) >= 0)
                    .sorted(Comparator.comparingLong(this::millisOf))
                    .toList();
        }
    }

    /** Returns the time in the name of an old file; -1 for other files. */
    private long millisOf(Path backup) {
        String name = String.valueOf(backup.getFileName());
        String plain = name.endsWith(COMPRESSED) ? name.substring(0, name.length() - COMPRESSED.length()) : name;
        if (!plain.startsWith(prefix()) || !plain.endsWith(extension())) {
            return -1;
        }
        try {
            String time = plain.substring(
                    prefix().length(), plain.length() - extension().length());
            return LocalDateTime.parse(time, TIME).atZone(zone()).toInstant().toEpochMilli();
        } catch (DateTimeParseException e) {
            return -1;
        }
    }

    private static void compress(Path backup) throws IOException {
        Path target = backup.resolveSibling(backup.getFileName() + COMPRESSED);
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(target))) {
            Files.copy(backup, out);
        }
        Files.delete(backup);
    }
}
