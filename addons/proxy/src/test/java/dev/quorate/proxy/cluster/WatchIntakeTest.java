/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryShare;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WatchIntakeTest {
    private static final int LARGE_BYTES = 1 << 20;

    private final MemoryShare share = new MemoryShare(LARGE_BYTES);
    private final WatchIntake intake = new WatchIntake(share, Runnable::run);
    private final List<Stream> holders = new ArrayList<>();

    private static final class Stream implements WatchIntake.Stream {
        private final boolean live;
        private boolean opened;

        Stream(boolean live) {
            this.live = live;
        }

        @Override
        public boolean isLive() {
            return live;
        }

        @Override
        public void open() {
            opened = true;
        }
    }

    @BeforeEach
    void takeAllTurns() {
        for (int i = 0; i < WatchIntake.TURNS; i++) {
            holders.add(new Stream(i >= WatchIntake.HISTORY_TURNS));
            assertThat(intake.admit(holders.get(i), LARGE_BYTES)).isTrue();
        }
    }

    private Stream refused(boolean live) {
        Stream stream = new Stream(live);
        assertThat(intake.admit(stream, LARGE_BYTES)).isFalse();
        return stream;
    }

    @Test
    void givesTurnsToLiveStreamsFirstAndNoneToCanceledOnes() {
        Stream history = refused(false);
        Stream canceled = refused(true);
        Stream live = refused(true);
        intake.release(canceled);
        intake.release(holders.get(0));
        assertThat(List.of(history.opened, canceled.opened, live.opened)).containsExactly(false, false, true);
        holders.forEach(intake::release);
        assertThat(history.opened).isTrue();
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void endsTheTurnsOfAMemberThatHangs() {
        Stream waiting = refused(false);
        for (int i = 0; i <= WatchIntake.SILENT_TICKS_MAX; i++) {
            assertThat(waiting.opened).isFalse();
            intake.tick();
        }
        assertThat(waiting.opened).isTrue();
    }
}
