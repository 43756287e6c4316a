/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import dev.quorate.api.waiting.Conditions;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PipeAppenderTest {
    private static final int LINE_BYTES = 10_000;
    private static final int LINES = 2 * PipeAppender.PENDING_BYTES_MAX / LINE_BYTES;

    private final CompletableFuture<Boolean> reads = new CompletableFuture<>();
    private final ByteArrayOutputStream pipe = new ByteArrayOutputStream() {
        @Override
        public void flush() {
            reads.join();
        }
    };

    @Test
    void buffersAndThenCountsTheLinesWhileThePipeIsFull() {
        Logger log = (Logger) LoggerFactory.getLogger(PipeAppender.class);
        PipeAppender appender = start(log);
        try {
            for (int i = 0; i < LINES; i++) {
                log.warn("{} {}", i, "x".repeat(LINE_BYTES));
            }
            reads.complete(true);
            Conditions.await(
                    "the report", () -> pipe.toString(StandardCharsets.UTF_8).contains("were dropped"));

            List<String> lines = pipe.toString(StandardCharsets.UTF_8).lines().toList();
            int kept = lines.size() - 1;
            assertThat(kept).isBetween(LINES / 3, LINES * 2 / 3);
            for (int i = 0; i < kept; i++) {
                assertThat(lines.get(i)).contains("\"msg\":\"" + i + " x");
            }
            assertThat(lines.get(kept)).contains("\"lines\":" + (LINES - kept) + "}");
        } finally {
            reads.complete(true);
            log.detachAppender(appender);
            log.setAdditive(true);
        }
    }

    private PipeAppender start(Logger log) {
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setLayout(new JsonLayout(false));
        PipeAppender appender = new PipeAppender();
        appender.setContext(log.getLoggerContext());
        appender.setEncoder(encoder);
        appender.start();
        appender.setOutputStream(pipe);
        log.addAppender(appender);
        log.setAdditive(false);
        return appender;
    }
}
