/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class MemoryReturnTest {
    private static final int CALM = 20;
    private static final int BUSY = 150;

    private final MemoryReturn policy = new MemoryReturn();
    private Duration cpu = Duration.ZERO;

    /** Returns the number of returns in some periods with a percentage of one core and a size of the heap. */
    private long returns(int periods, int percent, long heapMebibytes) {
        return IntStream.range(0, periods)
                .filter(period -> {
                    cpu = cpu.plus(MemoryReturn.PERIOD.multipliedBy(percent).dividedBy(100));
                    return policy.isDue(cpu, heapMebibytes << 20);
                })
                .count();
    }

    @Test
    void leavesASmallCalmProcessAlone() {
        assertThat(returns(100, CALM, 32)).isZero();
    }

    @Test
    void returnsMemoryOnceWhenALoadHasEnded() {
        assertThat(returns(20, BUSY, 4000)).isZero();
        assertThat(returns(1, CALM, 4000)).isOne();
        assertThat(returns(100, CALM, 3000)).isZero();
    }

    @Test
    void noticesAShortLoadByTheHeapAndADeletionByTheCpu() {
        assertThat(returns(1, CALM, 500)).isOne();
        assertThat(returns(10, CALM, 100)).isZero();
        assertThat(returns(10, CALM, 300)).isOne();
        assertThat(returns(1, BUSY, 300) + returns(10, CALM, 300)).isOne();
    }

    @Test
    void shrinksAHeapThatGrowsWithoutData() {
        policy.hasOutgrownItsData(100L << 20, 90L << 20);

        assertThat(policy.hasOutgrownItsData(110L << 20, 95L << 20))
                .as("room for the young")
                .isFalse();
        assertThat(policy.hasOutgrownItsData(300L << 20, 250L << 20)).isTrue();
        assertThat(policy.hasOutgrownItsData(300L << 20, 250L << 20))
                .as("a fixed size")
                .isFalse();
        assertThat(policy.hasOutgrownItsData(4000L << 20, 2000L << 20))
                .as("with data")
                .isFalse();
    }

    @Test
    void pausesBetweenReturns() {
        long count = 0;
        for (int i = 0; i < 5 * MemoryReturn.PAUSE_PERIODS; i++) {
            count += returns(1, BUSY, 500) + returns(1, CALM, 500);
        }
        assertThat(count).isEqualTo(10);
    }

    @Test
    @Timeout(120)
    void shrinksAHeapWhoseOldRegionsAreMostlyGarbage() throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseG1GC",
                        "-XX:+ExplicitGCInvokesConcurrent",
                        "-Xms24m",
                        "-Xmx1g",
                        "-XX:MaxNewSize=32m",
                        "-XX:MaxTenuringThreshold=0",
                        "-XX:MaxHeapFreeRatio=50",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SparseHeap.class.getName())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            assertThat(jvm.waitFor(100, TimeUnit.SECONDS)).isTrue();
            String printed = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(Integer.parseInt(printed.strip())).as("MiB of the heap").isLessThan(300);
        } finally {
            jvm.destroyForcibly();
        }
    }

    /** Keeps a twentieth of 320 MiB, spread over all regions, and prints the size of the heap after a return. */
    static final class SparseHeap {
        private static final byte[][] PAGES = new byte[80 << 10][];

        private SparseHeap() {}

        public static void main(String[] arguments) {
            Arrays.setAll(PAGES, page -> new byte[4 << 10]);
            Arrays.setAll(PAGES, page -> page % 20 == 0 ? PAGES[page] : null);
            MemoryReturn.collect();
            System.out.println(Runtime.getRuntime().totalMemory() >> 20);
        }
    }
}
