/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keys, leases and watches as far as claims use them, in virtual time and with scripted failures. Leases do not expire
 * by themselves. Calls are answered at once, on the thread of the test.
 */
public final class LeasedStore implements Scheduler {
    final Map<Bytes, KeyValue> keys = new TreeMap<>();
    public final Set<Long> leases = new HashSet<>();
    public final Services services = proxy(Services.class);

    /** Whether the revocation of a lease with a key is neither applied nor answered, on any thread. */
    public volatile boolean keepsUsedLeases;

    /** The failure of all calls, if any. */
    @Nullable
    EtcdError outage;

    /** Whether watchers get no events, as on a member that lags. */
    boolean silent;

    /** Whether the lease service offers {@link HoldCalls}, as a remote one does. */
    boolean combines;

    /** The names of the calls so far. */
    final List<String> received = new ArrayList<>();

    /** What serializable reads see until the next revocation, as on a member that lags. */
    @Nullable
    Map<Bytes, KeyValue> stale;

    long revision = 1;
    long lastLease;
    int calls;
    int openedStreams;
    int deliveries;
    int keysRead;
    private final Set<Stream> streams = new HashSet<>();
    private final List<Event> events = new ArrayList<>();

    private final List<Watcher> watchers = new ArrayList<>();
    private final Map<String, Queue<Script>> scripts = new HashMap<>();
    private final List<Timer> timers = new ArrayList<>();
    private final List<Runnable> recoveries = new ArrayList<>();
    private long now;

    private record Timer(long dueNanos, Runnable task, CompletableFuture<Void> handle) {}

    private interface Script {
        CompletableFuture<Object> answer(Supplier<CompletableFuture<Object>> call);
    }

    private void script(String method, Script script) {
        scripts.computeIfAbsent(method, name -> new ArrayDeque<>()).add(script);
    }

    void refuseNext(String method, EtcdError error) {
        refuseNext(method, error.exception());
    }

    void refuseNext(String method, EtcdException failure) {
        script(method, call -> CompletableFuture.failedFuture(failure));
    }

    /** Runs an action between the next call of a method and its answer. The call throws what the action throws. */
    void afterNext(String method, Runnable action) {
        script(method, call -> {
            CompletableFuture<Object> answer = call.get();
            action.run();
            return answer;
        });
    }

    /** Applies the next call of a method, but answers with a timeout. */
    void loseNextAnswer(String method) {
        script(
                method,
                call -> call.get()
                        .thenCompose(answer -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception())));
    }

    /** Keeps the next call of a method in flight until the result is run. It is applied even if it was canceled. */
    Runnable delayNext(String method) {
        CompletableFuture<Void> arrival = new CompletableFuture<>();
        script(method, call -> arrival.thenCompose(arrived -> call.get()).copy());
        return () -> arrival.complete(null);
    }

    /** Like {@link #delayNext}, but answers at once with a timeout. */
    Runnable timeOutNext(String method) {
        CompletableFuture<Void> arrival = new CompletableFuture<>();
        script(method, call -> {
            var _ = arrival.thenCompose(arrived -> call.get());
            return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        });
        return () -> arrival.complete(null);
    }

    /** Applies the next call of a method at once, but answers it only when the result is run. */
    Runnable delayNextAnswer(String method) {
        CompletableFuture<Void> arrival = new CompletableFuture<>();
        script(method, call -> call.get().thenCombine(arrival, (answer, arrived) -> answer));
        return () -> arrival.complete(null);
    }

    private <T> T proxy(Class<T> type) {
        Class<?>[] ports = combines ? new Class<?>[] {type, HoldCalls.class} : new Class<?>[] {type};
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), ports, (proxy, method, arguments) -> switch (method.getName()) {
                    case "kv", "leases", "watches" -> proxy(method.getReturnType());
                    case "open" -> new Stream((Runnable) arguments[0]);
                    default -> call(method.getName(), arguments[0]);
                }));
    }

    private CompletableFuture<Object> call(String method, Object argument) {
        if (keepsUsedLeases
                && method.equals("revoke")
                && keys.values().stream().anyMatch(key -> argument.equals(key.lease()))) {
            return new CompletableFuture<>();
        }
        calls++;
        received.add(method);
        if (outage != null) {
            return CompletableFuture.failedFuture(outage.exception());
        }
        Supplier<CompletableFuture<Object>> call =
                () -> CompletableFuture.supplyAsync(() -> apply(method, argument), Runnable::run);
        Script script = scripts.getOrDefault(method, new ArrayDeque<>()).poll();
        return script == null ? call.get() : script.answer(call);
    }

    private ResponseHeader header() {
        return ResponseHeader.ofRevision(revision);
    }

    private Object apply(String method, Object argument) {
        return switch (method) {
            case "range" -> range((RangeRequest) argument);
            case "txn" -> txn((TxnRequest) argument);
            case "deleteRange" -> delete((DeleteRangeRequest) argument);
            case "grant" -> {
                leases.add(++lastLease);
                yield new LeaseGrantResponse(header(), lastLease, ((LeaseGrantRequest) argument).ttlSeconds());
            }
            case "keepAlive" ->
                new LeaseKeepAliveResponse(header(), (Long) argument, leases.contains(argument) ? 10 : 0);
            case "timeToLive" -> {
                boolean exists = leases.contains(argument);
                yield new LeaseTimeToLiveResponse(header(), (Long) argument, -1, exists ? 10 : 0, List.of());
            }
            case "release", "grants" -> combine(argument);
            case "revoke" -> revoke((Long) argument);
            default -> throw new AssertionError(method);
        };
    }

    /** Serves a combined call, and does not list its parts. */
    private Object combine(Object request) {
        int listed = received.size();
        HoldCalls member = HoldCalls.servedBy(services);
        CompletableFuture<?> response = request instanceof ReleaseRequest release
                ? member.release(release)
                : member.grants((GrantsRequest) request);
        received.subList(listed, received.size()).clear();
        return response.join();
    }

    private RangeResponse range(RangeRequest request) {
        Comparator<KeyValue> byAge = Comparator.comparingLong(KeyValue::createRevision);
        List<KeyValue> found = (request.serializable() && stale != null ? stale : keys)
                .values().stream()
                        .filter(key -> request.range().contains(key.key()))
                        .filter(key ->
                                request.maxCreateRevision() == 0 || key.createRevision() <= request.maxCreateRevision())
                        .filter(key -> key.createRevision() >= request.minCreateRevision())
                        .sorted(request.sortOrder() == SortOrder.DESCEND ? byAge.reversed() : byAge)
                        .limit(request.limit() == 0 ? Long.MAX_VALUE : request.limit())
                        .map(key -> request.keysOnly()
                                ? new KeyValue(
                                        key.key(),
                                        key.createRevision(),
                                        key.modRevision(),
                                        key.version(),
                                        Bytes.EMPTY,
                                        0)
                                : key)
                        .toList();
        keysRead += found.size();
        return new RangeResponse(header(), KeyValues.of(found), false, found.size());
    }

    private TxnResponse txn(TxnRequest request) {
        boolean holds = request.compares().stream().allMatch(this::holds);
        List<ResponseOp> responses = new ArrayList<>();
        for (RequestOp op : holds ? request.success() : request.failure()) {
            if (op instanceof TxnRequest nested) {
                responses.add(txn(nested));
                continue;
            }
            responses.add(
                    op instanceof PutRequest put
                            ? put(put)
                            : op instanceof RangeRequest read ? range(read) : delete((DeleteRangeRequest) op));
        }
        return new TxnResponse(header(), holds, responses);
    }

    /** Claims ask whether keys are absent, the same, or unchanged. A waiter also asks whether it is first. */
    private boolean holds(Compare compare) {
        if (compare.target() == CompareTarget.CREATE && compare.result() == CompareResult.GREATER) {
            return keys.values().stream()
                    .filter(key -> compare.range().contains(key.key()))
                    .allMatch(key -> key.createRevision() > compare.number());
        }
        KeyValue found = keys.get(compare.range().key());
        if (compare.target() == CompareTarget.CREATE && compare.number() != 0) {
            return found != null && found.createRevision() == compare.number();
        }
        return compare.target() == CompareTarget.MOD
                ? found != null && found.modRevision() == compare.number()
                : keys.keySet().stream().noneMatch(compare.range()::contains);
    }

    private PutResponse put(PutRequest put) {
        if (put.lease() != 0 && !leases.contains(put.lease())) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        revision++;
        KeyValue old = keys.get(put.key());
        long created = old == null ? revision : old.createRevision();
        keys.put(put.key(), new KeyValue(put.key(), created, revision, 1, put.value(), put.lease()));
        return new PutResponse(header(), null);
    }

    LeaseRevokeResponse revoke(long lease) {
        stale = null;
        if (!leases.remove(lease)) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        List.copyOf(keys.values()).stream().filter(key -> key.lease() == lease).forEach(key -> delete(key.key()));
        return new LeaseRevokeResponse(header());
    }

    private DeleteRangeResponse delete(DeleteRangeRequest request) {
        delete(request.range().key());
        return new DeleteRangeResponse(header(), 1, KeyValues.EMPTY);
    }

    void delete(Bytes key) {
        Objects.requireNonNull(keys.remove(key));
        Event deletion = new Event(EventType.DELETE, new KeyValue(key, 0, ++revision, 0, Bytes.EMPTY, 0), null);
        if (!silent) {
            events.add(deletion);
            deliveries += (int) watchers.stream()
                    .filter(watcher -> watcher.request.range().contains(key))
                    .count();
            List.copyOf(watchers).forEach(watcher -> watcher.send(deletion));
        }
    }

    /** Writes a key without a lease, as its second version. */
    void overwrite(Bytes key) {
        long created = keys.containsKey(key) ? keys.get(key).createRevision() : ++revision;
        KeyValue written = new KeyValue(key, created, ++revision, 2, Bytes.EMPTY, 0);
        keys.put(key, written);
        if (!silent) {
            Event put = new Event(EventType.PUT, written, null);
            events.add(put);
            List.copyOf(watchers).forEach(watcher -> watcher.send(put));
        }
    }

    /** Cancels all watchers, with a compact revision or 0. */
    void endWatchers(long compactRevision) {
        List.copyOf(watchers).forEach(watcher -> watcher.send(false, true, compactRevision, Events.EMPTY));
    }

    /** Returns whether no timer and no stream is left. */
    boolean isIdle() {
        return streams.isEmpty() && timers.stream().allMatch(timer -> timer.handle.isDone());
    }

    @Override
    public long nanos() {
        return now;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        Timer timer = new Timer(now + delayNanos, task, new CompletableFuture<>());
        timers.add(timer);
        timers.sort(Comparator.comparingLong(Timer::dueNanos));
        return timer.handle;
    }

    @Override
    public void afterFullHeap(Runnable task, CompletionStage<?> until) {
        recoveries.add(task);
        var _ = until.whenComplete((_, _) -> recoveries.remove(task));
    }

    /** Drops all timers and watchers, as a full heap may, and then recovers. */
    void fillHeap() {
        timers.clear();
        watchers.clear();
        List.copyOf(recoveries).forEach(Runnable::run);
    }

    CompletableFuture<Void> after(long millis) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        var _ = schedule(() -> over.complete(null), TimeUnit.MILLISECONDS.toNanos(millis));
        return over;
    }

    public void pass(long millis) {
        long end = now + TimeUnit.MILLISECONDS.toNanos(millis);
        while (!timers.isEmpty() && timers.get(0).dueNanos <= end) {
            Timer timer = timers.remove(0);
            now = Math.max(now, timer.dueNanos);
            if (timer.handle.complete(null)) {
                timer.task.run();
            }
        }
        now = end;
    }

    /** Lets time pass without running a timer, as in a pause of the JVM. */
    void jump(long millis) {
        now += TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private record Watcher(Stream stream, WatchCreateRequest request) {
        void send(Event event) {
            if (request.range().contains(event.kv().key())
                    && event.kv().modRevision() >= request.startRevision()
                    && (event.type() == EventType.DELETE || !request.filters().contains(WatchFilter.NO_PUT))) {
                Events events = Events.ofEncoded(
                        List.of(Events.encode(event.type(), event.kv().encode(), null)));
                send(false, false, 0, events);
            }
        }

        void send(boolean created, boolean canceled, long compactRevision, Events events) {
            ResponseHeader header = ResponseHeader.ofRevision(0);
            stream.responses.add(new WatchResponse(
                    header, request.watchId(), created, canceled, compactRevision, "", false, events));
            stream.onAvailable.run();
        }
    }

    private final class Stream implements WatchStream {
        private final Runnable onAvailable;
        private final Queue<WatchResponse> responses = new ArrayDeque<>();

        Stream(Runnable onAvailable) {
            this.onAvailable = onAvailable;
            streams.add(this);
            openedStreams++;
        }

        @Override
        public void create(WatchCreateRequest request) {
            Watcher watcher = new Watcher(this, request);
            watchers.add(watcher);
            watcher.send(true, false, 0, Events.EMPTY);
            List.copyOf(events).forEach(watcher::send);
        }

        @Override
        public void cancel(long watchId) {
            watchers.removeIf(watcher -> watcher.stream == this && watcher.request.watchId() == watchId);
        }

        @Override
        public void requestProgress() {}

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {
            streams.remove(this);
            watchers.removeIf(watcher -> watcher.stream == this);
        }
    }
}
