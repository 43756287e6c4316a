/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Steps in which a client writes through one instance, and at once asks another. */
final class SharedCatchUp extends SharedScript {
    private static final String RULE = "no answer comes from a copy that is behind what the client has seen";
    private static final Caller CLIENT = Caller.client("", "", "client:1");
    private static final Bytes KEY = Bytes.utf8("k-seen");
    private static final WatchCreateRequest WATCH = WatchCreateRequest.of(KeyRange.single(KEY));

    private final SharedInstance writer;
    private final SharedInstance reader;

    SharedCatchUp(SharedSimulation world) {
        super(world);
        writer = world.instances.get(0);
        reader = world.instances.get(1);
    }

    void askAnotherInstance() {
        keepHistory();
        for (int round = 0; round < 3; round++) {
            for (Services services : List.of(reader.services(), client())) {
                for (LongFunction<CompletableFuture<?>> call : callsAtARevision(services)) {
                    CompletableFuture<?> answer = call.apply(seenWrite());
                    world.require(!world.fails(answer), RULE, answer);
                    world.require(
                            world.failsWith(EtcdError.FUTURE_REV, call.apply(Long.MAX_VALUE)),
                            "a future revision is refused");
                }
                listLeases(services);
            }
            watchInOrder();
            openSnapshot();
        }
        answerLocally();
        answerWithoutDatabase();
    }

    private Services client() {
        return reader.services().asStream(CLIENT);
    }

    private long seenWrite() {
        return world.get(writer.services().kv().put(PutRequest.of(KEY, Bytes.EMPTY)))
                .header()
                .revision();
    }

    private static RangeRequest at(long revision) {
        return RangeRequest.builder(KeyRange.single(KEY))
                .revision(revision)
                .serializable(true)
                .build();
    }

    private static TxnRequest txn(RequestOp... operations) {
        return new TxnRequest(List.of(), List.of(operations), List.of());
    }

    private static List<LongFunction<CompletableFuture<?>>> callsAtARevision(Services services) {
        Kv kv = services.kv();
        return List.of(
                revision -> kv.range(at(revision)),
                revision -> kv.rangeStream(at(revision)).thenApply(stream -> stream.next()),
                revision -> kv.txn(txn(at(0), at(revision))),
                revision -> kv.txn(txn(txn(at(revision)))),
                revision -> kv.txn(txn(at(revision), PutRequest.of(KEY, Bytes.EMPTY))),
                revision -> services.maintenance().hashKv(revision),
                revision -> kv.compact(new CompactionRequest(revision, false)));
    }

    private void listLeases(Services services) {
        SharedLeases.Held lease = world.leases.grant(writer, 20);
        world.await(
                5,
                "a lease is granted",
                () -> writer.member.state().lessor().list().contains(lease.id));
        world.require(world.get(services.leases().leases()).ids().contains(lease.id), RULE);
        world.get(world.leases.revoke(writer, lease));
        world.require(!world.get(services.leases().leases()).ids().contains(lease.id), RULE);
    }

    private void openSnapshot() {
        long seen = seenWrite();
        long opened = world.get(client().maintenance().snapshot().thenApply(stream -> {
            stream.close();
            return reader.member.state().store().revision();
        }));
        world.require(opened >= seen, RULE, opened, seen);
    }

    /** The client sends all requests and a write, without waiting for a response. */
    private void watchInOrder() {
        long seen = seenWrite();
        try (WatchStream stream = client().watches().open(() -> {})) {
            stream.create(WATCH);
            stream.create(WATCH.from(Long.MAX_VALUE));
            stream.cancel(1);
            stream.requestProgress();
            long own = world.get(client().kv().put(PutRequest.of(KEY, Bytes.EMPTY)))
                    .header()
                    .revision();
            world.pass(SECOND);
            reader.member.dispatchWatchEvents();
            List<WatchResponse> responses = drain(stream);
            List<Long> events = responses.stream()
                    .flatMap(response -> response.events().stream())
                    .map(event -> event.kv().modRevision())
                    .toList();
            world.require(responses.get(0).header().revision() >= seen && !events.contains(seen), RULE, responses);
            world.require(events.equals(List.of(own)), "a watch sees the later writes of its connection", responses);
            List<String> answers = responses.stream()
                    .filter(response -> response.events().isEmpty())
                    .map(one -> (one.created() ? "create " : one.canceled() ? "cancel " : "progress ") + one.watchId())
                    .toList();
            world.require(
                    answers.equals(List.of("create 0", "create 1", "cancel 1", "progress -1")),
                    "a watch stream keeps its order",
                    answers);
        }
    }

    private static List<WatchResponse> drain(WatchStream stream) {
        List<WatchResponse> responses = new ArrayList<>();
        for (WatchResponse next = stream.poll(); next != null; next = stream.poll()) {
            responses.add(next);
        }
        return responses;
    }

    private void answerLocally() {
        long local = world.get(client().kv().range(at(0))).header().revision();
        seenWrite();
        world.require(
                client().kv().range(at(0)).isDone()
                        && client().kv().txn(txn(at(local))).isDone(),
                "a serializable read of the local copy does not wait");
        world.require(
                createsAtOnce(reader.services(), WATCH)
                        && createsAtOnce(reader.services().asStream(Caller.embedded("user")), WATCH)
                        && createsAtOnce(client(), WATCH.from(local)),
                "an embedded watch, or one with a revision, is registered when its call returns");
    }

    private static boolean createsAtOnce(Services services, WatchCreateRequest request) {
        try (WatchStream stream = services.watches().open(() -> {})) {
            stream.create(request);
            return drain(stream).stream().anyMatch(WatchResponse::created);
        }
    }

    private void answerWithoutDatabase() {
        reader.connection.cutOffUntil = Long.MAX_VALUE;
        world.pass(SECOND / 10);
        flood();
        CompletableFuture<?> read = client().kv().range(at(Long.MAX_VALUE));
        CompletableFuture<?> leases = client().leases().leases();
        try (WatchStream stream = client().watches().open(() -> {})) {
            stream.create(WATCH);
            world.pass(1100 * MILLI);
            world.require(
                    read.isDone() && leases.isDone() && !drain(stream).isEmpty(),
                    "no call waits long for an absent database");
        }
        world.require(world.failsWith(EtcdError.FUTURE_REV, read) && !world.fails(leases), "the local copy answers");
        world.await(10, "an outage is noticed", () -> reader.log.status().leaderId() == 0);
        world.require(
                client().leases().leases().isDone() && createsAtOnce(client(), WATCH),
                "no call waits during a known outage");
        reader.connection.cutOffUntil = 0;
        awaitService();
    }

    private void flood() {
        try (WatchStream stream = client().watches().open(() -> {})) {
            WatchCreateRequest large = WatchCreateRequest.of(KeyRange.single(Bytes.utf8("k".repeat(100_000))));
            LongStream.range(0, 30).forEach(count -> stream.create(large));
            List<Long> created =
                    drain(stream).stream().map(WatchResponse::watchId).toList();
            world.require(
                    created.size() >= 15
                            && created.equals(
                                    LongStream.range(0, created.size()).boxed().toList()),
                    "the waiting requests of a watch stream are bounded",
                    created);
        }
    }
}
