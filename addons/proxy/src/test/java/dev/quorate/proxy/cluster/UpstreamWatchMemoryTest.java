/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryShare;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class UpstreamWatchMemoryTest {
    private static final int LARGE_BYTES = 1 << 20;

    private final MemoryShare share = new MemoryShare(LARGE_BYTES);
    private final UpstreamWatchMemory watchMemory = new UpstreamWatchMemory(share, Runnable::run);
    private final List<Stream> holders = new ArrayList<>();

    private static final class Stream implements UpstreamWatchMemory.Stream {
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
        for (int i = 0; i < UpstreamWatchMemory.TURNS; i++) {
            holders.add(new Stream(i >= UpstreamWatchMemory.HISTORY_TURNS));
            assertThat(watchMemory.admit(holders.get(i), LARGE_BYTES)).isTrue();
        }
    }

    private Stream refused(boolean live) {
        Stream stream = new Stream(live);
        assertThat(watchMemory.admit(stream, LARGE_BYTES)).isFalse();
        return stream;
    }

    @Test
    void givesTurnsToLiveStreamsFirstAndNoneToCanceledOnes() {
        Stream history = refused(false);
        Stream canceled = refused(true);
        Stream live = refused(true);
        watchMemory.release(canceled);
        watchMemory.release(holders.get(0));
        assertThat(List.of(history.opened, canceled.opened, live.opened)).containsExactly(false, false, true);
        holders.forEach(watchMemory::release);
        assertThat(history.opened).isTrue();
        assertThat(share.usedBytes()).isZero();
    }

    @Test
    void endsTheTurnsOfAMemberThatHangs() {
        Stream waiting = refused(false);
        for (int i = 0; i <= UpstreamWatchMemory.SILENT_TICKS_MAX; i++) {
            assertThat(waiting.opened).isFalse();
            watchMemory.tick();
        }
        assertThat(waiting.opened).isTrue();
    }
}
