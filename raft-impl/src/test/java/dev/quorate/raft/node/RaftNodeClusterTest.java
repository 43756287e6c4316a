/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Tests the invariants of {@link RaftNode} in groups of several members: the order in which entries are made durable,
 * sent, applied and acknowledged. All members run on one thread, and the tests control each step.
 */
final class RaftNodeClusterTest {
    private final List<Long> reads = new ArrayList<>(); // read indexes; -1 for a failed read

    private static void propose(ManualCluster cluster, long id) {
        cluster.life(id).clients().write(cluster.node(id), 1);
    }

    private static void change(ManualCluster cluster, long id, ConfChange.Type type, long about) {
        cluster.node(id).changeMembership(new ConfChange(0, type, about, Bytes.EMPTY), reason -> {});
    }

    private void read(ManualCluster cluster, long id) {
        cluster.node(id).readIndex(new ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                reads.add(index);
            }

            @Override
            public void failed(DropReason reason) {
                reads.add(-1L);
            }
        });
    }

    private static long commit(ManualCluster cluster, long id) {
        return cluster.core(id).commitIndex();
    }

    private static ManualCluster ledBy(int members, long leader) {
        ManualCluster cluster = new ManualCluster(members);
        cluster.elect(leader);
        assertThat(cluster.core(leader).role()).isEqualTo(Role.LEADER);
        return cluster;
    }

    @Test
    void theFirstMemberOfANewClusterCampaignsOnceConnected() {
        ManualCluster cluster = new ManualCluster(3, true);

        cluster.tickAll();
        cluster.settle();

        assertThat(cluster.core(1).role()).isEqualTo(Role.LEADER);
        assertThat(cluster.core(1).term()).isEqualTo(2);
    }

    @Test
    void aRestartedMemberFirstWaitsForTheLeader() {
        ManualCluster cluster = new ManualCluster(3, true);
        cluster.tickAll();
        cluster.settle();
        cluster.restart(1);

        cluster.tick(1, 1);
        cluster.settle();

        assertThat(cluster.core(1).role()).isEqualTo(Role.FOLLOWER);
    }

    // Votes and acknowledgements are sent only after they are durable.

    @Test
    void requestsVotesOnlyAfterItsOwnVoteIsDurable() {
        ManualCluster cluster = new ManualCluster(3);
        cluster.tick(1, ManualCluster.ELECTION_TICKS);
        assertThat(cluster.core(1).role()).isEqualTo(Role.CANDIDATE);
        assertThat(cluster.inFlight(MessageType.VOTE)).isEmpty();

        cluster.write(1);

        assertThat(cluster.inFlight(MessageType.VOTE)).extracting(Message::to).containsExactly(2L, 3L);
        assertThat(cluster.get(1).disk().state().term()).isEqualTo(2);
    }

    @Test
    void sendsItsVoteOnlyAfterItIsDurable() {
        ManualCluster cluster = new ManualCluster(3);
        cluster.tick(1, ManualCluster.ELECTION_TICKS);
        cluster.write(1);
        cluster.deliver(message -> message.to() == 2);
        cluster.onDiskWait(
                life -> assertThat(cluster.inFlight(MessageType.VOTE_RESPONSE)).isEmpty());

        cluster.write(2);

        assertThat(cluster.inFlight(MessageType.VOTE_RESPONSE)).hasSize(1);
        assertThat(cluster.get(2).disk().state().vote()).isEqualTo(1);
    }

    @Test
    void acknowledgesOnlyDurableEntries() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.deliver(message -> message.to() == 2);
        cluster.onDiskWait(life ->
                assertThat(cluster.inFlight(MessageType.APPEND_RESPONSE)).isEmpty());

        cluster.write(2);

        assertThat(cluster.inFlight(MessageType.APPEND_RESPONSE)).hasSize(1);
        assertThat(cluster.get(2).disk().lastIndex()).isEqualTo(5);
    }

    // The leader sends entries before they are durable on its own disk, but does not count its own acknowledgement
    // until then.

    @Test
    void leaderSendsEntriesBeforeTheyAreDurable() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);

        assertThat(cluster.inFlight(MessageType.APPEND)).extracting(Message::to).containsExactly(2L, 3L);
        assertThat(cluster.get(1).disk().lastIndex()).isEqualTo(4);
    }

    @Test
    void leaderCountsItsOwnLogOnlyWhenDurable() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.deliver(message -> message.to() == 2);
        cluster.write(2);
        cluster.deliver(message -> message.to() == 1);
        assertThat(commit(cluster, 1)).isEqualTo(4);

        cluster.write(1);

        assertThat(commit(cluster, 1)).isEqualTo(5);
    }

    @Test
    void commitsWithTheAcknowledgementsOfAMajorityOfFollowers() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.deliver(message -> true);
        cluster.write(2);
        cluster.write(3);
        cluster.deliver(message -> message.to() == 1);

        assertThat(commit(cluster, 1)).isEqualTo(5);
        // applies only entries that are durable on this member
        assertThat(cluster.get(1).store().latest().index()).isEqualTo(4);
    }

    // Entries are applied only after they are committed, and acknowledged to clients only after they are applied.

    @Test
    void answersWritesOnlyAfterTheyAreApplied() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.onDiskWait(life -> {
            if (life.member().id() == 1 && life.machine().appliedIndex() < 5) {
                assertThat(cluster.history().answeredWrites()).isZero();
            }
        });

        cluster.settle();

        assertThat(cluster.history().answeredWrites()).isEqualTo(1);
    }

    // The log is truncated only up to the durable index of storage.

    @Test
    void truncatesTheLogOnlyUpToTheDurableIndexOfStorage() {
        ManualCluster cluster = ledBy(3, 1);
        for (int i = 0; i < 6; i++) {
            propose(cluster, 1);
            cluster.settle();
        }
        cluster.get(1).store().flush();
        for (int i = 0; i < 6; i++) {
            propose(cluster, 1);
            cluster.settle();
        }

        assertThat(cluster.get(1).disk().mark().index()).isEqualTo(10);
        assertThat(cluster.get(2).disk().mark().index()).isZero();
    }

    // A member stops after a failed write.

    @Test
    void sendsNothingAfterAFailedWrite() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.deliver(message -> message.to() == 2);
        cluster.failNextWrite(2);

        cluster.work(2);

        assertThat(cluster.life(2).isFailed()).isTrue();
        assertThat(cluster.inFlight(MessageType.APPEND_RESPONSE)).isEmpty();
        propose(cluster, 1);
        cluster.deliver(message -> message.to() == 2);
        cluster.work(2);
        assertThat(cluster.inFlight(MessageType.APPEND_RESPONSE)).isEmpty();
    }

    // A read is confirmed only by a leader that has committed an entry of its term.

    @Test
    void confirmsReadsOnlyAfterAnEntryOfTheTermIsCommitted() {
        ManualCluster cluster = ledBy(3, 1);
        propose(cluster, 1);
        cluster.settle(message -> message.type() != MessageType.APPEND || message.commit() < 5);
        assertThat(commit(cluster, 1)).isEqualTo(5); // no other member knows
        cluster.crash(1);
        cluster.elect(2, message -> message.type() != MessageType.APPEND);
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
        read(cluster, 2);
        cluster.settle(message -> message.type() != MessageType.APPEND);
        assertThat(reads).isEmpty();

        cluster.tick(2, 1);
        cluster.settle();
        cluster.tick(2, 1);
        cluster.settle();

        assertThat(reads).hasSize(1);
        assertThat(reads.get(0)).isGreaterThanOrEqualTo(6);
    }

    @Test
    void confirmsReadsOnlyWithAQuorum() {
        ManualCluster cluster = ledBy(3, 1);
        read(cluster, 1);
        assertThat(reads).isEmpty();
        assertThat(cluster.inFlight(MessageType.HEARTBEAT)).hasSize(2);

        cluster.settle();

        assertThat(reads).containsExactly(4L);
    }

    @Test
    void followersForwardReadsToTheLeader() {
        ManualCluster cluster = ledBy(3, 1);
        read(cluster, 2);
        assertThat(cluster.inFlight(MessageType.READ_INDEX))
                .extracting(Message::to)
                .containsExactly(1L);

        cluster.settle();

        assertThat(reads).containsExactly(4L);
    }

    @Test
    void retriesReadsAfterALeaderChange() {
        ManualCluster cluster = ledBy(3, 1);
        read(cluster, 3);
        cluster.dropMessages();
        cluster.crash(1);

        cluster.elect(2);
        cluster.tick(2, 1);
        cluster.settle();

        assertThat(reads).containsExactly(5L);
    }

    @Test
    void readsWaitForTheNextRequestWhileOneIsInFlight() {
        ManualCluster cluster = ledBy(3, 1);
        read(cluster, 2);
        cluster.deliver(message -> message.type() == MessageType.READ_INDEX);
        propose(cluster, 1);
        cluster.settle(message -> message.type() != MessageType.HEARTBEAT_RESPONSE);
        read(cluster, 2);
        for (int i = 0; i < 6; i++) {
            cluster.tick(1, 1); // a lost response is repeated after the next heartbeat
            cluster.tick(2, 1);
            cluster.settle();
        }

        assertThat(reads).hasSize(2);
        assertThat(reads.get(1)).isEqualTo(5);
    }

    // Groups with one member.

    @Test
    void singleMemberReadsOnlyAfterApplyingEntriesCommittedBeforeItsStart() {
        ManualCluster cluster = new ManualCluster(1);
        propose(cluster, 1);
        cluster.settle();
        long highestRevision = cluster.history().highestRevision();
        cluster.restart(1); // storage has lost everything, but the log has not
        cluster.life(1).clients().read(cluster.node(1));

        cluster.settle();

        assertThat(highestRevision).isEqualTo(1);
        assertThat(cluster.history().answeredReads()).isEqualTo(1); // History checks the revision
    }

    @Test
    void stopsCountingLostProposals() {
        ManualCluster cluster = ledBy(3, 1);
        for (int i = 0; i < 4; i++) {
            cluster.life(2).clients().write(cluster.node(2), 400);
        }
        cluster.dropMessages();
        assertThat(cluster.history().lastDrop()).isEqualTo(DropReason.OVERLOADED);

        for (int i = 0; i < 2 * ManualCluster.REQUEST_TICKS; i++) {
            cluster.tick(1, 1);
            cluster.settle();
            cluster.tick(2, 1);
        }
        propose(cluster, 2);
        cluster.settle();

        assertThat(cluster.history().answeredWrites()).isEqualTo(1);
    }

    // Leader transfer and configuration changes.

    @Test
    void followersForwardProposalsInMessagesOfBoundedSize() {
        ManualCluster cluster = ledBy(3, 1);
        RaftConfig config = new RaftConfig(
                2, LogLimits.of(8, 2, 1 << 30), NodeTimes.of(100, 1000, true, true), new MemoryShare(1 << 30));
        ProposalQueue proposals = new ProposalQueue(cluster.core(2), config, () -> 0);
        for (int length : new int[] {600_000, 400_000, 600_000, 3_000_000, 1}) {
            proposals.add(
                    new ProposalQueue.Command(Bytes.wrap(new byte[length]), ProposalQueue.ANY_TERM, reason -> {}));
        }
        proposals.proposeAll();
        cluster.tick(2, 1);

        assertThat(cluster.inFlight(MessageType.PROPOSE))
                .extracting(message -> message.entries().size())
                .containsExactly(2, 1, 1, 1);
    }

    @Test
    void queuesProposalsDuringALeaderTransfer() {
        ManualCluster cluster = ledBy(3, 1);
        cluster.node(1).transferLeadership(2);
        propose(cluster, 1);
        assertThat(cluster.inFlight(MessageType.APPEND)).isEmpty();

        cluster.settle();

        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
        assertThat(cluster.history().answeredWrites()).isEqualTo(1);
    }

    @Test
    void ignoresRejectedConfigurationChanges() {
        ManualCluster cluster = ledBy(3, 1);
        change(cluster, 1, ConfChange.Type.REMOVE_NODE, 9);
        cluster.settle();
        assertThat(cluster.core(1).confState().voters()).containsExactly(1L, 2L, 3L);

        change(cluster, 1, ConfChange.Type.REMOVE_NODE, 3);
        cluster.settle();

        assertThat(cluster.core(2).confState().voters()).containsExactly(1L, 2L);
    }

    @Test
    void sendsASnapshotToAFollowerThatIsFarBehind() {
        ManualCluster cluster = ledBy(3, 1);
        for (int i = 0; i < 10; i++) {
            propose(cluster, 1);
            cluster.settle(message -> message.to() != 3 && message.from() != 3);
        }
        cluster.tick(1, 1);
        cluster.settle();

        assertThat(cluster.get(3).disk().mark().index()).isEqualTo(14);
        assertThat(cluster.get(3).store().latest())
                .isEqualTo(cluster.get(1).store().latest());
        propose(cluster, 3);
        cluster.settle();
        assertThat(cluster.history().answeredWrites()).isEqualTo(11);
    }

    @Test
    void endsTheTransferOfASnapshotWhenALaterTermBegins() {
        ManualCluster cluster = ledBy(3, 1);
        startSnapshotTransfer(cluster);
        Message snapshot = cluster.inFlight(MessageType.SNAPSHOT).get(0);
        cluster.refuseSnapshots();
        PeerTransport.Receiver follower = Objects.requireNonNull(cluster.life(3).receiver());
        ByteArrayInputStream content = new ByteArrayInputStream(new byte[4 << 20]) {
            @Override
            public synchronized int read(byte[] target, int offset, int length) {
                if (pos == 2 << 20) {
                    follower.receive(Message.of(MessageType.HEARTBEAT)
                            .from(2)
                            .to(3)
                            .term(snapshot.term() + 1)
                            .build());
                }
                return super.read(target, offset, Math.min(length, 1024 - pos % 1024));
            }
        };

        assertThatThrownBy(() -> follower.receiveSnapshot(snapshot, content))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("term " + (snapshot.term() + 1) + " has begun");
        assertThat(content.available()).isPositive();
    }

    /** Otherwise the follower would need another snapshot, as long as clients write fast enough. */
    @Test
    void keepsEntriesWrittenDuringASnapshotTransfer() {
        ManualCluster cluster = ledBy(3, 1);
        startSnapshotTransfer(cluster);
        Predicate<Message> others = message -> message.type() != MessageType.SNAPSHOT && message.to() != 3;
        for (int i = 0; i < 20; i++) {
            propose(cluster, 1);
            cluster.deliver(others);
            cluster.work(1);
            cluster.work(2);
            cluster.deliver(others);
            cluster.work(1);
        }
        assertThat(cluster.core(1).appliedIndex()).isEqualTo(34);

        assertThat(countSnapshotsWhileSettling(cluster)).isEqualTo(1);
        for (int i = 0;
                i < 3;
                i++) { // the follower drops appends that exceed its backlog, and a heartbeat repeats them
            cluster.tick(1, 1);
            assertThat(countSnapshotsWhileSettling(cluster)).isZero();
        }
        assertThat(cluster.get(3).store().latest())
                .isEqualTo(cluster.get(1).store().latest());
    }

    @Test
    void keepsNoEntriesForAFollowerThatHasCaughtUp() {
        ManualCluster cluster = ledBy(3, 1);
        startSnapshotTransfer(cluster);
        cluster.settle();
        cluster.tick(1, 1);

        startSnapshotTransfer(cluster);

        assertThat(cluster.inFlight(MessageType.SNAPSHOT)).hasSize(1);
    }

    @Test
    void keepsNoEntriesForAFollowerWithoutProgress() {
        ManualCluster cluster = ledBy(3, 1);
        startSnapshotTransfer(cluster);
        cluster.deliver(message -> message.to() == 3);
        cluster.write(3);
        cluster.crash(3);
        for (int i = 0; i < 10; i++) {
            propose(cluster, 1);
            cluster.settle();
        }
        for (int i = 0; i < 310; i++) { // more than 30 seconds
            cluster.tick(1, 1);
            cluster.settle();
        }
        propose(cluster, 1);
        cluster.settle();

        cluster.restart(3);
        cluster.tick(1, 1);

        assertThat(countSnapshotsWhileSettling(cluster)).isEqualTo(1);
    }

    /** A follower with a full disk rejects each snapshot, and each attempt reads the whole store. */
    @Test
    void backsOffAfterFailedSnapshotTransfers() {
        ManualCluster cluster = ledBy(3, 1);
        startSnapshotTransfer(cluster);
        int attempts = 0;
        for (int tick = 0; tick < 3000; tick++) { // five minutes
            attempts += cluster.inFlight(MessageType.SNAPSHOT).size();
            cluster.refuseSnapshots();
            cluster.tick(1, 1);
            cluster.deliver(message -> message.type() != MessageType.SNAPSHOT);
            cluster.deliver(message -> message.type() != MessageType.SNAPSHOT);
            cluster.work(1);
        }
        assertThat(attempts).isBetween(8, 11); // after 1, 2, 4, 8, 16, 32, 60, 60 ... seconds

        for (int tick = 0; tick <= 600; tick++) {
            cluster.tick(1, 1);
            cluster.settle();
        }

        assertThat(cluster.life(3).machine().appliedIndex()).isEqualTo(commit(cluster, 1));
    }

    private static int countSnapshotsWhileSettling(ManualCluster cluster) {
        AtomicInteger states = new AtomicInteger();
        cluster.settle(message -> {
            states.addAndGet(message.type() == MessageType.SNAPSHOT ? 1 : 0);
            return true;
        });
        return states.get();
    }

    /** Lets member 3 fall behind until the leader starts to send it a snapshot. */
    private static void startSnapshotTransfer(ManualCluster cluster) {
        for (int i = 0; i < 10; i++) {
            propose(cluster, 1);
            cluster.settle(message -> message.to() != 3 && message.from() != 3);
        }
        cluster.tick(1, 1);
        for (int i = 0; i < 10 && cluster.inFlight(MessageType.SNAPSHOT).isEmpty(); i++) {
            cluster.deliver(message -> true);
            cluster.work(1);
            cluster.work(2);
            cluster.work(3);
        }
    }

    @Test
    void installsAReceivedSnapshotAfterARestart() {
        ManualCluster cluster = ledBy(3, 1);
        for (int i = 0; i < 10; i++) {
            propose(cluster, 1);
            cluster.settle(message -> message.to() != 3 && message.from() != 3);
        }
        cluster.tick(1, 1);
        while (cluster.get(3).disk().mark().index() == 0) {
            cluster.deliver(message -> true);
            cluster.work(1);
            cluster.work(2);
            cluster.write(3); // until the log has recorded the snapshot, which is not installed yet
        }
        assertThat(cluster.get(3).store().latest().index()).isEqualTo(4);

        cluster.restart(3);

        assertThat(cluster.get(3).store().latest().index()).isEqualTo(14);
    }

    @Test
    void truncatesTheLogAfterStorageHasReportedDuringAnInstall() {
        ManualCluster cluster = ledBy(3, 1);
        write(cluster, 10, message -> true); // member 3 now waits for a report of its storage
        write(cluster, 10, message -> message.to() != 3);
        cluster.unreachable(1, 3);
        cluster.tick(1, 1);
        for (int i = 0; i < 10 && cluster.get(3).disk().mark().index() == 0; i++) {
            turn(cluster, message -> true);
        }
        assertThat(cluster.life(3).machine().appliedIndex())
                .isLessThan(cluster.get(3).disk().mark().index());

        cluster.reportStorage(3);
        cluster.settle();
        for (int i = 0; i < 30; i++) {
            propose(cluster, 1);
            cluster.settle();
            cluster.get(3).store().flush();
        }

        assertThat(cluster.get(3).disk().entries()).hasSizeLessThan(16); // two snapshot intervals
    }

    /** Commits entries. Storage of member 3 does not report its durable index meanwhile. */
    private static void write(ManualCluster cluster, int count, Predicate<Message> wanted) {
        for (int i = 0; i < count; i++) {
            propose(cluster, 1);
            for (int turn = 0; turn < 4; turn++) {
                turn(cluster, wanted);
            }
            cluster.dropMessages();
        }
    }

    private static void turn(ManualCluster cluster, Predicate<Message> wanted) {
        cluster.work(1);
        cluster.work(2);
        cluster.write(3);
        cluster.deliver(wanted);
    }

    /**
     * A configuration change may still be applied when a snapshot arrives. It is older than the configuration of the
     * snapshot.
     */
    @Test
    void keepsTheConfigurationOfAReceivedSnapshot() {
        ManualCluster cluster = ledBy(3, 1);
        change(cluster, 1, ConfChange.Type.ADD_LEARNER_NODE, 4);
        cluster.settle(message -> message.to() != 3);
        cluster.tick(1, 1);
        cluster.deliver(message -> true);
        cluster.deliver(message -> message.to() == 1);
        cluster.deliver(message -> message.to() == 3);
        cluster.onDiskWait(life -> {
            boolean applying = life.member().id() == 3
                    && life.member().disk().lastIndex() == 5
                    && life.machine().appliedIndex() == 4;
            if (applying) {
                cluster.onDiskWait(other -> {});
                promoteWithoutMember3(cluster);
                cluster.deliver(message -> message.type() == MessageType.SNAPSHOT);
            }
        });

        cluster.write(3);
        cluster.settle();

        assertThat(cluster.get(3).disk().mark().index()).isGreaterThan(5);
        assertThat(cluster.core(3).confState().voters()).containsExactly(1L, 2L, 3L, 4L);
    }

    /** Promotes member 4 while member 3 is disconnected, which then needs a snapshot. */
    private static void promoteWithoutMember3(ManualCluster cluster) {
        cluster.dropMessages();
        change(cluster, 1, ConfChange.Type.ADD_NODE, 4);
        for (int i = 0; i < 6; i++) {
            propose(cluster, 1);
            cluster.settle(message -> message.to() != 3 && message.from() != 3);
        }
        cluster.unreachable(1, 3);
        cluster.tick(1, 1);
        cluster.deliver(message -> true);
        cluster.deliver(message -> message.to() == 1);
        cluster.work(1);
        assertThat(cluster.inFlight(MessageType.SNAPSHOT)).hasSize(1);
    }

    @Test
    void promotesALearner() {
        ManualCluster cluster = ledBy(3, 1);
        change(cluster, 2, ConfChange.Type.ADD_LEARNER_NODE, 4);
        cluster.settle();
        cluster.join(4);
        cluster.tick(1, 1);
        cluster.settle();
        assertThat(cluster.core(4).confState().learners()).containsExactly(4L);

        change(cluster, 2, ConfChange.Type.ADD_NODE, 4);
        cluster.settle();

        assertThat(cluster.core(4).confState().voters()).containsExactly(1L, 2L, 3L, 4L);
        assertThat(cluster.get(4).store().latest())
                .isEqualTo(cluster.get(1).store().latest());
    }

    /** The only voter applies an entry before the learner has it. The entry must remain in the log. */
    @Test
    void learnerOfASingleVoterNeedsOneSnapshotOnly() {
        ManualCluster cluster = new ManualCluster(1);
        change(cluster, 1, ConfChange.Type.ADD_LEARNER_NODE, 2);
        cluster.settle();
        cluster.join(2);
        cluster.tick(1, 1);
        cluster.settle();
        assertThat(cluster.get(2).store().latest())
                .isEqualTo(cluster.get(1).store().latest());

        propose(cluster, 1);
        cluster.settle(message -> message.type() != MessageType.APPEND);
        cluster.tick(1, 1);
        cluster.settle(message -> message.type() != MessageType.SNAPSHOT);

        assertThat(cluster.get(2).store().latest())
                .isEqualTo(cluster.get(1).store().latest());
    }

    /** With one voter left, etcd's Raft would treat the removed leader as that voter. */
    @Test
    void removedLeaderConfirmsReadsOnlyWithAQuorum() {
        ManualCluster cluster = ledBy(2, 1);
        change(cluster, 1, ConfChange.Type.REMOVE_NODE, 1);
        cluster.settle(message -> message.to() == 1 || message.commit() < 4);
        assertThat(cluster.core(1).confState().voters()).containsExactly(2L);
        assertThat(cluster.core(1).role()).isEqualTo(Role.LEADER);
        cluster.dropMessages();

        read(cluster, 1);
        assertThat(reads).isEmpty();
        cluster.settle();

        assertThat(reads).hasSize(1); // after the remaining voter has confirmed it
    }
}
