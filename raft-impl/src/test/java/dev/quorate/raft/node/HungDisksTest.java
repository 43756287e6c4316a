/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * The rule for progress reports faults, and never bad luck. A {@link ManualCluster} has the worst luck: all members
 * draw the same election timeout in each term.
 */
final class HungDisksTest {
    private final ManualCluster cluster = new ManualCluster(4);

    @Test
    void acceptsAClusterThatOnlyHasUnluckyTimeouts() {
        hangWithoutALeader(message -> true);

        assertThat(cluster.node(3).status().isLeader()).isTrue();
        assertThat(cluster.history().answeredWrites()).isPositive();
    }

    @Test
    void reportsAClusterThatCannotElectALeader() {
        assertThatThrownBy(() -> hangWithoutALeader(message -> message.type() != MessageType.VOTE_RESPONSE))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("a healthy majority answers requests while a disk hangs");
    }

    /** Hangs the disk of member 1. All other members are needed for a quorum, and only member 3 can win. */
    private void hangWithoutALeader(Predicate<Message> delivered) {
        cluster.elect(3, message -> message.type() != MessageType.APPEND);
        for (long id = 1; id <= 4; id++) {
            cluster.restart(id);
        }
        cluster.hang(1, "quorate-raft-log");
        new HungDisks(new Rounds(delivered), cluster, ManualCluster.ELECTION_TICKS).maybeHang(cluster.life(1));
    }

    private final class Rounds implements HungDisks.Cluster {
        private final Predicate<Message> delivered;

        Rounds(Predicate<Message> delivered) {
            this.delivered = delivered;
        }

        @Override
        public boolean stepOnce() {
            return true;
        }

        @Override
        public void repairOtherFaults() {}

        @Override
        public void round() {
            cluster.tickAll();
            cluster.settle(delivered);
        }

        @Override
        public void resumeFaults() {}

        @Override
        public SimulatedMember member(long id) {
            return cluster.get(id);
        }
    }
}
