/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.status.Status;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.config.InvalidSettingException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Configures Logback in code. This starts faster than reading a configuration file. */
@API(status = API.Status.INTERNAL)
public final class Logging {
    private Logging() {}

    /** Starts with log files that are not rotated. */
    public static void start(String level, String format, String outputs) {
        start(level, format, outputs, null);
    }

    /**
     * Starts logging.
     *
     * @param level lowest level to log
     * @param format {@code json} or {@code console}
     * @param outputs streams and files, with commas between them
     * @param limits limits of the log file as JSON; null if it is not rotated
     */
    public static void start(String level, String format, String outputs, @Nullable String limits) {
        LogRotation.Limits rotation = limits == null ? null : LogRotation.Limits.parse(limits);
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        Logs.setValuesInMessages(false);
        Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        root.setLevel(levelOf(level));
        for (String output : new LinkedHashSet<>(List.of((outputs.isEmpty() ? "default" : outputs).split(",")))) {
            root.addAppender(appender(context, output.trim(), format.equals("console"), rotation));
        }
        context.getLogger("io.netty").setLevel(Level.WARN);
        // Warns on a machine without a network card, although a random address serves as well for the ids of channels.
        context.getLogger("io.netty.util.internal.MacAddressUtil").setLevel(Level.ERROR);
        // Warns of wrong results on macOS, although Vert.x only creates this DNS client and gets no name to resolve.
        context.getLogger("io.netty.resolver.dns").setLevel(Level.ERROR);
        context.getLogger("io.grpc").setLevel(Level.WARN);
        // Logs a stack trace for each response to a disconnected client.
        context.getLogger("io.grpc.netty.NettyServerHandler").setLevel(Level.ERROR);
        context.getLogger("io.vertx").setLevel(Level.WARN);
        // At the level debug, the SDK logs each signed request with its session token.
        context.getLogger("software.amazon.awssdk").setLevel(Level.WARN);
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
    }

    /** Prints the failures of log files, which Logback only keeps in memory. Called after {@link #start}. */
    public static void printFailures(PrintStream err) {
        ((LoggerContext) LoggerFactory.getILoggerFactory()).getStatusManager().add((Status status) -> {
            Throwable cause = status.getThrowable();
            if (status.getLevel() == Status.ERROR && cause != null) {
                err.println(status.getMessage() + ": " + FailureText.of(cause));
            }
        });
    }

    /** Runs a task without logging. Affects all threads. */
    public static void silently(Runnable task) {
        Logger root = ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        root.setLevel(Level.OFF);
        try {
            task.run();
        } finally {
            root.setLevel(level);
        }
    }

    private static Level levelOf(String level) {
        return switch (level.toLowerCase(Locale.ROOT)) {
            case "debug" -> Level.DEBUG;
            case "info", "" -> Level.INFO;
            case "warn", "warning" -> Level.WARN;
            case "error", "dpanic", "panic", "fatal" -> Level.ERROR;
            default -> throw new InvalidSettingException("unrecognized level: \"" + level + "\"");
        };
    }

    private static void checkWritable(String file) {
        try (OutputStream probe =
                Files.newOutputStream(Path.of(file), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            probe.flush();
        } catch (NoSuchFileException e) {
            throw new InvalidSettingException(
                    "open sink \"" + file + "\": open " + file + ": no such file or directory");
        } catch (IOException e) {
            throw new InvalidSettingException("open sink \"" + file + "\": " + FailureText.of(e));
        }
    }

    private static FileAppender<ILoggingEvent> rotating(
            LoggerContext context, String output, LogRotation.Limits limits) {
        RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
        file.setContext(context);
        file.setFile(output); // Logback requires it before the policies
        LogRotation rotation = new LogRotation(limits);
        rotation.setContext(context);
        rotation.setParent(file);
        rotation.start();
        file.setRollingPolicy(rotation);
        file.setTriggeringPolicy(rotation);
        return file;
    }

    private static FileAppender<ILoggingEvent> plain(String output) {
        FileAppender<ILoggingEvent> file = new FileAppender<>();
        file.setFile(output);
        return file;
    }

    private static OutputStreamAppender<ILoggingEvent> appender(
            LoggerContext context, String output, boolean console, LogRotation.@Nullable Limits rotation) {
        OutputStreamAppender<ILoggingEvent> appender;
        if (output.matches("default|systemd/journal|(/dev/)?std(out|err)")) {
            // systemd forwards the standard error of a unit to the journal.
            ConsoleAppender<ILoggingEvent> stream = new PipeAppender();
            stream.setTarget(output.endsWith("stdout") ? "System.out" : "System.err");
            appender = stream;
        } else {
            checkWritable(output);
            appender = rotation == null ? plain(output) : rotating(context, output, rotation);
        }
        appender.setContext(context);
        JsonLayout layout = new JsonLayout(console);
        layout.setContext(context);
        layout.start();
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setContext(context);
        encoder.setLayout(layout);
        encoder.start();
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }
}
