/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.MessageType;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The early election after the death of the leader. */
final class DeadLeaderDetectorTest {
    private final ManualCluster cluster = new ManualCluster(3, false, null, true);

    /** Lets both survivors become candidates in the same term. */
    @BeforeEach
    void splitTheVote() {
        cluster.elect(1);
        cluster.crash(1);
        for (long id = 2; id <= 3; id++) {
            Objects.requireNonNull(cluster.life(id).receiver()).refused(1);
            while (cluster.core(id).role() == Role.FOLLOWER) {
                cluster.tick(id, 1);
            }
        }
        cluster.settle();
        assertThat(LongStream.of(2, 3).mapToObj(id -> cluster.core(id).role())).containsOnly(Role.CANDIDATE);
    }

    @Test
    void repeatsASplitVoteBeforeTheElectionTimeout() {
        for (int tick = 0; tick < ManualCluster.ELECTION_TICKS / 2; tick++) {
            cluster.tick(2, 1);
            cluster.settle();
        }
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
    }

    @Test
    void givesTheVotesOfSlowDisksMoreTimeWithEachAttempt() {
        int candidateTicks = 0;
        for (int tick = 0;
                tick < 10 * ManualCluster.ELECTION_TICKS && cluster.core(2).role() != Role.LEADER;
                tick++) {
            cluster.tick(2, 1);
            candidateTicks = cluster.core(2).role() == Role.CANDIDATE ? candidateTicks + 1 : 0;
            if (candidateTicks == 0) {
                cluster.resume(3);
                cluster.settle(message -> message.type() != MessageType.VOTE || holdUpDisk());
            } else if (candidateTicks == 6) {
                cluster.resume(3);
                cluster.settle();
            }
        }
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
    }

    private boolean holdUpDisk() {
        cluster.hang(3, "quorate-raft-log");
        return true;
    }
}
