/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.seed.Tally;
import dev.quorate.raft.core.quorum.Joint;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the safety properties of Raft (Raft paper, figure 3) after each event. Throws {@link IllegalStateException}
 * for a violation.
 */
final class Invariants {
    /** The conditional rules. */
    enum Check {
        ONE_VOTE,
        SAME_ENTRY,
        READ_INDEX,
        LEADER_COMPLETENESS,
        DURABLE_ON_QUORUM,
        LOG_MATCHING
    }

    private record TermOf(long node, long term) {}

    final Tally<Check> tally = new Tally<>(Check.class);
    private final List<SimulatedNode> nodes;
    private final Map<Long, Long> leaderByTerm = new HashMap<>();
    private final Map<TermOf, Long> votes = new HashMap<>();
    private final List<Entry> chosen = new ArrayList<>(); // entries applied by any member, from index 2 on
    private final Map<Long, Long> commits = new HashMap<>();
    // terms of the durable hard states; these never decrease, not even in a crash
    private final Map<Long, Long> terms = new HashMap<>();
    private long committed = 1;

    Invariants(List<SimulatedNode> nodes) {
        this.nodes = nodes;
    }

    long committed() {
        return committed;
    }

    int leaders() {
        return leaderByTerm.size();
    }

    long reads() {
        return tally.of(Check.READ_INDEX);
    }

    private static void require(boolean holds, String rule, Object... values) {
        if (!holds) {
            throw new IllegalStateException(rule + ": " + List.of(values));
        }
    }

    /** A member never sends votes for two candidates in the same term, not even after a crash. */
    void sent(Message message) {
        if (message.type() == MessageType.VOTE_RESPONSE && !message.reject()) {
            tally.count(Check.ONE_VOTE);
            Long before = votes.putIfAbsent(new TermOf(message.from(), message.term()), message.to());
            require(before == null || before == message.to(), "at most one vote per term", message);
        }
    }

    void crashed(SimulatedNode node) {
        commits.remove(node.id());
    }

    /** State machine safety: all members apply the same entry at an index. */
    void applied(SimulatedNode node, Entry entry) {
        int at = (int) entry.index() - 2;
        require(at <= chosen.size(), "entries are applied without gaps", node.id(), entry);
        if (at == chosen.size()) {
            chosen.add(entry);
        } else {
            tally.count(Check.SAME_ENTRY);
            require(
                    chosen.get(at).equals(entry),
                    "all members apply the same entry at an index",
                    node.id(),
                    entry,
                    chosen.get(at));
        }
        require(entry.index() <= committed, "only committed entries are applied", node.id(), entry);
    }

    void read(long index, long atLeast) {
        tally.count(Check.READ_INDEX);
        require(index >= atLeast, "a read index covers all entries committed before the request", index, atLeast);
    }

    /** Checks a member after an event. */
    void check(SimulatedNode node, RaftCore core) {
        long before = commits.getOrDefault(node.id(), 0L);
        require(
                core.commitIndex() >= before,
                "the commit index never decreases",
                node.id(),
                core.commitIndex(),
                before);
        long durable = node.storage().hardState().term();
        require(durable >= terms.getOrDefault(node.id(), 0L), "the durable term never decreases", node.id(), durable);
        terms.put(node.id(), durable);
        if (core.role() == Role.LEADER) {
            Long other = leaderByTerm.putIfAbsent(core.term(), node.id());
            require(other == null || other == node.id(), "at most one leader per term", core.term(), node.id());
            if (other == null) {
                completeness(node, core);
            }
            if (tally.applies(Check.DURABLE_ON_QUORUM, core.commitIndex() > before)) {
                durableOnQuorum(node, core);
            }
        }
        if (core.commitIndex() > committed) {
            require(
                    core.role() == Role.LEADER,
                    "only a leader advances the commit index of the cluster",
                    node.id(),
                    core.commitIndex());
            committed = core.commitIndex();
        }
        commits.put(node.id(), core.commitIndex());
    }

    /** Leader completeness: the log of a new leader contains all committed entries. */
    private void completeness(SimulatedNode node, RaftCore core) {
        LogView log = core.state().log();
        for (int at = chosen.size() - 1; at >= 0 && chosen.get(at).index() >= log.firstIndex(); at--) {
            Entry entry = chosen.get(at);
            tally.count(Check.LEADER_COMPLETENESS);
            require(
                    log.matches(entry.term(), entry.index()),
                    "a new leader has all committed entries",
                    node.id(),
                    entry);
        }
    }

    /** Entries that a leader commits are on the disks of a majority, in both halves of a joint configuration. */
    private void durableOnQuorum(SimulatedNode node, RaftCore core) {
        long index = core.commitIndex();
        long term = core.state().log().term(index);
        Joint voters = core.state().tracker().configuration().voters();
        long durable = voters.committedIndex(id -> {
            SimulatedNode voter =
                    nodes.stream().filter(each -> each.id() == id).findAny().orElseThrow();
            boolean has = voter.storage().term(index) == term || voter.snapshotIndex() >= index;
            return has ? index : 0;
        });
        require(durable >= index, "committed entries are durable on a quorum", node.id(), index, voters);
    }

    /** Log matching: if two logs have an entry of the same term at an index, they are identical up to there. */
    void logsMatch() {
        for (SimulatedNode one : nodes) {
            for (SimulatedNode other : nodes) {
                if (one.id() < other.id()) {
                    logsMatch(one.storage(), other.storage());
                }
            }
        }
    }

    private void logsMatch(MemoryStorage one, MemoryStorage other) {
        long first = Math.max(one.firstIndex(), other.firstIndex());
        boolean equal = false;
        for (long index = Math.min(one.lastIndex(), other.lastIndex()); index >= first; index--) {
            boolean same = one.term(index) == other.term(index);
            tally.countIf(Check.LOG_MATCHING, equal);
            require(same || !equal, "logs match up to a matching entry", index);
            equal |= same;
        }
    }
}
