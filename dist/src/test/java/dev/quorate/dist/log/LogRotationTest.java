/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.dist.settings.Settings;
import dev.quorate.server.config.InvalidSettingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRotationTest {
    private static final Instant START = Instant.parse("2026-05-01T12:00:00Z");

    @TempDir
    Path work;

    private final LoggerContext context = new LoggerContext();

    @AfterEach
    void stop() {
        context.stop();
    }

    private LogRotation rotation(int maxDays, int maxBackups, boolean compress) {
        RollingFileAppender<Object> appender = new RollingFileAppender<>();
        appender.setFile(work.resolve("etcd.log").toString());
        LogRotation rotation = new LogRotation(new LogRotation.Limits(10, maxDays, maxBackups, false, compress));
        rotation.setContext(context);
        rotation.setParent(appender);
        return rotation;
    }

    private static LoggingEvent eventAt(Instant time) {
        LoggingEvent event = new LoggingEvent();
        event.setTimeStamp(time.toEpochMilli());
        return event;
    }

    /** Writes a file of 10 bytes and rotates it at the given time. */
    private void rotate(LogRotation rotation, Instant time) throws IOException {
        Path file = Files.writeString(work.resolve("etcd.log"), "0123456789");
        assertThat(rotation.isTriggeringEvent(file.toFile(), eventAt(time))).isTrue();
        rotation.rollover();
    }

    private List<String> files() {
        try (Stream<Path> files = Files.list(work)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void renamesTheFileWhenItIsFull() throws IOException {
        LogRotation rotation = rotation(0, 0, false);
        Path small = Files.writeString(work.resolve("etcd.log"), "012345678");
        assertThat(rotation.isTriggeringEvent(small.toFile(), eventAt(START))).isFalse();
        rotate(rotation, START);
        assertThat(files()).containsExactly("etcd-2026-05-01T12-00-00.000.log");
    }

    @Test
    void keepsTheLastFiles() throws IOException {
        Files.writeString(work.resolve("etcd-other.log"), "not a rotated file");
        LogRotation rotation = rotation(0, 2, false);
        for (int i = 0; i < 4; i++) {
            rotate(rotation, START.plusSeconds(i));
        }
        List<String> kept =
                List.of("etcd-2026-05-01T12-00-02.000.log", "etcd-2026-05-01T12-00-03.000.log", "etcd-other.log");
        Conditions.await("removal of old files", () -> files().equals(kept));
    }

    @Test
    void removesOldFilesAndCompressesOthers() throws IOException {
        LogRotation rotation = rotation(1, 0, true);
        rotate(rotation, START);
        Conditions.await("compression", () -> files().equals(List.of("etcd-2026-05-01T12-00-00.000.log.gz")));
        try (InputStream content =
                new GZIPInputStream(Files.newInputStream(work.resolve("etcd-2026-05-01T12-00-00.000.log.gz")))) {
            assertThat(content.readAllBytes()).asString().isEqualTo("0123456789");
        }
        rotate(rotation, START.plus(Duration.ofDays(2)));
        Conditions.await(
                "removal of the old file", () -> files().equals(List.of("etcd-2026-05-03T12-00-00.000.log.gz")));
    }

    @Test
    void readsTheSettingsOfEtcd() {
        assertThat(LogRotation.Limits.parse(
                        Settings.declared().get("log-rotation-config-json").defaultText()))
                .isEqualTo(new LogRotation.Limits(100 << 20, 0, 0, false, false));
        assertThat(LogRotation.Limits.parse("{\"MaxSize\": 1, \"maxage\": 2, \"maxbackups\": 3, \"compress\": true}"))
                .isEqualTo(new LogRotation.Limits(1 << 20, 2, 3, false, true));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
        {"maxsize": true}    | invalid log rotation config: maxsize must be of type int
        {"maxsize": 1.5}     | invalid log rotation config: maxsize must be of type int
        {"compress": 1}      | invalid log rotation config: compress must be of type bool
        {"maxsize":          | improperly formatted log rotation config
        """)
    void rejectsInvalidSettings(String json, String message) {
        assertThatThrownBy(() -> LogRotation.Limits.parse(json))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageStartingWith(message);
    }
}
