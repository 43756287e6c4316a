/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.Timer;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The progress bar of {@code storage convert} on a terminal. */
@Tag("slow")
class ConvertProgressTest {
    private static final Pattern BAR = Pattern.compile("\rconvert \\[=* *] (\\d+) % ");

    @TempDir
    Path data;

    /** Advances by a second whenever it is read, so that each update is shown. */
    private static final class FastTimer implements Timer {
        private long seconds;

        @Override
        public long monotonicNanos() {
            return TimeUnit.SECONDS.toNanos(++seconds);
        }

        @Override
        public long wallMillis() {
            return TimeUnit.SECONDS.toMillis(seconds);
        }

        @Override
        public void pause(long nanos) {}
    }

    @Test
    void fillsTheBarWhileItCopies() {
        Random random = TestSeed.random();
        fill(() -> {
            byte[] value = new byte[100_000];
            random.nextBytes(value);
            return value;
        });

        for (String engine : List.of("h2", "rocksdb", "bbolt")) {
            assertThat(convert(engine))
                    .as("percentages on the way to " + engine)
                    .isSorted()
                    .endsWith(100)
                    .anyMatch(percent -> percent > 30 && percent < 70);
        }
    }

    /** The rows are then longer than the store's size, which is the estimate of the total. */
    @Test
    void staysWithinTheBarIfTheStoreIsCompressed() {
        fill(() -> new byte[100_000]);
        convert("rocksdb");

        assertThat(convert("h2")).isSorted().endsWith(100);
    }

    private void fill(Supplier<byte[]> values) {
        try (EmbeddedMember member = EmbeddedMember.on(data).storage("bbolt").start()) {
            for (int i = 0; i < 60; i++) {
                member.kv()
                        .put(PutRequest.of(Bytes.utf8("key" + i), Bytes.wrap(values.get())))
                        .join();
            }
        }
    }

    /** Returns the percentages that the command has shown. */
    private List<Integer> convert(String engine) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(new ByteArrayOutputStream()),
                new Output(err),
                Map.of("QUORATE_TERMINAL", "true"),
                new FastTimer(),
                new InProcessCtl(""),
                new Resources());
        int code = Programs.named("quoratectl")
                .run(List.of("storage", "convert", data.toString(), "--to=" + engine), console);
        String shown = err.toString(StandardCharsets.UTF_8);
        assertThat(code).as(shown).isZero();
        assertThat(BAR.matcher(shown).replaceAll(""))
                .as("output besides the bars")
                .isEqualTo("\n");
        return BAR.matcher(shown)
                .results()
                .map(bar -> Integer.valueOf(bar.group(1)))
                .toList();
    }
}
