/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.timeline.Timeline;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The location has the first timeline up to index 100, and accepts no further upload. */
class BackupLagTest implements Clock {
    private static final long SECOND = 1_000_000_000;
    private static final Timeline FIRST = Timelines.of(7);
    private static final Timeline NEXT = Timelines.of(8);

    private final BackupLag lag = new BackupLag(MemberConfig.DEFAULTS, this);
    private long seconds;
    private long errorSeconds;

    @Override
    public long monotonicNanos() {
        return seconds * SECOND;
    }

    @Override
    public long wallMillis() {
        return BackupModel.START + (seconds + errorSeconds) * 1000;
    }

    @BeforeEach
    void lead() {
        lag.tick(true, FIRST, 50);
        lag.reach(FIRST.id(), new LogMark(100, 1, wallMillis()));
    }

    private void passMinute(Timeline held, long applied) {
        seconds += 60;
        lag.tick(true, held, applied);
    }

    @Test
    void countsTheWritesOfANewTimelineBelowTheIndexOfTheFormerOne() {
        lag.reach(NEXT.id(), new LogMark(50, 1, wallMillis()));
        passMinute(NEXT, 51);
        assertThat(lag.nanos()).isEqualTo(60 * SECOND);
    }

    @Test
    void keepsTheLagWhenANewTimelineHasNoBackupYet() {
        passMinute(FIRST, 101);
        lag.reach(NEXT.id(), new LogMark(0, 0, wallMillis()));
        passMinute(NEXT, 101);
        assertThat(lag.nanos()).isEqualTo(120 * SECOND);
    }

    @Test
    void keepsTheLagWhenTheClockIsSetBack() {
        errorSeconds = -3600;
        passMinute(FIRST, 101);
        assertThat(lag.nanos()).isEqualTo(60 * SECOND);
    }
}
