/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.Role;
import dev.quorate.raft.node.Invariants.Check;
import dev.quorate.raft.spi.ConfState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Checks that background work continues after the faults of a run. Clients keep writing after all repairs. Then all
 * members must have applied these writes, and each log must have been truncated close to its end.
 */
final class ProgressRules {
    private static final int ROUNDS_MAX = 100;
    private static final int INTERVALS = 4; // number of snapshot intervals to write

    private final Invariants invariants;
    private final Map<Long, SimulatedMember> members; // by id
    private final long interval;

    /**
     * Creates the rules.
     *
     * @param invariants collects violations and provides the committed entries
     * @param members all members by id
     * @param snapshotCount snapshot interval of each log, in entries
     */
    ProgressRules(Invariants invariants, Map<Long, SimulatedMember> members, long snapshotCount) {
        this.invariants = invariants;
        this.members = members;
        interval = snapshotCount;
    }

    /**
     * Writes several snapshot intervals of entries, then checks all members.
     *
     * @param agreement runs the cluster until all members have applied the same entries; returns false if a member
     *     cannot know that it is the only one left
     */
    void check(BooleanSupplier agreement) {
        long end = invariants.committed() + INTERVALS * interval;
        for (int round = 0; invariants.committed() < end; round++) {
            invariants.require(round < ROUNDS_MAX, "clients can write after all repairs", invariants.committed(), end);
            write(1 + (int) interval / 8);
            if (!agreement.getAsBoolean()) {
                return;
            }
        }
        for (SimulatedMember member : current()) {
            invariants.tally.count(Check.LOG_TRUNCATED);
            long first = member.disk().mark().index() + 1;
            invariants.require(
                    first + 2 * interval > invariants.applied(),
                    "a log begins within two snapshot intervals of the applied index",
                    member.id(),
                    first,
                    invariants.applied(),
                    interval);
        }
    }

    private void write(int count) {
        for (SimulatedMember member : current()) {
            SimulatedLife life = member.life();
            RaftNode node = life == null ? null : life.node();
            if (life != null && node != null && node.core().role() == Role.LEADER) {
                for (int i = 0; i < count; i++) {
                    life.clients().write(node, 1);
                }
            }
        }
    }

    private List<SimulatedMember> current() {
        ConfState confState = invariants.state(invariants.applied()).confState();
        List<Long> ids = new ArrayList<>(confState.voters());
        ids.addAll(confState.learners());
        List<SimulatedMember> current = new ArrayList<>();
        for (long id : ids) {
            SimulatedMember member = members.get(id);
            if (member != null) {
                current.add(member);
            }
        }
        return current;
    }
}
