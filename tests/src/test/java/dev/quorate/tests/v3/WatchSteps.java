/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.WatchCancelRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Steps that create, cancel and compare watchers on a few streams, mixed with all other steps. */
final class WatchSteps {
    private static final int STREAMS = 4;
    private static final int WATCHERS_MAX = 12;

    private static final Call PUT_SENTINEL = Call.of(
            Call.PUT, PutRequest.newBuilder().setKey(GeneratorState.SENTINEL).build());

    private final GeneratorState state;
    private final Dice dice;
    private final Map<Integer, Stream> streams = new TreeMap<>();

    /** State of a stream that is open at every server. */
    private static final class Stream {
        final Set<Long> ids = new TreeSet<>();

        /** Whether a watcher was created at a past revision since the last comparison. */
        boolean behind;

        /**
         * Whether events may have arrived before such a watcher had caught up. Servers may then split the events into
         * responses differently.
         */
        boolean splitMayDiffer;

        /** The highest future start revision of a watcher. */
        long future;

        void synced() {
            behind = false;
            splitMayDiffer = false;
            future = 0;
        }
    }

    WatchSteps(GeneratorState state) {
        this.state = state;
        this.dice = state.dice;
    }

    List<Step> next() {
        int number = dice.below(STREAMS);
        Stream stream = streams.get(number);
        if (stream == null) {
            return List.of(open(number));
        }
        int kind = stream.ids.size() >= WATCHERS_MAX ? 15 : dice.below(20);
        if (kind < 7) {
            return List.of(create(number, stream, live()));
        } else if (kind < 8) {
            return List.of(create(number, stream, live().setStartRevision(state.revision + 1 + dice.below(4))));
        } else if (kind < 12) {
            return watchFromPast(number, stream);
        } else if (kind < 13) {
            return state.compactRevision > 2 ? watchFromCompacted(number, stream) : List.of(rejected(number, stream));
        } else if (kind < 15) {
            return List.of(rejected(number, stream));
        } else if (kind < 17) {
            return cancel(number, stream);
        } else if (kind < 18) {
            return progress(number, stream);
        } else if (kind < 19) {
            return List.of(misuse());
        }
        return dice.oneIn(3) ? close(number) : List.of(sync());
    }

    private Step open(int number) {
        streams.put(number, new Stream());
        boolean ask = dice.oneIn(2);
        return Step.named("open watch stream " + number + (ask ? ", request progress" : ""), server -> {
            WatchClient opened = new WatchClient(server.connection());
            server.watches.put(number, opened);
            return ask ? opened.sendWithoutReply(WatchClient.PROGRESS) : StepResult.of("");
        });
    }

    private WatchCreateRequest.Builder live() {
        WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                .setPrevKv(dice.oneIn(2))
                .setFragment(dice.oneIn(3))
                .setProgressNotify(dice.oneIn(3))
                .setWatchId(dice.oneIn(3) ? dice.below(8) : dice.oneIn(20) ? -2 - dice.below(3) : 0);
        while (dice.oneIn(5)) {
            create.addFiltersValue(dice.below(4));
        }
        switch (dice.below(6)) {
            case 0, 1 -> create.setKey(GeneratorState.small(dice.below(GeneratorState.SMALL_KEYS)));
            case 2 -> create.setKey(GeneratorState.FIRST_SMALL).setRangeEnd(ByteString.copyFromUtf8("l"));
            case 3 -> create.setKey(state.key()).setRangeEnd(GeneratorState.FROM_KEY);
            case 4 ->
                create.setKey(GeneratorState.many(dice.below(50)))
                        .setRangeEnd(GeneratorState.many(60 + dice.below(50)));
            default ->
                create.setKey(GeneratorState.small(dice.below(5))).setRangeEnd(GeneratorState.small(5 + dice.below(4)));
        }
        return create;
    }

    private Step create(int number, Stream stream, WatchCreateRequest.Builder builder) {
        WatchCreateRequest request = builder.build();
        return Step.named(
                        "watch stream " + number + ", create " + request,
                        server -> at(server, number).create(request))
                .then(result -> created(stream, request, result));
    }

    private void created(Stream stream, WatchCreateRequest request, StepResult result) {
        long id = field(result.messages().get(0), "watch_id");
        if (id == -1) {
            return;
        }
        stream.ids.add(id);
        long start = request.getStartRevision();
        if (start > state.revision) {
            stream.future = Math.max(stream.future, start);
        } else if (start != 0) {
            stream.behind = true;
            stream.splitMayDiffer = true;
        }
    }

    private static long field(Message message, String name) {
        return (Long) message.getField(message.getDescriptorForType().findFieldByName(name));
    }

    private static WatchClient at(TestServer server, int number) {
        WatchClient stream = server.watches.get(number);
        if (stream == null) {
            throw new IllegalStateException("no stream " + number + " at " + server.name());
        }
        return stream;
    }

    /**
     * Creates a watcher at a past revision. Either all servers deliver its events before the next change, and the
     * responses are compared one by one, or more changes follow, and only the events are compared.
     *
     * <p>Quorate limits the size of responses with past events, etcd does not. While past events are sent, other
     * watchers of the stream may have to wait and then get several revisions in one response: etcd queues 128 responses
     * per stream, Quorate 2 MiB.
     */
    private List<Step> watchFromPast(int number, Stream stream) {
        long first = Math.max(1, state.compactRevision);
        long start = dice.oneIn(4)
                ? dice.between(first, state.revision)
                : dice.between(Math.max(first, state.revision - 50), state.revision);
        WatchCreateRequest.Builder request = live().setStartRevision(start);
        if (dice.oneIn(2) && start > state.largeRevision) {
            List<Step> steps = new ArrayList<>(List.of(sync()));
            steps.add(create(number, stream, request).then(result -> stream.splitMayDiffer = false));
            steps.add(sync());
            return List.copyOf(steps);
        }
        return List.of(create(number, stream, request));
    }

    /**
     * Creates a watcher at a compacted revision. It is canceled by the server and keeps its id until the client cancels
     * it too. Until then, real etcd sends no progress notifications on the stream, but Quorate does, so no step
     * requests them.
     */
    private List<Step> watchFromCompacted(int number, Stream stream) {
        long start = dice.between(1, state.compactRevision - 1);
        long id = 1000L + dice.below(1000);
        WatchCreateRequest request =
                live().setWatchId(id).setStartRevision(start).build();
        List<Step> steps = new ArrayList<>(List.of(sync()));
        steps.add(Step.named(
                "watch stream " + number + ", create at a compacted revision " + request,
                server -> at(server, number).create(request)));
        steps.add(Step.named(
                "watch " + id + " is canceled by the compaction",
                server -> at(server, number).awaitCompacted(id)));
        if (dice.oneIn(2)) {
            steps.add(create(number, stream, live().setWatchId(id))); // rejected, because the id is still in use
        }
        steps.add(Step.named("cancel watch " + id, server -> at(server, number).cancel(id)));
        return steps;
    }

    private Step rejected(int number, Stream stream) {
        WatchCreateRequest.Builder request = live();
        switch (dice.below(3)) {
            case 0 -> request.setStartRevision(-1 - dice.below(3));
            case 1 -> request.setKey(GeneratorState.small(5)).setRangeEnd(GeneratorState.small(dice.below(6)));
            default -> request.setWatchId(stream.ids.isEmpty() ? 0 : dice.pick(List.copyOf(stream.ids)));
        }
        return create(number, stream, request);
    }

    private List<Step> cancel(int number, Stream stream) {
        if (stream.ids.isEmpty() || dice.oneIn(4)) {
            WatchRequest unknown = WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(5000))
                    .build();
            return List.of(Step.named(
                    "watch stream " + number + ", cancel an unknown watch",
                    server -> at(server, number).sendWithoutReply(unknown)));
        }
        long id = dice.pick(List.copyOf(stream.ids));
        List<Step> steps = new ArrayList<>(List.of(sync()));
        steps.add(Step.named(
                        "watch stream " + number + ", cancel " + id,
                        server -> at(server, number).cancel(id))
                .then(result -> stream.ids.remove(id)));
        return List.copyOf(steps);
    }

    private List<Step> progress(int number, Stream stream) {
        List<Step> steps = new ArrayList<>(List.of(sync()));
        if (stream.ids.isEmpty()) {
            steps.add(Step.named(
                    "watch stream " + number + " without watchers, request progress",
                    server -> at(server, number).sendWithoutReply(WatchClient.PROGRESS)));
        } else {
            steps.add(Step.named(
                    "watch stream " + number + ", request progress",
                    server -> at(server, number).progress()));
        }
        return steps;
    }

    /** Returns a step with a stream that misuses the protocol. */
    private Step misuse() {
        ByteString bytes = switch (dice.below(5)) {
            case 0 -> ByteString.copyFrom(new byte[] {10, 5, 1});
            case 1 -> ByteString.copyFrom(new byte[] {(byte) 0x0a, 2, (byte) 0xff, (byte) 0xff});
            case 2 -> ByteString.copyFrom(new byte[2_200_000]);
            default -> dice.bytes(1 + dice.below(3)).concat(ByteString.copyFrom(new byte[] {-1}));
        };
        if (dice.oneIn(2)) {
            return Step.named("malformed request on a watch stream: " + Step.bytes(bytes), server -> {
                WatchClient stream = new WatchClient(server.connection());
                stream.send(bytes);
                return stream.end();
            });
        } else if (dice.oneIn(2)) {
            return Step.named("empty request on a watch stream", server -> {
                WatchClient stream = new WatchClient(server.connection());
                StepResult result = stream.sendWithoutReply(WatchRequest.getDefaultInstance());
                stream.cancel();
                return result;
            });
        }
        return halfClosed();
    }

    private Step halfClosed() {
        return Step.named("events on a half-closed watch stream", server -> {
            WatchClient stream = new WatchClient(server.connection());
            StepResult created = stream.create(WatchCreateRequest.newBuilder()
                    .setKey(GeneratorState.SENTINEL)
                    .build());
            stream.halfClose();
            StepResult result = server.call(PUT_SENTINEL);
            StepResult events = stream.awaitEvents(0, result.revision());
            stream.cancel();
            return new StepResult(created.text() + result.text() + events.text(), result.messages());
        });
    }

    /** Compares the events received on all streams. */
    Step sync() {
        return Step.named("all watchers are synced", server -> {
                    StepResult pushed = StepResult.of("");
                    for (long left = future() - state.revision; left > 0; left--) {
                        pushed = server.call(PUT_SENTINEL);
                    }
                    if (future() > state.revision) {
                        server.catchUp(); // a stream may be at another instance, whose progress is that of its copy
                    }
                    StringBuilder text = new StringBuilder(pushed.text());
                    streams.forEach((number, stream) -> {
                        if (!stream.ids.isEmpty()) {
                            text.append("stream ").append(number).append('\n');
                            text.append(at(server, number).sync(stream.behind, stream.splitMayDiffer));
                        }
                    });
                    return new StepResult(text.toString(), pushed.messages());
                })
                .then(result -> streams.values().forEach(Stream::synced));
    }

    /** Returns the highest future start revision of any watcher. */
    private long future() {
        return streams.values().stream()
                .mapToLong(stream -> stream.future)
                .max()
                .orElse(0);
    }

    private List<Step> close(int number) {
        List<Step> steps = new ArrayList<>(List.of(sync()));
        steps.add(Step.named("close watch stream " + number, server -> {
                    at(server, number).cancel();
                    server.watches.remove(number);
                    return StepResult.of("");
                })
                .then(result -> streams.remove(number)));
        return steps;
    }

    /** Watches many large values, past and new ones, in fragments. */
    List<Step> largeValues() {
        int number = dice.below(STREAMS);
        Stream stream = streams.get(number);
        if (stream == null) {
            return List.of(open(number));
        }
        List<Step> steps = new ArrayList<>(List.of(sync()));
        long first = state.revision + 1;
        WatchCreateRequest.Builder watch = WatchCreateRequest.newBuilder()
                .setKey(GeneratorState.FIRST_SMALL)
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setPrevKv(true)
                .setFragment(true);
        long live = 3000L + dice.below(1000);
        long past = live + 1000;
        steps.add(create(number, stream, watch.clone().setWatchId(live)));
        for (int i = 2 + dice.below(3); i > 0; i--) {
            steps.add(LargeRequests.putAll(dice).then(result -> state.largeRevision = result.revision()));
            steps.add(sync());
        }
        steps.add(create(number, stream, watch.clone().setWatchId(past).setStartRevision(first)));
        steps.add(sync());
        steps.add(LargeRequests.stream(dice));
        steps.add(LargeRequests.deleteAll().then(result -> state.largeRevision = result.revision()));
        steps.add(sync());
        for (long id : List.of(live, past)) {
            steps.add(Step.named(
                            "cancel watch " + id, server -> at(server, number).cancel(id))
                    .then(result -> stream.ids.remove(id)));
        }
        return List.copyOf(steps);
    }

    /**
     * Puts a value close to the maximum request size and deletes it at once, because it would delay every stream that
     * watches it.
     */
    List<Step> largestValue() {
        return List.of(
                sync(),
                LargeRequests.put(dice),
                sync(),
                LargeRequests.deleteAll().then(result -> state.largeRevision = result.revision()),
                sync());
    }

    /** Resets the state after all streams were canceled. */
    void reset() {
        streams.clear();
    }
}
