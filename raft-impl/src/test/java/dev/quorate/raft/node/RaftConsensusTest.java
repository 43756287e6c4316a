/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.contract.ConsensusContract;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs the contract of {@link Consensus} on {@link RaftNode}, and shows that it rejects the unsafe defaults. */
final class RaftConsensusTest extends ConsensusContract {
    private final ManualCluster cluster = new ManualCluster(MEMBERS, false, null, true);
    private final Set<Long> isolatedIds = new HashSet<>();
    private final Set<Long> snapshotReceivers = new HashSet<>();
    private String keptDefault = "";

    @Override
    protected void start() {
        cluster.elect(1);
    }

    @Override
    protected Consensus member(int member) {
        RaftNode node = cluster.node(member + 1L);
        InvocationHandler handler =
                (proxy, method, arguments) -> method.getName().equals(keptDefault)
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : method.invoke(node, arguments);
        return keptDefault.isEmpty()
                ? node
                : (Consensus) Proxy.newProxyInstance(
                        Consensus.class.getClassLoader(), new Class<?>[] {Consensus.class}, handler);
    }

    @Override
    protected void step() {
        for (long id = 1; id <= MEMBERS; id++) {
            cluster.tick(id, 1);
            cluster.settle(message -> {
                boolean arrives = !isolatedIds.contains(message.from()) && !isolatedIds.contains(message.to());
                if (arrives && message.type() == MessageType.SNAPSHOT) {
                    snapshotReceivers.add(message.to());
                }
                return arrives;
            });
        }
    }

    @Override
    protected void isolate(int member, boolean isolated) {
        if (isolated) {
            cluster.deliver(message -> !isolatedIds.contains(message.from()) && message.from() == member + 1L);
            isolatedIds.add(member + 1L);
        } else {
            isolatedIds.remove(member + 1L);
        }
    }

    /** The cluster's invariants compare each applied entry and each installed snapshot with these entries. */
    @Override
    protected List<Entry> applied(int member) {
        return cluster.invariants()
                .entriesUpTo(cluster.life(member + 1L).machine().appliedIndex());
    }

    @Override
    protected boolean hasReceivedSnapshot(int member) {
        return snapshotReceivers.contains(member + 1L);
    }

    @Override
    protected boolean changesMembership() {
        return true;
    }

    @Test
    void rejectsTheDefaultOfProposeInTerm() {
        keptDefault = "proposeInTerm";
        assertThatThrownBy(this::neverAppliesACommandInALaterTerm).hasMessageContaining("in no other term");
    }

    @Test
    void rejectsTheDefaultOfChangeMembershipInTerm() {
        keptDefault = "changeMembershipInTerm";
        assertThatThrownBy(this::neverAppliesAMembershipChangeInALaterTerm).hasMessageContaining("in no other term");
    }

    @Test
    void rejectsTheDefaultOfChangeCheckedMembership() {
        keptDefault = "changeCheckedMembership";
        assertThatThrownBy(this::dropsAMembershipChangeWhoseCheckIsOutdated).hasMessageContaining("outdated check");
    }

    @Test
    void findsEachUnsafeDefaultByItsName() {
        assertThat(unsafeDefaultsOf(Consensus.class)).hasSize(3);
    }
}
