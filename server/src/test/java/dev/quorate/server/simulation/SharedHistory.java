/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.raft.spi.SharedLog.Position;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** All rows that a database has ever had, and all states of the keys. Both form trees, which fork at each loss. */
final class SharedHistory {
    /** The keys at a revision. */
    static final class State {
        final @Nullable State parent;
        final long revision;
        /** A deletion has the version 0. A jump or a raise has no changes. */
        final List<KeyValue> changes;
        /** Whether it has skipped revisions, and compacted none. */
        final boolean jump;

        final Map<Bytes, KeyValue> keys = new TreeMap<>();
        /** The row that led to this state, or a later one of the same history. */
        final Position position;

        State(@Nullable State parent, long revision, List<KeyValue> changes, boolean jump, Position position) {
            this.parent = parent;
            this.revision = revision;
            this.changes = changes;
            this.jump = jump;
            this.position = position;
            if (parent != null) {
                keys.putAll(parent.keys);
            }
            changes.forEach(kv -> keys.compute(kv.key(), (key, old) -> kv.version() == 0 ? null : kv));
        }

        /** Returns the last state of this history up to a revision. */
        State at(long earlier) {
            State state = this;
            while (state.revision > earlier && state.parent != null) {
                state = state.parent;
            }
            return state;
        }

        boolean continues(State earlier) {
            return at(earlier.revision).equals(earlier);
        }

        /** Returns whether this state is an earlier one, or follows it only by jumps. */
        boolean onlyJumpedSince(State earlier) {
            return equals(earlier) || (jump && parent != null && parent.onlyJumpedSince(earlier));
        }

        /** Returns whether a jump or a raise has followed a revision. */
        boolean skippedAfter(long earlier) {
            for (State state = this; state != null && state.revision > earlier; state = state.parent) {
                if (state.changes.isEmpty()) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public String toString() {
            return "revision " + revision + " by row " + position.row();
        }
    }

    private record AuthChange(State state, long index) {}

    /** Rows with the same stamp can each add a few revisions. */
    private static final long LEAD_MAX = 100;

    final State empty = new State(null, 1, List.of(), false, Position.ORIGIN);

    private final SharedSimulation world;
    // The iteration order of these maps must not matter.
    private final Map<Position, Position> parents = new HashMap<>();
    private final Map<Position, State> byPosition = new HashMap<>();
    private final Map<Long, List<State>> byRevision = new HashMap<>();
    private final Map<Bytes, State> byValue = new HashMap<>();
    private final Map<Long, AuthChange> byAuthRevision = new HashMap<>();

    SharedHistory(SharedSimulation world) {
        this.world = world;
    }

    void inserted(Position parent, Position row) {
        parents.put(row, parent);
    }

    boolean continues(Position later, Position earlier) {
        Position at = later;
        while (at != null && at.row() > earlier.row()) {
            at = parents.get(at);
        }
        return earlier.equals(at);
    }

    boolean inOneHistory(Position one, Position other) {
        return continues(one, other) || continues(other, one);
    }

    /** Returns the state that an instance has reached with a write. */
    State next(State parent, long revision, List<KeyValue> changes, boolean jump, Position position) {
        List<State> known = byRevision.computeIfAbsent(revision, any -> new ArrayList<>());
        for (State state : known) {
            if (parent.equals(state.parent) && state.changes.equals(changes) && state.jump == jump) {
                return state;
            }
        }
        State state = new State(parent, revision, changes, jump, position);
        world.require(known.isEmpty() || !world.promised, "no revision is issued twice", state, known);
        if (changes.isEmpty()) {
            checkSkip(state);
        }
        world.require(
                changes.isEmpty() ? revision > parent.revision + 1 : revision == parent.revision + 1,
                "only a jump or a raise skips revisions",
                parent,
                state);
        known.add(state);
        for (KeyValue kv : changes) {
            State before = kv.value().isEmpty() ? null : byValue.put(kv.value(), state);
            world.require(before == null || !state.continues(before), "a write is applied once", kv);
        }
        return state;
    }

    private void checkSkip(State state) {
        SharedDatabase database = world.database;
        world.tally.count(state.jump ? SharedEvent.JUMP : SharedEvent.RAISE);
        world.require(state.jump || database.mayRaise, "only a witness or an operator discards the history", state);
        world.require(
                !state.jump || !world.promised || state.revision <= database.clockRevision() + LEAD_MAX,
                "no jump outruns a correct clock",
                state);
    }

    /** A JWT names only its user and the auth revision, so that revision must not stand for two sets of permissions. */
    void authChanged(long revision, State state, long index) {
        if (world.promised && !world.excused.contains(ProblemCode.DATABASE_DIFFERS)) {
            AuthChange change = new AuthChange(state, index);
            AuthChange first = byAuthRevision.computeIfAbsent(revision, any -> change);
            world.require(first.equals(change), "no auth revision is issued twice", revision, first, change);
        }
    }

    void forgetAuthRevisions() {
        byAuthRevision.clear();
    }

    /** Returns the state after a row, as the first instance there has had it. */
    State reached(Position position, State own) {
        return byPosition.computeIfAbsent(position, first -> own);
    }
}
