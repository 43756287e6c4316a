/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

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
    void pausesBetweenReturns() {
        long count = 0;
        for (int i = 0; i < 5 * MemoryReturn.PAUSE_PERIODS; i++) {
            count += returns(1, BUSY, 500) + returns(1, CALM, 500);
        }
        assertThat(count).isEqualTo(10);
    }
}
