/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.seed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Appends the CPU seconds, the elapsed seconds and the name of each test class to the file that
 * {@code QUORATE_TEST_COSTS} names. The CPU time includes child processes, and needs Linux. JUnit's automatic detection
 * of extensions registers it.
 */
public final class CostReport implements BeforeAllCallback, AfterAllCallback {
    private static final String FILE = System.getenv().getOrDefault("QUORATE_TEST_COSTS", "");
    private static final double TICKS_PER_SECOND = 100;

    private long startTicks;
    private long startNanos;

    /** Called by JUnit. */
    public CostReport() {}

    @Override
    public void beforeAll(ExtensionContext context) {
        if (isMeasured(context)) {
            startTicks = ticksOfAllProcesses();
            startNanos = System.nanoTime();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (isMeasured(context)) {
            String line = String.format(
                    Locale.ROOT,
                    "%.1f %.1f %s%n",
                    (ticksOfAllProcesses() - startTicks) / TICKS_PER_SECOND,
                    (System.nanoTime() - startNanos) / 1e9,
                    context.getRequiredTestClass().getName());
            Files.writeString(Path.of(FILE), line, CREATE, APPEND);
        }
    }

    /** A nested class counts as a part of its outer class. */
    private static boolean isMeasured(ExtensionContext context) {
        return !FILE.isEmpty() && context.getRequiredTestClass().getEnclosingClass() == null;
    }

    private static long ticksOfAllProcesses() {
        ProcessHandle self = ProcessHandle.current();
        return Stream.concat(Stream.of(self), self.descendants())
                .mapToLong(CostReport::ticks)
                .sum();
    }

    /** Returns the sum of utime, stime, cutime and cstime. The last two cover the children that have exited. */
    private static long ticks(ProcessHandle process) {
        try {
            String stat = Files.readString(Path.of("/proc/" + process.pid(), "stat"), ISO_8859_1);
            String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            return Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
        } catch (IOException exited) {
            return 0;
        }
    }
}
