/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 1 leads. Member 3 has missed a write, and answers heartbeats while its appends are delayed. */
final class AppendRetriesTest {
    private final ManualCluster cluster = new ManualCluster(3, false, null, true);
    private final List<Message> delayed = new ArrayList<>();

    @BeforeEach
    void missAWrite() {
        cluster.elect(1);
        cluster.unreachable(1, 3);
        cluster.node(1).propose(History.command(1, 1), reason -> {});
        cluster.settle(message -> message.to() != 3);
    }

    private void delayAppends() {
        cluster.settle(message -> message.to() != 3 || message.type() != MessageType.APPEND || !delayed.add(message));
    }

    private void delayAppendsFor(int ticks) {
        for (int i = 0; i < ticks; i++) {
            cluster.tickAll();
            delayAppends();
        }
    }

    private void assertCaughtUp() {
        assertThat(cluster.core(3).appliedIndex()).isEqualTo(cluster.core(1).lastIndex());
    }

    @Test
    void sendsTheEntriesOnceForManyHeartbeats() {
        cluster.tick(1, 1);
        List<Message> heartbeats = cluster.inFlight(MessageType.HEARTBEAT);
        Collections.nCopies(100, heartbeats).forEach(cluster.inFlight()::addAll); // as linearizable reads cause them
        delayAppends();
        assertThat(delayed).hasSize(1);
        cluster.inFlight().addAll(delayed);
        cluster.settle();
        assertCaughtUp();
    }

    @Test
    void backsOffWhileTheFollowerDoesNotAcknowledge() {
        delayAppendsFor(16);
        assertThat(delayed).hasSize(6); // at the ticks 1, 2, 4, 8, 12 and 16
    }

    @Test
    void retriesLostEntriesWithinAnElectionTimeout() {
        delayAppendsFor(100);
        for (int i = 0; i < ManualCluster.ELECTION_TICKS / 2; i++) {
            cluster.tickAll();
            cluster.settle();
        }
        assertCaughtUp();
    }

    @Test
    void forgetsAFollowerThatGetsNoMoreAppends() {
        delayAppendsFor(1);
        Message append = delayed.get(0);
        AppendRetries retries = new AppendRetries();
        assertThat(Stream.of(append, append, append).map(retries::admit)).containsExactly(true, true, false);

        for (int i = 0; i < 1000; i++) {
            retries.tick();
        }

        assertThat(Stream.of(append, append, append).map(retries::admit)).containsExactly(true, true, false);
    }

    @Test
    void sendsAtOnceInANewTerm() {
        delayAppendsFor(16);
        cluster.node(1).transferLeadership(2);
        delayAppends();
        cluster.node(2).transferLeadership(1);
        cluster.settle(message -> message.from() != 2 || message.to() != 3);
        assertCaughtUp();
    }
}
