/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A client that keeps a copy of the keys: it lists them, and then watches them on changing instances. */
final class SharedWatcher {
    private final SharedSimulation world;
    private final boolean listsAgain;
    private @Nullable State seen;
    private @Nullable SharedInstance host;
    private @Nullable WatchStream stream;
    private long needed; // the next revision of that stream
    private int lossesAtOpen;
    private boolean pinned;

    /** @param listed its only list; null for a client that lists whenever it has no watch */
    SharedWatcher(SharedSimulation world, @Nullable State listed) {
        this.world = world;
        listsAgain = listed == null;
        seen = listed;
    }

    /** Opens its watch, and keeps that for as long as the instance lives. */
    SharedWatcher on(SharedInstance instance) {
        pinned = true;
        advance(instance);
        return this;
    }

    boolean has(State state) {
        return seen != null && (seen.continues(state) || state.onlyJumpedSince(seen));
    }

    /** Returns whether the watch gets to a state. Otherwise it has ended as compacted. */
    boolean reaches(State state) {
        for (int round = 0; seen != null && !has(state); round++) {
            world.require(round < 200, "a watch continues or ends", seen, state);
            advance(world.oneOf(world.serving()));
            world.pass(SECOND / 20);
        }
        return seen != null;
    }

    void forget() {
        seen = null;
        close();
    }

    private void close() {
        if (stream != null) {
            stream.close();
        }
        stream = null;
    }

    void advance(SharedInstance offered) {
        if (seen == null) {
            if (listsAgain) {
                world.clients.read(offered, world.dice(4) == 0, listed -> seen = seen == null ? listed : seen);
            }
        } else if (stream == null || host == null) {
            host = offered;
            lossesAtOpen = world.database.losses;
            // A lock waiter watches from the revision of its list, which may be the target of a jump.
            needed = seen.revision + (seen.jump ? world.dice(2) : 1);
            stream = offered.services().watches().open(() -> {});
            stream.create(WatchCreateRequest.of(SharedClients.ALL).from(needed));
        } else if (host.isDead() || (!pinned && world.dice(20) == 0)) {
            close();
        } else if (host.serves()) {
            poll(host, stream);
        }
    }

    private void poll(SharedInstance on, WatchStream open) {
        if (world.dice(2) == 0) {
            open.requestProgress();
        }
        for (WatchResponse response = open.poll(); response != null && seen != null; response = open.poll()) {
            if (response.canceled()) {
                checkEnd(on, response, seen);
                forget();
            } else if (!response.created() && world.promised) {
                State next =
                        response.events().isEmpty() ? progress(on, response, seen) : take(on, response.events(), seen);
                needed = next.equals(seen) ? needed : next.revision + 1;
                seen = next;
            }
        }
    }

    private void checkEnd(SharedInstance on, WatchResponse response, State last) {
        boolean lost = world.tally.applies(SharedEvent.WATCH_OF_LOST_WRITE, !world.database.keeps(last.position));
        if (world.promised) {
            world.require(response.compactRevision() > needed, "a watch ends only as compacted", response, last);
            world.require(
                    lost
                            || needed < on.compactRevision()
                            || world.database.mayRaise
                            || world.database.losses > lossesAtOpen
                            || on.reports(ProblemCode.DATABASE_LOSS),
                    "only a loss or a compaction ends a watch",
                    on,
                    response,
                    last);
        }
    }

    private State progress(SharedInstance on, WatchResponse response, State before) {
        if (response.header().revision() <= before.revision) {
            return before;
        }
        State state = on.stateAt(response.header().revision());
        world.require(
                state.onlyJumpedSince(before),
                "a progress notification skips no event and no raise",
                on,
                response,
                before);
        return world.clients.observe(state);
    }

    private State take(SharedInstance on, List<Event> events, State before) {
        State state = before;
        for (int next = 0; next < events.size(); ) {
            State after = on.stateAt(events.get(next).kv().modRevision());
            world.require(
                    after.parent != null && after.parent.onlyJumpedSince(state) && !after.changes.isEmpty(),
                    "a watch continues what its client has seen",
                    on,
                    state,
                    after);
            world.tally.countIf(SharedEvent.WATCH_ACROSS_A_JUMP, !state.equals(after.parent));
            for (KeyValue change : after.changes) {
                KeyValue got = events.get(next++).kv();
                world.require(
                        got.key().equals(change.key()) && got.value().equals(change.value()),
                        "a watcher receives each event once, in order",
                        got,
                        change);
                world.tally.count(SharedEvent.WATCH_EVENT);
            }
            state = world.clients.observe(after);
        }
        return state;
    }
}
