/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.backup.segment.LogMark;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The times that a leader keeps while it cannot archive. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ArchiveStateTest {
    @Test
    void keepsATimeForEachHalfMinuteOfADay() {
        long previous = 0;
        for (LogMark mark : marksAfter(86_400, second -> second * 1000)) {
            assertThat(mark.index() - previous).as("seconds before " + mark).isBetween(1L, 32L);
            previous = mark.index();
        }
    }

    @Test
    void keepsTheOrderOfTheEntriesWhenTheClockJumps() {
        assertThat(marksAfter(5_000, second -> second % 7 * 3_600_000))
                .map(LogMark::index)
                .isSorted();
    }

    /** Notes one entry in each second. */
    private static List<LogMark> marksAfter(long seconds, LongUnaryOperator clock) {
        ArchiveState state = new ArchiveState();
        for (long second = 1; second <= seconds; second++) {
            state.add(new LogMark(second, second, clock.applyAsLong(second)));
        }
        assertThat(state.lastIndex()).isEqualTo(seconds);
        List<LogMark> marks = state.marksUpTo(seconds);
        assertThat(marks).hasSizeLessThanOrEqualTo(4096);
        return marks;
    }
}
