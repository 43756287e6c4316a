/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import dev.quorate.spi.Store;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls to a remote store whose requests the test answers. The clock stands still unless a test moves it. */
@Timeout(60)
class WaitingCallsTest implements Scheduler {
    private static final ResponseHeader HEADER = ResponseHeader.ofRevision(7);
    private static final PutResponse STORED = new PutResponse(HEADER, null);
    private static final LeaseGrantResponse GRANTED = new LeaseGrantResponse(HEADER, 1, 3600);
    private static final Duration LIMIT = Duration.ofHours(10);
    private static final Bytes ALL_TURNS = Bytes.wrap(new byte[4 << 20]);

    /** Delay of the timer of a lock's request that waits for its turn. */
    private static final long WAIT_WITHOUT_LIMIT = Long.MAX_VALUE / 4;

    private record Request(String method, Object argument, CompletableFuture<Object> response) {
        String key() {
            return ((PutRequest) argument).key().toUtf8();
        }
    }

    private record Caller(Thread thread, CompletableFuture<Throwable> failure) {}

    private final Scheduler timers = Scheduler.create();
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final List<Duration> limits = new CopyOnWriteArrayList<>();
    private final List<Long> delays = new CopyOnWriteArrayList<>();
    private final AtomicInteger backgroundTasks = new AtomicInteger();
    private volatile Supplier<CompletableFuture<Object>> responses = CompletableFuture::new;
    private final Queue<Runnable> recoveries = new ConcurrentLinkedQueue<>();
    private volatile long nanosPerWait;
    private final List<Thread> threads = new ArrayList<>();
    private final Services services = fake(
            Services.class,
            (_, port, _) -> fake(port.getReturnType(), (_, method, values) -> {
                if (method.getName().equals("revoke")) {
                    return CompletableFuture.completedFuture(new LeaseRevokeResponse(HEADER));
                } else if (values[0] instanceof RangeRequest read
                        && read.range().key().toUtf8().endsWith("/" + GRANTED.id())) { // after a revocation
                    return CompletableFuture.completedFuture(new RangeResponse(HEADER, KeyValues.EMPTY, false, 0));
                }
                Request request = new Request(method.getName(), values[0], responses.get());
                requests.add(request);
                return request.response;
            }));
    private Quorate store = open(LIMIT);
    private volatile long nanos;

    private static <T> T fake(Class<T> port, InvocationHandler calls) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, calls));
    }

    private Quorate open(Duration limit) {
        Store remote = new Store(
                services,
                left -> {
                    limits.add(left);
                    return services;
                },
                () -> {},
                () -> "no member answers");
        Executor executor = task -> {
            backgroundTasks.incrementAndGet();
            Thread.startVirtualThread(task);
        };
        return new DefaultQuorate(new Context(new Client(remote, executor, this, limit.toNanos(), LIMIT)));
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        delays.add(delayNanos);
        if (delayNanos == WAIT_WITHOUT_LIMIT && nanosPerWait > 0) {
            nanos = nanosPerWait;
        }
        return timers.schedule(task, delayNanos);
    }

    @Override
    public void afterFullHeap(Runnable task, CompletionStage<?> until) {
        recoveries.add(task);
        var _ = until.whenComplete((_, _) -> recoveries.remove(task));
    }

    @AfterEach
    @Timeout(60)
    void endCalls() throws InterruptedException {
        threads.forEach(Thread::interrupt);
        for (Thread thread : threads) {
            thread.join();
        }
        // Closing waits for the checks of leases, and the clock would never end that wait.
        responses = () -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        requests.forEach(request -> request.response.completeExceptionally(EtcdError.TIMEOUT.exception()));
        store.close();
    }

    private Caller start(Runnable call) {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Thread thread = Thread.ofVirtual()
                .uncaughtExceptionHandler((_, thrown) -> failure.complete(thrown))
                .start(call);
        threads.add(thread);
        return new Caller(thread, failure);
    }

    /** Starts a call, and returns when it waits. */
    private Caller waiting(Runnable call) {
        Caller caller = start(call);
        List<Thread.State> parked = List.of(Thread.State.WAITING, Thread.State.TIMED_WAITING);
        await("the wait", () -> parked.contains(caller.thread.getState()) || !caller.thread.isAlive());
        return caller;
    }

    private Request next(String method) throws InterruptedException {
        Request request = requests.take();
        assertThat(request.method).isEqualTo(method);
        return request;
    }

    /** Returns a request that has all turns until it is answered. */
    private Request fill() throws InterruptedException {
        start(() -> store.put(Bytes.utf8("large"), ALL_TURNS));
        return next("put");
    }

    private QuorateException assertUnsent(Caller caller, String reason) throws Exception {
        Throwable failure = caller.failure.get();
        assertThat(failure).isExactlyInstanceOf(QuorateException.class).hasMessageContaining(reason);
        assertThat(requests).isEmpty();
        return (QuorateException) failure;
    }

    private static Named<Consumer<Quorate>> call(String name, Consumer<Quorate> call) {
        return Named.of(name, call);
    }

    static Stream<Named<Consumer<Quorate>>> calls() {
        return Stream.of(
                call("get", store -> store.get("key")),
                call("list", store -> store.list("key")),
                call("put", store -> store.put("key", "value")),
                call("put with a TTL", store -> store.put("key", "value", LIMIT)),
                call("delete", store -> store.delete("key")),
                call("compareAndSet", store -> store.compareAndSet("key", null, "value")),
                call("update", store -> store.update("key", _ -> "value")),
                call("update with a receipt", store -> store.update("key", "receipt", LIMIT, _ -> "value")),
                call("commitOnce", store -> store.txn().commitOnce("receipt", LIMIT)),
                call("leader", store -> store.leader("name")));
    }

    static Stream<Named<Consumer<Quorate>>> callsAndRegister() {
        return Stream.concat(calls(), Stream.of(call("register", store -> store.register("key", "value"))));
    }

    @Test
    void namespacesReceiptsAndLocksShareOneBound() throws InterruptedException {
        List<Request> sent = new ArrayList<>();
        for (int i = 0; i < 1024; i++) {
            Quorate part = store.namespace(i + "/");
            start(
                    switch (i % 3) {
                        case 0 -> () -> part.put("key", "value");
                        case 1 -> () -> part.txn().commitOnce("receipt", LIMIT);
                        default -> () -> part.lead("name", "value", _ -> {});
                    });
            sent.add(requests.take());
        }
        waiting(() -> store.put("first", "value"));
        waiting(() -> store.namespace("part/").put("second", "value"));
        assertThat(requests).isEmpty();

        sent.getFirst().response.complete(STORED);
        Request first = next("put");
        assertThat(first.key()).isEqualTo("first");
        assertThat(requests).isEmpty();
        first.response.complete(STORED);
        assertThat(next("put").key()).isEqualTo("part/second");
    }

    @Test
    void aLaterRequestKeepsThePlaceOfItsCall() throws InterruptedException {
        Caller early = start(() -> store.put(Bytes.utf8("early"), ALL_TURNS, LIMIT));
        Request grant = next("grant");
        Request large = fill();
        waiting(() -> store.put("late", "value"));
        grant.response.complete(GRANTED);
        await("the wait", () -> early.thread.getState() == Thread.State.TIMED_WAITING);

        large.response.complete(STORED);
        assertThat(next("put").key()).isEqualTo("early");
    }

    @Test
    void theFunctionOfAnUpdateHasNoTurn() throws InterruptedException {
        start(() -> store.put(Bytes.utf8("all but one"), ALL_TURNS.slice(0, 1022 * 4096)));
        next("put");
        start(() -> store.update("key", _ -> String.valueOf(store.put("nested", "value"))));

        next("range").response.complete(new RangeResponse(HEADER, KeyValues.of(List.of()), false, 0));
        assertThat(next("put").key()).isEqualTo("nested");
    }

    @Test
    void aWriteThatHasWaitedGetsTheRestOfTheTimeLimit() throws InterruptedException {
        Request large = fill();
        waiting(() -> store.put("key", "value"));
        nanos = TimeUnit.HOURS.toNanos(4);
        large.response.complete(STORED);

        next("put");
        assertThat(limits).containsExactly(Duration.ofHours(6));
    }

    @ParameterizedTest
    @MethodSource("callsAndRegister")
    void isNotSentAfterHalfOfTheTimeLimit(Consumer<Quorate> call) throws Exception {
        Request large = fill();
        Caller caller = waiting(() -> call.accept(store));
        nanos = LIMIT.toNanos() / 2;
        large.response.complete(STORED);

        assertThat(assertUnsent(caller, "was not sent, because the call has waited too long for its turn"))
                .hasMessageContaining("no member answers")
                .matches(failure -> failure.is(EtcdError.CONTEXT_DEADLINE_EXCEEDED) && failure.mayPass());
        fill();
    }

    @Test
    void failsUnsentIfItsTurnNeverComes() throws Exception {
        store.close();
        store = open(Duration.ofMillis(20));
        fill();

        assertUnsent(start(() -> store.put("key", "value")), "has waited too long for its turn");
    }

    @Test
    void theOutcomeIsUnknownIfThatOfAnEarlierAttemptWas() throws Exception {
        Caller caller = start(() -> store.txn().commitOnce("receipt", LIMIT));
        next("grant").response.complete(GRANTED);
        Request attempt = next("txn");
        fill();
        attempt.response.completeExceptionally(EtcdError.TIMEOUT.exception());
        store.close();

        assertThat(caller.failure.get()).isInstanceOf(UnknownOutcomeException.class);
        assertThat(requests).isEmpty();
    }

    @Test
    void theOutcomeIsUnknownIfARetryWaitsTooLong() throws Exception {
        Caller caller = start(() -> store.txn().commitOnce("receipt", LIMIT));
        next("grant").response.complete(GRANTED);
        Request attempt = next("txn");
        Request large = fill();
        attempt.response.completeExceptionally(EtcdError.TIMEOUT.exception());
        await("the wait of the retry", () -> delays.contains(LIMIT.toNanos() / 2));
        nanos = LIMIT.toNanos() / 2;
        large.response.complete(STORED);

        assertThat(caller.failure.get())
                .isInstanceOf(UnknownOutcomeException.class)
                .hasMessageContaining("has waited too long for its turn");
        assertThat(requests).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("callsAndRegister")
    void aWorkerRunsNoOtherTaskWhileItsRequestIsInFlight(Consumer<Quorate> call) throws Exception {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        CompletableFuture<Thread> other = new CompletableFuture<>();
        CompletableFuture<Void> ended = CompletableFuture.runAsync(() -> {
            worker.complete(Thread.currentThread());
            var _ = CompletableFuture.runAsync(() -> other.complete(Thread.currentThread()));
            try {
                call.accept(store);
            } catch (QuorateException _) {
                Thread.interrupted();
            }
        });
        try {
            assertThat(other.get()).isNotSameAs(worker.get());
        } finally {
            worker.get().interrupt();
            ended.get();
        }
    }

    @ParameterizedTest
    @MethodSource("callsAndRegister")
    void aWorkerRunsNoOtherTaskWhileItWaitsForItsTurn(Consumer<Quorate> call) throws Exception {
        fill();
        aWorkerRunsNoOtherTaskWhileItsRequestIsInFlight(call);
    }

    @Test
    void aRegistrationHasAnUnknownOutcomeOnlyOnceItsKeyIsSent() throws Exception {
        Caller sent = start(() -> store.register("key", "value"));
        next("grant").response.complete(GRANTED);
        next("txn");
        sent.thread.interrupt();
        assertThat(sent.failure.get()).isInstanceOf(UnknownOutcomeException.class);

        Caller unsent = start(() -> store.register("key", "value"));
        Request grant = next("grant");
        fill();
        grant.response.complete(GRANTED);
        await("the wait of the write", () -> delays.contains(LIMIT.toNanos() / 2));
        unsent.thread.interrupt();
        assertUnsent(unsent, "interrupted");
    }

    @Test
    void closingEndsTheWaitOfARegistration() throws Exception {
        fill();
        Quorate part = store.namespace("part/");
        Caller caller = waiting(() -> part.register("key", "value"));
        part.close();

        assertThat(caller.failure.get())
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("the store is closed");
        assertThat(requests).isEmpty();
    }

    private Caller tryLock(Duration wait) {
        return start(() -> {
            try {
                assertThat(store.tryLock("name", wait)).isPresent();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100})
    void aTryLockThatGetsNoTurnFailsUnsent(int waitMillis) throws Exception {
        store.close();
        store = open(Duration.ofMillis(20));
        fill();
        nanosPerWait = TimeUnit.MILLISECONDS.toNanos(10);

        assertUnsent(tryLock(Duration.ofMillis(waitMillis)), "has waited too long for its turn");
    }

    @Test
    void theWaitForATurnLeavesTheStoreItsTimeToGrantALock() throws Exception {
        Request large = fill();
        nanosPerWait = TimeUnit.HOURS.toNanos(1);
        Caller caller = tryLock(Duration.ofMillis(100));
        await("the wait", () -> caller.thread.getState() == Thread.State.TIMED_WAITING || caller.failure.isDone());
        assertThat(caller.failure).isNotDone();

        large.response.complete(STORED);
        next("grant").response.complete(GRANTED);
        next("txn");
    }

    @Test
    void aListenerReadsAStreamOfAnotherThreadWithoutWaiting() throws Exception {
        CompletableFuture<Stream<Entry>> opened = new CompletableFuture<>();
        start(() -> opened.complete(store.list("key")));
        KeyValue first = new KeyValue(Bytes.utf8("key"), 1, 1, 1, Bytes.EMPTY, 0);
        next("range").response.complete(new RangeResponse(HEADER, KeyValues.of(List.of(first)), true, 2));
        Stream<Entry> entries = opened.get();
        fill();

        waiting(() -> {
            Turns.setExempt(true);
            entries.forEach(_ -> {});
        });
        assertThat(requests).extracting(Request::method).containsExactly("range");
    }

    @Test
    void recoveryFreesATurnWhoseCallbackWasDropped() throws InterruptedException {
        start(() -> store.put(Bytes.utf8("all but one"), ALL_TURNS.slice(0, 1022 * 4096)));
        next("put");
        responses = () -> new CompletableFuture<>() {
            @Override
            public CompletableFuture<Object> whenComplete(BiConsumer<? super Object, ? super Throwable> dropped) {
                return this;
            }
        };
        waiting(() -> store.txn().commitOnce("receipt", LIMIT));
        responses = CompletableFuture::new;
        next("grant").response.complete(GRANTED);
        assertThat(requests).isEmpty();

        List.copyOf(recoveries).forEach(Runnable::run);
        next("txn");
    }

    @Test
    void recoveryEndsARequestWhoseResponseWasDropped() throws InterruptedException {
        waiting(() -> store.txn().commitOnce("receipt", LIMIT));
        Request dropped = next("grant");
        List.copyOf(recoveries).forEach(Runnable::run);
        assertThat(dropped.response).isCompletedExceptionally();
        next("grant");
    }

    @Test
    void aRepeatedGrantChecksNoFurtherLeases() throws InterruptedException {
        Caller earlier = start(() -> store.put("earlier", "value", LIMIT));
        next("grant").response.complete(GRANTED);
        next("put").response.complete(STORED);
        earlier.thread.join();

        waiting(() -> store.txn().thenPut("key", "value", LIMIT).commitOnce("receipt", LIMIT));
        List<Request> sent = Stream.of(requests.take(), requests.take())
                .sorted(Comparator.comparing(Request::method))
                .toList();
        assertThat(sent).extracting(Request::method).containsExactly("grant", "txn");
        int tasks = backgroundTasks.get();
        sent.getFirst().response.completeExceptionally(EtcdError.TIMEOUT.exception());
        next("grant");
        int tasksAfterRetry = backgroundTasks.get();
        sent.getLast().response.completeExceptionally(EtcdError.TIMEOUT.exception());
        assertThat(tasksAfterRetry).isEqualTo(tasks);
    }

    @ParameterizedTest
    @MethodSource("callsAndRegister")
    void anInterruptEndsTheWait(Consumer<Quorate> call) throws Exception {
        Request large = fill();
        Caller caller = waiting(() -> {
            try {
                call.accept(store);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
        });
        caller.thread.interrupt();

        assertUnsent(caller, "interrupted");
        large.response.complete(STORED);
        fill();
    }

    @ParameterizedTest
    @MethodSource("calls")
    void closingEndsTheWaitsOfItsNamespace(Consumer<Quorate> call) throws Exception {
        fill();
        Quorate part = store.namespace("part/");
        Caller outside = waiting(() -> call.accept(store));
        Caller inside = waiting(() -> call.accept(part));

        part.close();
        assertUnsent(inside, "was not sent, because the store was closed");
        assertThat(outside.failure).isNotDone();
        store.close();
        assertUnsent(outside, "was not sent, because the store was closed");
    }
}
