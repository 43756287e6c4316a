/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Order of participants in a queue of keys. The keys and watches of the store are simulated. */
class KeyQueueTest {
    private static final Bytes NAME = Bytes.utf8("lock");

    private final Map<Bytes, Long> createRevisions = new TreeMap<>();
    private final List<Stream> streams = new ArrayList<>();
    private final List<Long> grantedTtls = new ArrayList<>();
    private final CompletableFuture<Void> cancelled = new CompletableFuture<>();
    private final KeyQueue queue = new KeyQueue(
            fake(Kv.class, argument -> range((RangeRequest) argument)),
            onAvailable -> {
                Stream stream = new Stream(onAvailable);
                streams.add(stream);
                return stream;
            },
            fake(Leases.class, argument -> grant((LeaseGrantRequest) argument)),
            millis -> new CompletableFuture<>(),
            new WaiterKey.Created());

    @Test
    void predecessorsThatLeaveAtOnceDoNotDeepenTheStack() {
        LeasedStore store = new LeasedStore();
        List<Integer> depths = new ArrayList<>();
        for (int created = 20; created > 0; created--) {
            Bytes key = KeyQueue.key(NAME, created);
            store.keys.put(key, keyValue(key, created));
            store.afterNext("range", () -> {
                depths.add(Thread.currentThread().getStackTrace().length);
                store.delete(key);
            });
        }
        KeyQueue leaving = new KeyQueue(
                store.services.kv(),
                store.services.watches(),
                store.services.leases(),
                store::after,
                new WaiterKey.Created());
        assertThat(leaving.awaitTurn(NAME, 20, cancelled)).isCompleted();
        assertThat(depths.get(19)).isEqualTo(depths.get(5));
    }

    /** Returns a service whose methods all call one function. The queue uses only one method of each service. */
    private static <T> T fake(Class<T> type, Function<Object, Object> method) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, called, arguments) -> method.apply(arguments[0])));
    }

    private CompletableFuture<RangeResponse> range(RangeRequest request) {
        List<KeyValue> newest = createRevisions.entrySet().stream()
                .filter(entry -> request.range().contains(entry.getKey()))
                .filter(entry -> entry.getValue() <= request.maxCreateRevision())
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit(request.limit())
                .map(entry -> keyValue(entry.getKey(), entry.getValue()))
                .toList();
        return CompletableFuture.completedFuture(
                new RangeResponse(ResponseHeader.ofRevision(100), KeyValues.of(newest), false, newest.size()));
    }

    private CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        grantedTtls.add(request.ttlSeconds());
        return CompletableFuture.completedFuture(
                new LeaseGrantResponse(ResponseHeader.ofRevision(100), 77, request.ttlSeconds()));
    }

    private static KeyValue keyValue(Bytes key, long createRevision) {
        return new KeyValue(key, createRevision, createRevision, 1, Bytes.EMPTY, 0);
    }

    /** Stream with one watcher of one key. */
    private static final class Stream implements WatchStream {
        private final Runnable onAvailable;
        private final Queue<WatchResponse> responses = new ArrayDeque<>();
        private Bytes key = Bytes.EMPTY;
        private boolean closed;

        Stream(Runnable onAvailable) {
            this.onAvailable = onAvailable;
        }

        void send(long compactRevision, Events events) {
            responses.add(new WatchResponse(
                    ResponseHeader.ofRevision(101),
                    0,
                    false,
                    compactRevision != 0,
                    compactRevision,
                    "",
                    false,
                    events));
            onAvailable.run();
        }

        @Override
        public void create(WatchCreateRequest request) {
            key = request.range().key();
        }

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private static Bytes key(long lease) {
        return KeyQueue.key(NAME, lease);
    }

    private List<Bytes> watchedKeys() {
        return streams.stream()
                .filter(stream -> !stream.closed)
                .map(stream -> stream.key)
                .toList();
    }

    private void delete(Bytes key) {
        createRevisions.remove(key);
        Bytes event = Events.encode(EventType.DELETE, keyValue(key, 0).encode(), null);
        List.copyOf(streams).stream()
                .filter(stream -> !stream.closed && stream.key.equals(key))
                .forEach(stream -> stream.send(0, Events.ofEncoded(List.of(event))));
    }

    @Test
    void keysContainTheLeaseAsSignedHexadecimalNumber() {
        assertThat(key(0x1f).toUtf8()).isEqualTo("lock/1f");
        assertThat(key(-0x1f).toUtf8()).isEqualTo("lock/-1f");
    }

    @Test
    void waitsOnlyForParticipantsWithALowerCreateRevision() {
        createRevisions.put(key(1), 5L);
        assertThat(queue.awaitTurn(NAME, 4, cancelled)).isCompleted();
        assertThat(streams).isEmpty();
    }

    @Test
    void watchesOnlyItsPredecessorAndWaitsForAllEarlierParticipants() {
        createRevisions.put(key(1), 2L);
        createRevisions.put(key(2), 3L);
        createRevisions.put(key(3), 4L);
        CompletableFuture<Void> turn = queue.awaitTurn(NAME, 3, cancelled);
        assertThat(watchedKeys()).containsExactly(key(2));
        delete(key(2));
        assertThat(turn).isNotDone();
        assertThat(watchedKeys()).containsExactly(key(1));
        delete(key(1));
        assertThat(turn).isCompleted();
        assertThat(watchedKeys()).isEmpty();
    }

    @Test
    void stopsWaitingWhenTheCallerCancels() {
        createRevisions.put(key(1), 2L);
        CompletableFuture<Void> turn = queue.awaitTurn(NAME, 3, cancelled);
        cancelled.complete(null);
        assertThatThrownBy(turn::join).hasCauseInstanceOf(CancellationException.class);
        assertThat(watchedKeys()).isEmpty();
    }

    @Test
    void grantsALeaseOnlyForRequestsWithoutOne() {
        assertThat(queue.leaseOrNew(5)).isCompletedWithValue(5L);
        assertThat(grantedTtls).isEmpty();
        assertThat(queue.leaseOrNew(0)).isCompletedWithValue(77L);
        assertThat(grantedTtls).containsExactly(60L);
    }

    @Test
    void clientsReceiveErrorsWithoutTheirStatusCode() {
        assertThat(KeyQueue.toClientError(EtcdError.LEASE_NOT_FOUND.exception()))
                .isInstanceOfSatisfying(
                        EtcdException.class, error -> assertThat(error.code()).isEqualTo(StatusCode.UNKNOWN))
                .hasMessage(EtcdError.LEASE_NOT_FOUND.text());
    }
}
