/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Clients that write, read and watch keys. A response must be right for its revision, and continue all that any client
 * had seen before the request, except what the database has lost. So the revisions are a linearization.
 */
final class SharedClients {
    private static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("k"));

    private final SharedSimulation world;
    private final List<Watcher> watchers = List.of(new Watcher(), new Watcher(), new Watcher(), new Watcher());
    private final TreeMap<Long, State> observed = new TreeMap<>();
    private long highest; // of all observed revisions, also lost ones
    private long highestAuth;
    private long written;

    SharedClients(SharedSimulation world) {
        this.world = world;
    }

    /** What was known when a linearizable request began. */
    private final class Request {
        final long nanos = world.nanos();
        final long revision = highest;
        final int losses = world.database.losses;
        final State kept = lastKept();
        final SharedInstance instance;
        final boolean trustedDeposed;

        Request(SharedInstance instance) {
            this.instance = instance;
            trustedDeposed = instance.connection.trustsDeposed(nanos);
        }

        boolean mayBeStale() {
            return !world.promised
                    || world.tally.applies(
                            SharedEvent.READ_OF_DEPOSED, trustedDeposed || instance.connection.trustsDeposed(nanos));
        }

        State answered(ResponseHeader header, boolean wrote) {
            State state = instance.stateAt(header.revision());
            world.tally.count(wrote ? SharedEvent.WRITE : SharedEvent.READ);
            world.require(
                    !wrote || instance.connection.confirmedNanos >= nanos,
                    "a write is acknowledged only after an own append has succeeded",
                    instance);
            if (wrote ? world.promised : !mayBeStale()) {
                world.require(
                        losses != world.database.losses || state.continues(kept),
                        "a response continues all that was seen before",
                        instance,
                        state,
                        kept);
                world.require(
                        state.revision >= revision + (wrote ? 1 : 0),
                        "revisions rise, also after a loss",
                        instance,
                        state,
                        revision);
            }
            return observe(state);
        }
    }

    private State lastKept() {
        while (!observed.isEmpty() && !world.database.keeps(observed.lastEntry().getValue().position)) {
            observed.pollLastEntry();
        }
        return observed.isEmpty() ? world.history.empty : observed.lastEntry().getValue();
    }

    private State observe(State state) {
        observed.put(state.revision, state);
        highest = Math.max(highest, state.revision);
        return state;
    }

    /** Starts again after a time without the promise. */
    void forget() {
        observed.clear();
        highest = 0;
        highestAuth = 0;
        for (Watcher watcher : watchers) {
            watcher.close();
            watcher.seen = null;
        }
    }

    void ask(SharedInstance instance) {
        switch (world.dice(16)) {
            case 0, 1, 2 -> {
                var unused = put(instance, world.leases.someId());
            }
            case 3, 4 -> swap(instance);
            case 5, 6, 7 -> read(instance, false, state -> {});
            case 8 -> read(instance, true, state -> {});
            case 9 -> checkAuthRevision(instance);
            case 10 -> {
                instance.proposeChore();
                if (world.dice(3) == 0) {
                    instance.ask(
                            instance.services()
                                    .kv()
                                    .compact(new CompactionRequest(instance.state.revision - world.dice(30), false)),
                            done -> {});
                }
            }
            default -> world.oneOf(watchers).advance(instance);
        }
    }

    private PutRequest newPut() {
        written++;
        return PutRequest.of(Bytes.utf8("k" + world.dice(6)), Bytes.utf8("<value " + written + ">"));
    }

    CompletableFuture<PutResponse> put(SharedInstance instance, long lease) {
        Request request = new Request(instance);
        PutRequest put = newPut().withLease(lease);
        CompletableFuture<PutResponse> response = instance.services().kv().put(put);
        instance.ask(response, done -> requireStored(request.answered(done.header(), true), put));
        return response;
    }

    private void requireStored(State state, PutRequest put) {
        world.require(
                state.changes.stream().anyMatch(kv -> kv.value().equals(put.value())),
                "an acknowledged write is stored",
                state,
                put);
    }

    private static long modified(State state, Bytes key) {
        KeyValue kv = state.keys.get(key);
        return kv == null ? 0 : kv.modRevision();
    }

    private void swap(SharedInstance instance) {
        Request request = new Request(instance);
        PutRequest put = newPut();
        long expected = modified(request.kept, put.key());
        Compare unchanged = Compare.number(put.key(), CompareTarget.MOD, CompareResult.EQUAL, expected);
        instance.ask(
                instance.services().kv().txn(new TxnRequest(List.of(unchanged), List.of(put), List.of())), done -> {
                    State state = request.answered(done.header(), done.succeeded());
                    State before = done.succeeded() ? state.at(state.revision - 1) : state;
                    world.require(
                            done.succeeded() == (modified(before, put.key()) == expected),
                            "a transaction compares the state before it",
                            state);
                    if (done.succeeded()) {
                        requireStored(state, put);
                    }
                });
    }

    void read(SharedInstance instance, boolean serializable, Consumer<State> then) {
        Request request = new Request(instance);
        instance.ask(
                instance.services()
                        .kv()
                        .range(RangeRequest.builder(ALL)
                                .serializable(serializable)
                                .build()),
                done -> {
                    State state = serializable
                            ? observe(instance.stateAt(done.header().revision()))
                            : request.answered(done.header(), false);
                    world.require(
                            done.kvs().equals(List.copyOf(state.keys.values())),
                            "a read returns the content of its revision",
                            instance,
                            state);
                    then.accept(state);
                });
    }

    /** A signed token is valid unless its auth revision is below the store's, so that must never go back. */
    private void checkAuthRevision(SharedInstance instance) {
        Auth auth = instance.services().auth();
        if (!instance.writesWrongly && world.dice(2) == 0) {
            instance.ask(
                    world.dice(2) == 0 ? auth.userAdd(AuthUserAddRequest.withoutPassword("u")) : auth.userDelete("u"),
                    done -> {});
        }
        Request request = new Request(instance);
        long least = highestAuth;
        instance.ask(auth.status(), status -> {
            if (!world.excused.contains(ProblemCode.DATABASE_DIFFERS)) {
                world.require(
                        status.authRevision() >= least || request.mayBeStale(),
                        "the auth revision never goes back",
                        instance,
                        status,
                        least);
                highestAuth = Math.max(highestAuth, status.authRevision());
            }
        });
    }

    /** Returns whether all watchers have the keys of an instance. */
    boolean watchersReach(SharedInstance instance) {
        watchers.forEach(watcher -> watcher.advance(instance));
        return watchers.stream().allMatch(watcher -> instance.state.equals(watcher.seen));
    }

    /** Keeps a copy of the keys: it lists them, watches on changing instances, and lists again after a compaction. */
    private final class Watcher {
        @Nullable
        State seen;

        private @Nullable SharedInstance host;
        private @Nullable WatchStream stream;

        void close() {
            if (stream != null) {
                stream.close();
            }
            stream = null;
        }

        void advance(SharedInstance offered) {
            if (seen == null) {
                read(offered, world.dice(4) == 0, listed -> seen = seen == null ? listed : seen);
            } else if (stream == null || host == null) {
                host = offered;
                stream = offered.services().watches().open(() -> {});
                stream.create(WatchCreateRequest.of(ALL).from(seen.revision + 1));
            } else if (host.isDead() || world.dice(20) == 0) {
                close();
            } else if (host.serves()) {
                poll(host, stream);
            }
        }

        private void poll(SharedInstance on, WatchStream open) {
            open.requestProgress();
            for (WatchResponse response = open.poll(); response != null && seen != null; response = open.poll()) {
                if (response.canceled()) {
                    world.require(
                            response.compactRevision() > seen.revision + 1 || !world.promised,
                            "a watch ends only as compacted",
                            response,
                            seen);
                    world.tally.countIf(SharedEvent.WATCH_OF_LOST_WRITE, !world.database.keeps(seen.position));
                    seen = null;
                    close();
                } else if (!response.created() && world.promised) {
                    seen = take(on, response, seen);
                }
            }
        }

        private State take(SharedInstance on, WatchResponse response, State before) {
            List<Event> events = response.events();
            State state = before;
            for (int next = 0; next < events.size(); ) {
                State after = on.stateAt(events.get(next).kv().modRevision());
                world.require(
                        state.equals(after.parent) && !after.changes.isEmpty(),
                        "a watch continues what its client has seen",
                        on,
                        state,
                        after);
                for (KeyValue change : after.changes) {
                    KeyValue got = events.get(next++).kv();
                    world.require(
                            got.key().equals(change.key()) && got.value().equals(change.value()),
                            "a watcher receives each event once, in order",
                            got,
                            change);
                    world.tally.count(SharedEvent.WATCH_EVENT);
                }
                state = observe(after);
            }
            world.require(
                    !events.isEmpty() || response.header().revision() <= before.revision,
                    "a progress notification skips no event and no raise",
                    on,
                    response,
                    before);
            return state;
        }
    }
}
