/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.Timer;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.RecoverFiles;
import dev.quorate.server.datadir.RecoverRequests.State;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the reader of a pipe sees while {@code recover} waits for an instance that hangs. */
class RecoverOutputTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    Path data;

    private record Seen(String out, String err) {}

    @Test
    void showsTheResponseAndThatItStillWaits() throws IOException {
        Files.createFile(Files.createDirectories(DataDir.member(data)).resolve("autopilot"));
        RecoverFiles files = new RecoverFiles(data, System::currentTimeMillis);

        Seen seen = afterWaiting(
                () -> files.pending().ifPresent(request -> files.respond(request, State.WORKING, "recovering")));

        assertThat(seen.out()).isEqualTo("recovering\n");
        assertThat(seen.err()).hasLineCount(2).contains("for 10 seconds", "for 20 seconds");
    }

    /** Runs the command beside a member, and returns what it has written when it is interrupted after 25 seconds. */
    private Seen afterWaiting(Runnable member) {
        Seen[] seen = {new Seen("", "")};
        Timer timer = new Timer() {
            private long now;

            @Override
            public void pause(long nanos) throws InterruptedException {
                member.run();
                now += TimeUnit.SECONDS.toNanos(1);
                if (now > TimeUnit.SECONDS.toNanos(25)) {
                    seen[0] = new Seen(out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
                    throw new InterruptedException();
                }
            }

            @Override
            public long monotonicNanos() {
                return now;
            }

            @Override
            public long wallMillis() {
                return TimeUnit.NANOSECONDS.toMillis(now);
            }
        };
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(out),
                Output.forMessages(err),
                Map.of(),
                timer,
                new ProcessUser(),
                new Resources());
        DataDir locked = DataDir.open(data, null);
        try (locked) {
            Programs.named("quoratectl").run(List.of("recover", "--yes", "--data-dir=" + data), console);
        }
        assertThat(Thread.interrupted())
                .as(err.toString(StandardCharsets.UTF_8))
                .isTrue();
        return seen[0];
    }
}
