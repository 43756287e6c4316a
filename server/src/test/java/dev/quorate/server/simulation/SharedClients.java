/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.server.simulation.SharedHistory.State;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Clients that write, read and watch keys. A response must be right for its revision, and continue all that any client
 * had seen before the request, except what the database has lost. So the revisions are a linearization.
 */
final class SharedClients {
    static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("k"));

    boolean compacts = true;
    boolean changesUsers = true;

    private final SharedSimulation world;
    private final List<SharedWatcher> watchers;
    private final List<SharedWatcher> followers = new ArrayList<>();
    private final TreeMap<Long, State> observed = new TreeMap<>();
    private long highest; // of all observed revisions, also lost ones
    private long highestTerm;
    private long highestAuth;
    private int authLosses; // before that auth revision was requested
    private long written;

    SharedClients(SharedSimulation world) {
        this.world = world;
        watchers =
                Stream.generate(() -> new SharedWatcher(world, null)).limit(4).toList();
    }

    /** What was known when a linearizable request began. */
    private final class Request {
        final long nanos = world.nanos();
        final long revision = highest;
        final int losses = world.database.losses;
        final long term = highestTerm;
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
                // A restored row may lack its durable mark, so even a mere restart can lose it.
                world.require(
                        losses != world.database.losses
                                || state.continues(kept)
                                || !world.database.keeps(kept.position),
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
                world.require(header.raftTerm() >= term, "terms rise, also after a loss", instance, header, term);
            }
            highestTerm = Math.max(highestTerm, header.raftTerm());
            return observe(state);
        }
    }

    private State lastKept() {
        while (!observed.isEmpty() && !world.database.keeps(observed.lastEntry().getValue().position)) {
            observed.pollLastEntry();
        }
        return observed.isEmpty() ? world.history.empty : observed.lastEntry().getValue();
    }

    State observe(State state) {
        observed.put(state.revision, state);
        highest = Math.max(highest, state.revision);
        return state;
    }

    /** Starts again after a time without the promise. */
    void forget() {
        observed.clear();
        highest = 0;
        highestAuth = 0;
        highestTerm = 0;
        world.history.forgetAuthRevisions();
        watchers.forEach(SharedWatcher::forget);
    }

    void ask(SharedInstance instance) {
        switch (world.dice(18)) {
            case 0, 1, 2 -> {
                var _ = put(instance, world.leases.someId());
            }
            case 3, 4 -> swap(instance);
            case 5, 6, 7 -> read(instance, false, state -> {});
            case 8 -> read(instance, true, state -> {});
            case 9 -> checkAuthRevision(instance);
            case 10 -> {
                instance.proposeChore();
                if (compacts && world.dice(3) == 0) {
                    compact(instance, nearby(instance));
                }
            }
            case 11 -> readEarlier(instance, nearby(instance));
            case 12 -> world.oneOf(followers.isEmpty() ? watchers : followers).advance(instance);
            default -> world.oneOf(watchers).advance(instance);
        }
    }

    /** Returns a recent revision, or one at either end of a recent gap. */
    private long nearby(SharedInstance instance) {
        State state = instance.state;
        for (int steps = world.dice(30); steps > 0; steps--) {
            state = state.at(state.revision - 1);
        }
        return Math.max(1, state.revision + world.dice(4) - 1);
    }

    private void compact(SharedInstance instance, long revision) {
        instance.ask(
                instance.services().kv().compact(new CompactionRequest(revision, false)),
                done -> requireExisting(instance, done.header(), revision));
    }

    private State requireExisting(SharedInstance instance, ResponseHeader header, long revision) {
        State state = instance.stateAt(header.revision()).at(revision);
        world.require(state.revision == revision, "a skipped revision counts as compacted", instance, revision);
        return state;
    }

    /** With a put in the same transaction, instances diverge unless they all reject the same revisions. */
    private void readEarlier(SharedInstance instance, long revision) {
        RangeRequest range = RangeRequest.builder(ALL).revision(revision).build();
        world.tally.countIf(
                SharedEvent.READ_OF_SKIPPED,
                revision > instance.compactRevision()
                        && revision < instance.state.revision
                        && instance.state.at(revision).revision != revision);
        Kv kv = instance.services().kv();
        if (world.dice(2) == 0) {
            instance.ask(
                    kv.txn(new TxnRequest(List.of(), List.of(range, newPut()), List.of())),
                    done -> requireExisting(instance, done.header(), revision));
        } else {
            instance.ask(kv.range(range), done -> {
                State state = requireExisting(instance, done.header(), revision);
                world.require(
                        done.kvs().equals(List.copyOf(state.keys.values())),
                        "a read returns the content of its revision",
                        instance,
                        state);
            });
        }
    }

    CompletableFuture<?> discardHistory(SharedInstance instance) {
        world.database.mayRaise = true;
        Request request = new Request(instance);
        var response = instance.services().maintenance().discardHistory();
        instance.ask(
                response,
                done -> world.require(
                        Math.min(done.header().revision(), instance.compactRevision()) > request.revision + 1,
                        "the operator's command compacts all that was seen before",
                        instance,
                        done,
                        request.revision));
        return response;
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

    /** Only a loss may lower the auth revision, because a jump keeps the logins. */
    private void checkAuthRevision(SharedInstance instance) {
        Auth auth = instance.services().auth();
        if (changesUsers && !instance.writesWrongly && world.dice(2) == 0) {
            instance.ask(
                    world.dice(2) == 0 ? auth.userAdd(AuthUserAddRequest.withoutPassword("u")) : auth.userDelete("u"),
                    done -> {});
        }
        Request request = new Request(instance);
        if (authLosses != request.losses) {
            authLosses = request.losses;
            highestAuth = 0;
        }
        long least = highestAuth;
        instance.ask(auth.status(), status -> {
            boolean mayFall = authLosses != world.database.losses;
            if (!mayFall && request.losses >= authLosses && !world.excused.contains(ProblemCode.DATABASE_DIFFERS)) {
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
        return watchers.stream().allMatch(watcher -> watcher.has(instance.state));
    }

    /** Adds a client that has listed a state, and never lists again. No client compacts until the episode ends. */
    SharedWatcher follow(State listed) {
        compacts = false;
        SharedWatcher watcher = new SharedWatcher(world, listed);
        followers.add(watcher);
        return watcher;
    }

    void endEpisode() {
        followers.forEach(SharedWatcher::forget);
        followers.clear();
        compacts = true;
        changesUsers = true;
    }
}
