/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropListener;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The behaviour of {@link Consensus} that the server relies on. A subclass provides a new group of three members for
 * each test. The members are numbered from 0, and run on the test's thread in simulated time.
 */
public abstract class ConsensusContract {
    /** Number of members. */
    protected static final int MEMBERS = 3;

    /** Simulated time of one {@link #step}. */
    protected static final Duration STEP = Duration.ofMillis(100);

    private static final int STEPS_MAX = 3000;

    private final Map<Long, DropReason> dropped = new TreeMap<>();
    private long lastId;
    private int leader;
    private int follower;

    /** Starts the members, with limits so small that a few dozen commands cause a snapshot. */
    protected abstract void start();

    /** Returns the log of a member. */
    protected abstract Consensus member(int member);

    /** Advances the time by {@link #STEP}, and runs all work that is due. */
    protected abstract void step();

    /** Cuts a member off from everything else, or connects it again. */
    protected abstract void isolate(int member, boolean isolated);

    /** Returns the entries in the state of a member, including those that a snapshot has brought. */
    protected abstract List<Entry> applied(int member);

    /** Returns whether a member has received a snapshot. */
    protected abstract boolean hasReceivedSnapshot(int member);

    /** Returns false for a log that drops all membership changes. */
    protected abstract boolean changesMembership();

    @BeforeEach
    protected final void startGroup() {
        start();
        await("a leader", () -> all().anyMatch(this::leads));
        settle();
        leader = all().filter(this::leads).findFirst().orElseThrow();
        follower = (leader + 1) % MEMBERS;
    }

    @Test
    protected void appliesEachCommandOnceAndInTheSameOrderEverywhere() {
        List<List<Long>> proposed = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (int round = 0; round < 20; round++) {
            all().forEach(each -> proposed.get(each).add(propose(each)));
            if (round % 3 == 0) {
                step();
            }
        }
        settle();

        proposed.forEach(own -> assertThat(ids(leader)).containsSubsequence(own));
    }

    @Test
    protected void neverAppliesADroppedCommandAndRepeatsNoneAfterAnOutage() {
        for (int cut : List.of(follower, leader)) {
            for (int round = 0; round < 200; round++) {
                if (round % 10 == 0) {
                    all().forEach(this::propose);
                }
                isolate(cut, round >= 10);
                step();
            }
            isolate(cut, false);
            settle();
        }
    }

    @Test
    protected void confirmsAReadOnlyAtAnIndexThatCoversEarlierWrites() {
        for (int reader = 0; reader < MEMBERS; reader++) {
            long written = write((reader + 1) % MEMBERS).index();
            CompletableFuture<Long> read = read(reader);
            await("the read", read::isDone);
            assertThat(read.join()).isGreaterThanOrEqualTo(written);
        }
    }

    @Test
    protected void confirmsNoReadOnAnIsolatedLeader() {
        isolate(leader, true);
        CompletableFuture<Long> early = read(leader);
        long written = write(awaitOtherLeader()).index();
        CompletableFuture<Long> late = read(leader);
        step();
        assertThat(List.of(early, late)).allMatch(read -> !read.isDone() || read.isCompletedExceptionally());

        isolate(leader, false);
        await("the end of both reads", () -> early.isDone() && late.isDone());
        assertThat(late).matches(read -> read.isCompletedExceptionally() || read.join() >= written);
    }

    @Test
    protected void acceptsACommandOfATermOnlyFromItsLeader() {
        long term = member(leader).status().term();
        long ofFollower = proposeInTerm(follower, term);
        long ofOtherTerm = proposeInTerm(leader, term + 1);
        long valid = proposeInTerm(leader, term);
        settle();

        assertThat(ids(leader)).contains(valid);
        assertThat(dropped)
                .containsEntry(ofFollower, DropReason.NOT_LEADER)
                .containsEntry(ofOtherTerm, DropReason.NOT_LEADER);
    }

    @Test
    protected void neverAppliesACommandInALaterTerm() {
        long term = beginToDeposeLeader();
        requireOnlyInTerm(proposeInTerm(leader, term), term);
    }

    @Test
    protected void neverAppliesAMembershipChangeInALaterTerm() {
        long term = beginToDeposeLeader();
        long id = ++lastId;
        member(leader).changeMembershipInTerm(change(id), term, listener(id));
        requireOnlyInTerm(id, term);
    }

    @Test
    protected void dropsAMembershipChangeWhoseCheckIsOutdated() {
        for (int proposer : List.of(leader, follower)) {
            long checkedIndex = member(proposer).status().appliedIndex();
            long first = ++lastId;
            member(leader).changeCheckedMembership(change(first), checkedIndex, 0, listener(first));
            settle();
            long second = ++lastId;
            member(proposer).changeCheckedMembership(change(second), checkedIndex, 0, listener(second));
            settle();

            assertThat(changesMembership() ? ids(leader) : List.copyOf(dropped.keySet()))
                    .contains(first);
            assertThat(dropped).as("a change with an outdated check is dropped").containsKey(second);
        }
    }

    /** The races of these defaults may need a second thread, which the other tests lack. */
    @Test
    protected void keepsNoUnsafeDefault() {
        assertThat(unsafeDefaultsOf(member(leader).getClass())).isEmpty();
    }

    /** Returns the names of the methods that an implementation has to override, but does not. */
    protected final List<String> unsafeDefaultsOf(Class<? extends Consensus> type) {
        List<String> unsafe = changesMembership()
                ? List.of("proposeInTerm", "changeMembershipInTerm", "changeCheckedMembership")
                : List.of("proposeInTerm");
        return Stream.of(type.getMethods())
                .filter(Method::isDefault)
                .map(Method::getName)
                .filter(unsafe::contains)
                .toList();
    }

    @Test
    protected void catchesUpThroughASnapshot() {
        isolate(follower, true);
        List<Long> missed = new ArrayList<>();
        for (int round = 0; round < 120; round++) {
            missed.add(idOf(write(leader)));
            IntStream.range(0, 10).forEach(any -> step());
        }
        isolate(follower, false);
        settle();

        assertThat(hasReceivedSnapshot(follower)).isTrue();
        assertThat(ids(follower)).containsSubsequence(missed);
    }

    @Test
    protected void refusesCallsOnceClosedWhileTheOthersGoOn() {
        isolate(leader, true);
        CompletableFuture<Long> pending = read(leader);
        member(leader).close();
        member(leader).close();
        isolate(leader, false);
        long command = propose(leader);
        CompletableFuture<Long> read = read(leader);
        int next = awaitOtherLeader();
        write(next);

        assertThat(dropped).containsEntry(command, DropReason.STOPPED);
        assertThat(ids(next)).doesNotContain(command);
        assertThat(List.of(pending, read)).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    /** Returns the leader's term. Its status does not show yet that the term will end. */
    private long beginToDeposeLeader() {
        member(leader).transferLeadership(member(follower).status().memberId());
        isolate(leader, true);
        assertThat(leads(leader)).isTrue();
        return member(leader).status().term();
    }

    private void requireOnlyInTerm(long id, long term) {
        awaitOtherLeader();
        isolate(leader, false);
        settle();
        assertThat(proposals(leader))
                .as("a proposal of a term is applied in no other term")
                .noneMatch(entry -> idOf(entry) == id && entry.term() != term);
    }

    /** Waits until all members have applied a new command of each, and checks what has to hold at all times. */
    private void settle() {
        await(
                "one leader for all",
                () -> all().anyMatch(this::leads)
                        && all().mapToLong(each -> member(each).status().leaderId())
                                        .distinct()
                                        .count()
                                == 1);
        for (int writer = 0; writer < MEMBERS; writer++) {
            long index = write(writer).index();
            await(
                    "index " + index,
                    () -> all().allMatch(each -> member(each).status().appliedIndex() >= index));
        }
        assertThat(ids(0)).doesNotHaveDuplicates().noneMatch(dropped::containsKey);
        assertThat(applied(0).stream().map(Entry::index)).isSorted().doesNotHaveDuplicates();
        assertThat(applied(0).stream().map(Entry::term)).isSorted();
        all().forEach(each -> assertThat(proposals(each)).containsExactlyElementsOf(proposals(0)));
    }

    private int awaitOtherLeader() {
        await("another leader", () -> all().anyMatch(each -> each != leader && leads(each)));
        return all().filter(each -> each != leader && leads(each)).findFirst().orElseThrow();
    }

    private void await(String what, BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            assertThat(steps).as("steps while waiting for %s", what).isLessThan(STEPS_MAX);
            step();
        }
    }

    private Entry write(int member) {
        long id = propose(member);
        await("command " + id, () -> ids(member).contains(id));
        return proposals(member).get(ids(member).indexOf(id));
    }

    private long propose(int member) {
        long id = ++lastId;
        member(member).propose(command(id), listener(id));
        return id;
    }

    private long proposeInTerm(int member, long term) {
        long id = ++lastId;
        member(member).proposeInTerm(command(id), term, listener(id));
        return id;
    }

    private CompletableFuture<Long> read(int member) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        member(member).readIndex(new Consensus.ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                result.complete(index);
            }

            @Override
            public void failed(DropReason reason) {
                result.completeExceptionally(new IllegalStateException(reason.name()));
            }
        });
        return result;
    }

    private DropListener listener(long id) {
        return reason -> dropped.put(id, reason);
    }

    private boolean leads(int member) {
        return member(member).status().isLeader();
    }

    private List<Entry> proposals(int member) {
        return applied(member).stream().filter(entry -> idOf(entry) != 0).toList();
    }

    private List<Long> ids(int member) {
        return proposals(member).stream().map(ConsensusContract::idOf).toList();
    }

    private static IntStream all() {
        return IntStream.range(0, MEMBERS);
    }

    private static Bytes command(long id) {
        return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }

    private static ConfChange change(long id) {
        return new ConfChange(id, ConfChange.Type.ADD_LEARNER_NODE, 100 + id, Bytes.EMPTY);
    }

    /** Returns 0 for an entry that no test has proposed. */
    private static long idOf(Entry entry) {
        if (entry.type() == EntryType.CONF_CHANGE) {
            return ConfChange.decode(entry.data()).id();
        }
        return entry.data().isEmpty()
                ? 0
                : ByteBuffer.wrap(entry.data().toArray()).getLong();
    }
}
