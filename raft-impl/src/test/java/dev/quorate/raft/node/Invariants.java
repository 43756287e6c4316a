/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.seed.Tally;
import dev.quorate.raft.core.CoreView;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks the safety properties of Raft (Raft paper, figure 3) and the promises of {@link RaftNode} after each event, in
 * constant time. Keeps the first violation, since a node may catch the exception.
 */
final class Invariants implements Rules {
    /** The conditional rules. */
    enum Check {
        SAME_COMMIT,
        LEADER_COMPLETENESS,
        CONFIGURATION,
        INSTALLED_SNAPSHOT,
        DURABLE_ENTRIES,
        DURABLE_VOTE,
        CALL_ORDER,
        LOG_TRUNCATED
    }

    private record At(long term, long index) {}

    private record TermOf(long member, long term) {}

    /**
     * An entry that some disk has held, and the term of the entry before it. If both are equal for two entries, their
     * logs are identical up to there.
     */
    private record Written(Entry entry, long termBefore) {}

    final Tally<Check> tally = new Tally<>(Check.class);
    private final Map<Long, SimulatedMember> members; // by id
    private final History history = new History(this);
    private final Map<Long, Long> leaders = new HashMap<>(); // by term; lookups only, like the next two maps
    private final Map<TermOf, Long> votes = new HashMap<>();
    private final Map<At, Written> written = new HashMap<>();
    private final List<Long> committedTerms = new ArrayList<>(List.of(0L)); // by index, beginning with entry 0
    private final TreeMap<Long, Long> committedByTerm = new TreeMap<>(); // highest committed entry by the leader's term
    private final List<Entry> chosen = new ArrayList<>(); // entries applied by any member, from index 1 on
    // states after these entries
    private final List<MachineState> states = new ArrayList<>(List.of(MachineState.EMPTY));
    private final TreeMap<Long, ConfState> confStates = new TreeMap<>(Map.of(0L, ConfState.EMPTY));
    private @Nullable Violation first;
    private long served;

    Invariants(Map<Long, SimulatedMember> members) {
        this.members = members;
    }

    History history() {
        return history;
    }

    @Override
    public Violation violated(String rule, Object... values) {
        Violation violation = new Violation(rule, values);
        if (first == null) {
            first = violation;
        }
        return violation;
    }

    /** Throws the first violation, if there is one. */
    void check() {
        if (first != null) {
            throw first;
        }
    }

    long committed() {
        return committedTerms.size() - 1L;
    }

    long applied() {
        return chosen.size();
    }

    List<Entry> entriesUpTo(long index) {
        return List.copyOf(chosen.subList(0, (int) index));
    }

    int leaders() {
        return leaders.size();
    }

    MachineState state(long index) {
        return states.get((int) index);
    }

    /** Records the entries with which the first members start. */
    void bootstrap(List<Entry> entries) {
        for (Entry entry : entries) {
            committedTerms.add(entry.term());
        }
    }

    /** Log matching: entries with the same index and term are identical, and so are all entries before them. */
    @Override
    public void written(Entry entry, long termBefore) {
        Written before = written.putIfAbsent(new At(entry.term(), entry.index()), new Written(entry, termBefore));
        if (before != null
                && (before.termBefore() != termBefore || !before.entry().equals(entry))) {
            throw violated("logs match up to a matching entry", entry, termBefore, before);
        }
    }

    /** Checks a member after each event. */
    void observe(SimulatedLife life) {
        RaftCore core = life.core();
        if (core == null || life.isDead()) {
            return;
        }
        SimulatedLife.Seen seen = life.seen();
        long commit = core.commitIndex();
        if (commit < seen.commit || core.term() < seen.term) {
            throw violated("commit index and term never decrease", life, commit, seen.commit, core.term(), seen.term);
        }
        boolean leads = core.role() == Role.LEADER;
        if (leads && core.term() > seen.ledTerm) {
            seen.ledTerm = core.term();
            leads(life, core);
        }
        if (commit > committed()) {
            require(leads, "only a leader advances the commit index of the cluster", life, commit, committed());
            commit(life, core);
        }
        if (tally.applies(Check.SAME_COMMIT, commit > seen.commit && !CoreView.isDropped(core, commit))) {
            long term = CoreView.term(core, commit);
            require(
                    term == committedTerms.get((int) commit),
                    "all members commit the same entry at an index",
                    life,
                    commit,
                    term);
        }
        long applied = core.appliedIndex();
        require(applied <= commit, "only committed entries are applied", life, applied, commit);
        if (applied != seen.applied || seen.confIndex < 0) {
            configured(life, core, applied);
        }
        seen.term = core.term();
        seen.commit = commit;
        seen.applied = applied;
    }

    /**
     * Election safety and leader completeness: there is one leader per term, and it has all entries that were committed
     * in earlier terms.
     */
    private void leads(SimulatedLife life, RaftCore core) {
        Long other = leaders.putIfAbsent(core.term(), life.member().id());
        require(other == null || other == life.member().id(), "at most one leader per term", life, other, core.term());
        Map.Entry<Long, Long> before = committedByTerm.lowerEntry(core.term());
        if (before != null) {
            hasCommitted(life, core, before.getValue());
        }
    }

    private void hasCommitted(SimulatedLife life, RaftCore core, long index) {
        require(
                !tally.applies(Check.LEADER_COMPLETENESS, !CoreView.isDropped(core, index))
                        || CoreView.term(core, index) == committedTerms.get((int) index),
                "a new leader has all committed entries",
                life,
                index,
                CoreView.term(core, index));
    }

    /** Entries that a leader commits are on the disks of a quorum, and later leaders have them. */
    private void commit(SimulatedLife life, RaftCore core) {
        long index = core.commitIndex();
        long term = CoreView.term(core, index);
        require(term == core.term(), "a leader commits only with an entry of its term", life, index, term, core.term());
        boolean durable = isDurable(term, index, core.confState())
                || isDurable(
                        term, index, confStates.floorEntry(life.seen().applied).getValue());
        require(durable, "committed entries are durable on a quorum", life, index, core.confState());
        for (long i = committed() + 1; i <= index; i++) {
            committedTerms.add(CoreView.term(core, i));
        }
        committedByTerm.put(core.term(), index);
        for (SimulatedMember member : members.values()) {
            SimulatedLife other = member.life();
            RaftCore later = other == null ? null : other.core();
            if (other != null && later != null && later.role() == Role.LEADER && later.term() > core.term()) {
                hasCommitted(other, later, index);
            }
        }
    }

    private boolean isDurable(long term, long index, ConfState confState) {
        int holders = 0;
        for (long voter : confState.voters()) {
            SimulatedMember member = members.get(voter);
            if (member != null && member.disk().holds(term, index)) {
                holders++;
            }
        }
        return 2 * holders > confState.voters().size();
    }

    /** The configuration in force is that of the last applied entry. */
    private void configured(SimulatedLife life, RaftCore core, long applied) {
        SimulatedLife.Seen seen = life.seen();
        long index = confStates.floorKey(applied);
        boolean fresh = index != seen.confIndex || (++seen.looks & 63) == 0;
        if (tally.applies(Check.CONFIGURATION, fresh && !core.hasPendingSnapshot())) {
            ConfState expected = confStates.get(index);
            require(
                    expected != null && core.confState().isEquivalent(expected),
                    "the configuration in force is that of the last applied entry",
                    life,
                    applied,
                    core.confState(),
                    String.valueOf(expected));
            seen.confIndex = index;
        }
    }

    /** State machine safety: all members apply the same entries, and only committed ones. */
    void applied(SimulatedLife life, Entry entry, MachineState state) {
        long index = entry.index();
        require(index <= committed(), "only committed entries are applied", life, entry, committed());
        SimulatedDisk disk = life.member().disk();
        require(disk.holds(entry.term(), index), "applied entries are durable on the member", life, entry);
        if (index == chosen.size() + 1) {
            require(
                    entry.term() == committedTerms.get((int) index),
                    "the applied entry is the committed one",
                    life,
                    entry);
            if (MachineState.isCommand(entry)) {
                history.chosen(entry);
            }
            if (!state.confState().equals(states.getLast().confState())) {
                confStates.put(index, state.confState());
            }
            chosen.add(entry);
            states.add(state);
        } else {
            Entry other = chosen.get((int) index - 1);
            require(other.equals(entry), "all members apply the same entry at an index", life, entry, other);
            require(
                    state(index).hash() == state.hash(),
                    "members have equal states at the same applied index",
                    life,
                    state);
        }
    }

    /** A received snapshot is identical to the state at its index. */
    void installed(long memberId, SnapshotMark mark, MachineState state) {
        tally.count(Check.INSTALLED_SNAPSHOT);
        MachineState expected = state(mark.index());
        require(
                state.equals(expected)
                        && mark.term() == state.term()
                        && mark.confState().isEquivalent(state.confState()),
                "a snapshot is the state at its index",
                memberId,
                mark,
                state,
                expected);
    }

    /** The log is truncated only up to the durable index of storage. */
    @Override
    public void noted(SimulatedProcess process, SnapshotMark mark) {
        SimulatedLife life = (SimulatedLife) process;
        require(
                mark.index() <= life.member().store().durable().index(),
                "the log is truncated only up to the durable index of storage",
                life,
                mark,
                life.member().store().durable());
        ConfState expected = confStates.floorEntry(mark.index()).getValue();
        require(
                mark.confState().isEquivalent(expected)
                        && mark.term() == state(mark.index()).term(),
                "a snapshot record describes the state at its index",
                life,
                mark,
                expected);
    }

    @Override
    public void vouches(SimulatedProcess process, Snapshot snapshot) {
        require(
                ((SimulatedLife) process).member().store().received(snapshot.index()) != null,
                "a snapshot is received before the log records it",
                process,
                snapshot);
    }

    @Override
    public void read(SimulatedProcess process, long from, LogReader.Slice slice) {
        process.touched();
        String rule = "the WAL serves only committed entries";
        require(from + slice.entries().size() - 1 <= committed(), rule, process, slice, committed());
        require(slice.previousTerm() == committedTerms.get((int) from - 1), rule, process, slice);
        long index = from;
        for (Entry entry : slice.entries()) {
            Written expected = written.get(new At(committedTerms.get((int) index), index));
            require(expected != null && expected.entry().equals(entry), rule, process, index, entry);
            index++;
        }
    }

    @Override
    public void served(int count) {
        served += count;
    }

    /** Returns the number of entries that real logs have read for followers. */
    long servedEntries() {
        return served;
    }

    @Override
    public void repeats(Message message) {
        commandsOf(message).forEach(history::repeated);
    }

    @Override
    public void overtaken(Message message) {
        commandsOf(message).forEach(history::overtaken);
    }

    private static List<Entry> commandsOf(Message message) {
        return message.type() == MessageType.PROPOSE
                ? message.entries().stream().filter(MachineState::isCommand).toList()
                : List.of();
    }

    /** The published status is consistent. */
    void shown(SimulatedLife life, ConsensusStatus status) {
        require(
                status.appliedIndex() <= status.commitIndex() && status.commitIndex() <= status.lastIndex(),
                "applied index <= commit index <= last index",
                life,
                status);
    }

    /** A member must be able to keep its promises after a crash. */
    @Override
    public void sends(SimulatedProcess process, Message message) {
        SimulatedLife life = (SimulatedLife) process;
        SimulatedDisk disk = life.member().disk();
        HardState state = disk.state();
        boolean promises = !message.reject() && message.term() == state.term();
        tally.countIf(Check.DURABLE_ENTRIES, promises && message.type() == MessageType.APPEND_RESPONSE);
        tally.countIf(Check.DURABLE_VOTE, promises && message.type() == MessageType.VOTE_RESPONSE);
        switch (message.type()) {
            case APPEND_RESPONSE ->
                require(
                        message.term() <= state.term()
                                && (message.reject()
                                        // A leader of a higher term may have replaced the entries.
                                        || message.term() < state.term()
                                        || message.index() <= disk.lastIndex()),
                        "entries are acknowledged only after they are durable",
                        life,
                        message,
                        state);
            case VOTE_RESPONSE -> {
                require(
                        message.term() <= state.term()
                                && (message.reject() || state.term() > message.term() || state.vote() == message.to()),
                        "a vote is sent only after it is durable",
                        life,
                        message,
                        state);
                if (!message.reject()) {
                    Long before = votes.putIfAbsent(new TermOf(message.from(), message.term()), message.to());
                    require(before == null || before == message.to(), "at most one vote per term", life, message);
                }
            }
            case VOTE ->
                require(
                        message.term() < state.term()
                                || (message.term() == state.term()
                                        && state.vote() == life.member().id()),
                        "a candidate requests votes only after its own vote is durable",
                        life,
                        message,
                        state);
            case APPEND, HEARTBEAT, SNAPSHOT, TIMEOUT_NOW ->
                require(
                        message.term() <= state.term(),
                        "a leader sends messages only after its term is durable",
                        life,
                        message,
                        state);
            default -> {}
        }
    }
}
