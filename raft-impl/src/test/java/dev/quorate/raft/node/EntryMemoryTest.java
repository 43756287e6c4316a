/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.Consensus.DropReason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries stay within their share while the log or the storage of a member hangs. */
final class EntryMemoryTest {
    private static final int SHARE = 1 << 20;
    private static final int LARGE = 100_000;

    private final ManualCluster cluster = new ManualCluster(3, false, LogLimits.of(10_000, 5_000, SHARE));

    EntryMemoryTest() {
        cluster.elect(1);
    }

    private void write(long id, int bytes) {
        cluster.life(id).clients().write(cluster.node(id), bytes);
        cluster.settle();
    }

    private long unapplied(long id) {
        return cluster.core(id).lastIndex() - cluster.core(id).appliedIndex();
    }

    private void assertRecovery(long hung) {
        cluster.resume(hung);
        for (int i = 0; i < 5; i++) {
            cluster.settle();
            cluster.tick(1, 1);
        }
        cluster.settle();
        for (long id = 1; id <= 3; id++) {
            assertThat(cluster.core(id).appliedIndex())
                    .isEqualTo(cluster.core(1).lastIndex());
            assertThat(cluster.life(id).memory().usedBytes()).isBetween(0L, (long) SHARE);
            cluster.node(id).close();
            assertThat(cluster.life(id).memory().usedBytes()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate-raft-log", "quorate-raft-apply"})
    void aHungFollowerDropsEntriesAndCatchesUpLater(String thread) {
        cluster.hang(3, thread);
        for (int i = 0; i < 40; i++) {
            write(1, LARGE);
            assertThat(unapplied(3)).isLessThanOrEqualTo(SHARE / LARGE + 1);
            assertThat(cluster.life(3).memory().usedBytes()).isLessThan(SHARE + 2 * LARGE);
        }
        assertThat(cluster.history().answeredWrites()).isEqualTo(40);
        assertRecovery(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate-raft-log", "quorate-raft-apply"})
    void aHungLeaderLimitsForwardedProposals(String thread) {
        cluster.hang(1, thread);
        for (int i = 0; i < 40; i++) {
            write(2, LARGE);
        }
        assertThat(unapplied(1)).isLessThan(SHARE / LARGE);
        assertThat(cluster.life(1).memory().refusals()).isPositive();
        assertRecovery(1);
    }

    @Test
    void aLargeShareDoesNotOverflowTheSendQueueOfAFollower() {
        ManualCluster large = new ManualCluster(3, false, LogLimits.of(10_000, 5_000, 1 << 30));
        large.elect(1);
        int[] sentMebibytes = {0};
        for (int i = 0; i < 40; i++) {
            large.life(1).clients().write(large.node(1), 1 << 20);
            large.settle(message -> {
                sentMebibytes[0] += message.to() == 3 ? message.entries().size() : 0;
                return message.to() != 3;
            });
        }
        assertThat(sentMebibytes[0]).isEqualTo(32);
    }

    @Test
    void largeWritesLeaveRoomForSmallOnes() {
        cluster.hang(1, "quorate-raft-log");
        for (int bytes : new int[] {LARGE, 20_000, 100}) {
            long before = cluster.core(1).lastIndex();
            for (int i = 0; i < 20; i++) {
                write(1, bytes);
            }
            assertThat(cluster.core(1).lastIndex())
                    .as("accepted %d bytes", bytes)
                    .isGreaterThan(before);
        }
        assertThat(cluster.history().lastDrop()).isEqualTo(DropReason.OVERLOADED);
        assertThat(cluster.life(1).memory().usedBytes()).isLessThan(SHARE);
        assertRecovery(1);
    }

    @Test
    void anEntryLargerThanTheShareIsReplicated() {
        write(2, 2 * SHARE);
        write(2, 2 * SHARE);
        assertThat(cluster.history().answeredWrites()).isEqualTo(2);
    }
}
