/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Member 1 leads at first, and member 3 forwards writes to it. */
final class ForwardedProposalsTest {
    private static final String APPLY = "quorate-raft-apply";

    private final ManualCluster cluster = new ManualCluster(3, false, null, true);
    private final List<DropReason> droppedChanges = new ArrayList<>();

    @BeforeEach
    void elect() {
        cluster.elect(1);
    }

    private void write(long id) {
        cluster.node(3).propose(History.command(id, 1), reason -> {
            throw new AssertionError("write " + id + " was dropped: " + reason);
        });
    }

    private List<Message> intercept() {
        List<Message> proposals = List.copyOf(cluster.inFlight(MessageType.PROPOSE));
        cluster.inFlight().removeAll(proposals);
        return proposals;
    }

    private List<Long> logged() {
        return cluster.get(3).disk().entries().stream()
                .filter(MachineState::isCommand)
                .map(History::id)
                .toList();
    }

    private List<Long> loggedChanges() {
        return cluster.get(3).disk().entries().stream()
                .filter(entry -> entry.type() == EntryType.CONF_CHANGE && entry.term() > 1)
                .map(entry -> ConfChange.decode(entry.data()).nodeId())
                .toList();
    }

    private void transferTo(long target) {
        cluster.node(1).transferLeadership(target);
        cluster.settle();
        assertThat(cluster.core(target).role()).isEqualTo(Role.LEADER);
    }

    private void addLearner(long origin, long id) {
        ConfChange change = new ConfChange(0, ConfChange.Type.ADD_LEARNER_NODE, id, Bytes.EMPTY);
        cluster.node(origin).changeMembership(change, droppedChanges::add);
    }

    private void addCheckedLearner(long origin, long id, long checkedIndex) {
        ConfChange change = new ConfChange(0, ConfChange.Type.ADD_LEARNER_NODE, id, Bytes.EMPTY);
        cluster.node(origin).changeCheckedMembership(change, checkedIndex, 0, droppedChanges::add);
    }

    private void electMember2WithAnUnappliedChange() {
        cluster.hang(2, APPLY);
        long commit = cluster.core(1).commitIndex();
        addLearner(1, 4);
        cluster.node(1).transferLeadership(2);
        // A member that knows of a committed change does not campaign before it has applied it.
        cluster.settle(message -> message.from() != 1 || message.commit() <= commit);
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
    }

    private void electMember2WithAnUnappliedWrite() {
        cluster.hang(2, APPLY);
        write(1);
        cluster.settle();
        transferTo(2);
        assertThat(cluster.core(2).appliedIndex()).isLessThan(cluster.core(2).commitIndex() - 1);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void appliesEachWriteDuringATransferOnceAndInOrder(long target) {
        write(1);
        cluster.deliver(message -> message.type() == MessageType.PROPOSE);
        cluster.node(1).transferLeadership(target);
        for (long id = 2; id <= 8; id++) {
            write(id);
            cluster.deliver(any -> true);
            List.of(1L, 2L, 3L).forEach(cluster::work);
        }
        cluster.settle();
        assertThat(cluster.core(target).role()).isEqualTo(Role.LEADER);
        assertThat(logged()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
    }

    @Test
    void ignoresALateProposalAlsoIfItsReceiverLeadsAgain() {
        write(1);
        List<Message> late = intercept();
        transferTo(2);
        write(2);
        cluster.node(2).transferLeadership(1);
        cluster.settle();
        cluster.inFlight().addAll(late);
        cluster.settle();
        assertThat(cluster.core(1).role()).isEqualTo(Role.LEADER);
        assertThat(logged()).containsExactly(1L, 2L);
    }

    @Test
    void doesNotRetryAWriteThatALaterOneHasPassed() {
        write(1);
        intercept();
        write(2);
        cluster.settle();
        transferTo(2);
        assertThat(logged()).containsExactly(2L);
    }

    @Test
    void doesNotRetryAWriteThatHasTimedOut() {
        write(1);
        intercept();
        for (int i = 0; i < 100; i++) {
            cluster.tickAll();
            cluster.settle();
        }
        transferTo(2);
        assertThat(logged()).isEmpty();
    }

    @Test
    void countsTheTimeoutFromTheFirstAttempt() {
        Predicate<Message> losesProposals = message -> message.type() != MessageType.PROPOSE;
        write(1);
        for (long leader = 1; leader <= 2; leader++) {
            for (int i = 0; i < ManualCluster.REQUEST_TICKS * 2 / 3; i++) {
                cluster.tickAll();
                cluster.settle(losesProposals);
            }
            cluster.node(leader).transferLeadership(3 - leader);
            cluster.settle(leader == 1 ? losesProposals : any -> true);
        }
        assertThat(cluster.core(1).role()).isEqualTo(Role.LEADER);
        assertThat(logged()).isEmpty();
    }

    @Test
    void neitherBindsNorRetriesAWriteForALeaderThatMayPassItOn() {
        cluster.node(1).transferLeadership(2);
        for (int i = 0; i < 20; i++) { // member 2 sends the messages of etcd
            cluster.inFlight()
                    .replaceAll(message -> message.type() == MessageType.APPEND
                            ? message.toBuilder().rejectHint(0).build()
                            : message);
            List<Message> round = List.copyOf(cluster.inFlight());
            cluster.deliver(round::contains);
            List.of(1L, 2L, 3L).forEach(cluster::work);
        }
        write(1);
        assertThat(intercept()).singleElement().returns(2L, Message::to).returns(0L, Message::term);
        cluster.node(2).transferLeadership(1);
        cluster.settle();
        assertThat(logged()).isEmpty();
    }

    @Test
    void retriesAConfigurationChange() {
        addLearner(3, 4);
        intercept();
        transferTo(2);
        assertThat(cluster.core(2).confState().learners()).containsExactly(4L);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void keepsAChangeUntilANewLeaderHasAppliedTheEntriesOfEarlierTerms(long origin) {
        electMember2WithAnUnappliedWrite();
        addLearner(origin, 4);
        cluster.settle();
        cluster.resume(2);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void discardsAChangeThatCompetesWithAnUnappliedOne(long origin) {
        cluster.hang(1, APPLY);
        addLearner(3, 4);
        cluster.settle();
        addLearner(origin, 5);
        cluster.settle();
        cluster.resume(1);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void rejectsACheckedChangeThatArrivesAfterAnotherWasApplied() {
        addCheckedLearner(3, 5, cluster.core(3).appliedIndex());
        List<Message> late = intercept();
        addLearner(1, 4);
        cluster.settle();
        cluster.inFlight().addAll(late);
        cluster.settle();
        assertThat(late).hasSize(1);
        assertThat(loggedChanges()).containsExactly(4L);
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void dropsAChangeThatWasCheckedBeforeAnotherWasApplied(long origin) {
        long checkedIndex = cluster.core(origin).appliedIndex();
        addLearner(1, 4);
        cluster.settle();
        addCheckedLearner(origin, 5, checkedIndex);
        ConfChange inTerm = new ConfChange(0, ConfChange.Type.ADD_LEARNER_NODE, 6, Bytes.EMPTY);
        cluster.node(1)
                .changeCheckedMembership(inTerm, checkedIndex, cluster.core(1).term(), droppedChanges::add);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT, DropReason.TIMEOUT);
    }

    @Test
    void asksForANewCheckOfAChangeThatALeaderChangeHasLost() {
        addCheckedLearner(3, 4, cluster.core(3).appliedIndex());
        intercept();
        transferTo(2);
        assertThat(loggedChanges()).isEmpty();
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT);
    }

    @Test
    void keepsAChangeWhoseCheckHasSeenOneThatTheLeaderHasNotApplied() {
        cluster.hang(1, APPLY);
        addLearner(1, 4);
        cluster.settle();
        addCheckedLearner(3, 5, cluster.core(3).appliedIndex());
        cluster.settle();
        cluster.resume(1);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L, 5L);
        assertThat(droppedChanges).isEmpty();
    }

    @Test
    void leavesTheOutcomeOfACheckedChangeOpenIfTheLeaderMayIgnoreTheIndex() {
        ForwardedProposals forwarded = new ForwardedProposals(10);
        forwarded.received(
                Message.of(MessageType.HEARTBEAT).term(2).rejectHint(1).build()); // as release 0.0.6 sends it
        ConfChange change = new ConfChange(0, ConfChange.Type.REMOVE_NODE, 2, Bytes.EMPTY);
        forwarded.add(new ProposalQueue.Change(change, 7, ProposalQueue.ANY_TERM, droppedChanges::add), 2);
        assertThat(forwarded.isCheckedIn(2)).isTrue();
        assertThat(forwarded.supersedeChanges(8)).isEmpty();
        assertThat(forwarded.bytes()).isZero();
    }

    @Test
    void discardsAWaitingChangeIfAnEarlierTermHasAnother() {
        electMember2WithAnUnappliedChange();
        addLearner(2, 5);
        cluster.settle();
        cluster.resume(2);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT);
    }

    @Test
    void doesNotPassAWaitingChangeOnToTheNextLeader() {
        electMember2WithAnUnappliedChange();
        addLearner(2, 5);
        cluster.settle();
        cluster.node(2).transferLeadership(1);
        cluster.settle();
        assertThat(cluster.core(1).role()).isEqualTo(Role.LEADER);
        assertThat(loggedChanges()).containsExactly(4L);
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT);
    }

    @Test
    void doesNotPassACompetingChangeOnAfterATransfer() {
        cluster.hang(1, APPLY);
        addLearner(1, 4);
        cluster.settle();
        cluster.node(1).transferLeadership(2);
        addLearner(1, 5);
        cluster.settle();
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void doesNotPassOnACompetingChangeThatHasWaitedForAForwardedWrite() {
        cluster.hang(2, APPLY);
        cluster.node(2).propose(History.command(1, 1), reason -> {});
        cluster.settle();
        electMember2WithAnUnappliedChange();
        addLearner(2, 5);
        cluster.settle();
        cluster.node(2).transferLeadership(1);
        cluster.settle();
        cluster.resume(2);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
        assertThat(droppedChanges).containsExactly(DropReason.TIMEOUT);
    }

    @Test
    void passesAChangeWithoutACompetitorOnAfterATransfer() {
        cluster.node(1).transferLeadership(2);
        addLearner(1, 4);
        cluster.settle();
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void doesNotRetryAChangeThatHasLostToAnother() {
        addLearner(1, 4);
        addLearner(3, 5);
        cluster.settle();
        transferTo(2);
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void retriesAWriteAlthoughAChangeWasApplied() {
        write(1);
        intercept();
        addLearner(1, 4);
        cluster.settle();
        transferTo(2);
        assertThat(logged()).containsExactly(1L);
    }

    @Test
    void dropsAChangeThatHasWaitedForTheRequestTimeout() {
        electMember2WithAnUnappliedWrite();
        addLearner(2, 4);
        for (int i = 0; i <= ManualCluster.REQUEST_TICKS; i++) {
            cluster.tickAll();
            cluster.settle();
        }
        cluster.resume(2);
        cluster.settle();
        assertThat(loggedChanges()).isEmpty();
        assertThat(droppedChanges).containsExactly(DropReason.NO_LEADER);
    }

    @Test
    void appendsAWaitingChangeOnceIfItsLeaderIsReplaced() {
        electMember2WithAnUnappliedWrite();
        addLearner(3, 4);
        cluster.settle();
        cluster.node(2).transferLeadership(1);
        cluster.settle();
        cluster.resume(2);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void discardsAChangeThatCompetesWithAnUncommittedOne() {
        addLearner(3, 4);
        addLearner(3, 5);
        cluster.settle();
        assertThat(loggedChanges()).containsExactly(4L);
    }

    @Test
    void appendsAChangeAfterEarlierWrites() {
        write(1);
        write(2); // waits for the disk of the leader
        addLearner(3, 4);
        cluster.settle();
        assertThat(cluster.get(3).disk().entries()).last().returns(EntryType.CONF_CHANGE, Entry::type);
    }

    @Test
    void replacesARemovedLeaderBeforeAnElectionTimeout() {
        cluster.node(1).changeMembership(new ConfChange(0, ConfChange.Type.REMOVE_NODE, 1, Bytes.EMPTY), reason -> {});
        cluster.settle();
        write(1);
        for (int i = 0; i < 3; i++) {
            cluster.tick(2, 1);
            cluster.settle();
        }
        assertThat(cluster.core(2).role()).isEqualTo(Role.LEADER);
        assertThat(logged()).containsExactly(1L);
    }
}
