/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.RequestOp;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Watches and views. */
abstract class WatchCases extends QuorateCases {
    private final BlockingQueue<List<Change>> calls = new LinkedBlockingQueue<>();

    WatchCases(QuorateContract target) {
        super(target);
    }

    private List<String> nextCall() throws InterruptedException {
        return calls.take().stream()
                .map(change -> change.key().replace(prefix, "") + (change.deleted() ? " deleted" : "=" + change.text()))
                .toList();
    }

    private void compact(long revision) {
        store.services().kv().compact(new CompactionRequest(revision, false)).join();
    }

    private static @Nullable Throwable end(Subscription subscription) throws Exception {
        return subscription
                .ended()
                .handle((done, cause) -> cause == null ? null : cause.getCause())
                .toCompletableFuture()
                .get();
    }

    @Test
    void aWatchDeliversEachRevisionInOneList() throws Exception {
        long first = store.txn()
                .then(Txn.put(key("a"), "1"), Txn.put(key("b"), "2"))
                .commit()
                .revision();
        store.put("other/" + prefix, "");
        store.deletePrefix(prefix);
        store.watch(prefix, first, calls::add);
        assertThat(nextCall()).containsExactly("a=1", "b=2");
        assertThat(nextCall()).containsExactly("a deleted", "b deleted");
        long last = store.put(key("c"), "3");
        assertThat(calls.take())
                .containsExactly(
                        new Change(Bytes.utf8(key("c")), Bytes.utf8("3"), last, last, 1, 0, Change.Kind.CREATED));
    }

    @Test
    void aWatchTellsACreationFromAnUpdate() throws Exception {
        Quorate part = store.namespace(prefix);
        Bytes key = Bytes.utf8("a");
        long first = part.put("a", "1");
        long second = part.put("a", "2", Duration.ofHours(1));
        long lease = leaseOf(Bytes.utf8(key("a")));
        long third = part.txn().then(Txn.delete("a")).commit().revision();
        part.watch("", first, calls::add);
        assertThat(calls.take().getFirst().created()).isTrue();
        assertThat(calls.take())
                .containsExactly(new Change(key, Bytes.utf8("2"), second, first, 2, lease, Change.Kind.UPDATED));
        assertThat(calls.take()).containsExactly(new Change(key, Bytes.EMPTY, third, 0, 0, 0, Change.Kind.DELETED));
    }

    @Test
    void inAViewAKeyIsCreatedIfTheViewLackedIt() throws Exception {
        Quorate part = store.namespace(prefix);
        part.put("a", "1");
        part.put("a", "2");
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        AtomicLong last = new AtomicLong();
        part.view("", changes -> {
            changes.forEach(change -> seen.add(change.key() + change.version() + " " + change.kind()));
            if (last.get() == 0) { // the view watches only after the first call, so it misses these changes
                part.delete("a");
                part.put("a", "3");
                part.put("b", "1");
                last.set(part.put("b", "2"));
                compact(last.get());
                part.get("a"); // the member of the view has applied the compaction
            }
        });
        for (String expected : List.of("a2 CREATED", "a1 UPDATED", "b2 CREATED")) {
            assertThat(seen.take()).isEqualTo(expected);
        }
        part.put("b", "3");
        part.delete("b");
        part.put("b", "4");
        for (String expected : List.of("b3 UPDATED", "b0 DELETED", "b1 CREATED")) {
            assertThat(seen.take()).isEqualTo(expected);
        }
    }

    @Test
    void aWatchSeesAPutRightAfterIt() throws Exception {
        Quorate writer = another();
        for (int i = 0; i < 10; i++) {
            Subscription watch = store.namespace(key(i + "/")).watch("", calls::add);
            writer.put(key(i + "/a"), "1");
            assertThat(nextCall()).containsExactly("a=1");
            watch.close();
        }
    }

    @Test
    void aWatchEndsInsteadOfSkipping() throws Exception {
        long first = store.put(key("a"), "1");
        compact(store.put(key("a"), "2"));
        assertThat(end(store.watch(prefix, first, calls::add))).isInstanceOf(CompactedException.class);
        assertThat(calls).isEmpty();
    }

    @Test
    void aBlockedListenerDelaysOnlyItself() throws Exception {
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        BlockingQueue<Long> slow = new LinkedBlockingQueue<>();
        store.watch(prefix, changes -> {
            slow.add(changes.get(0).revision());
            store.put("echo/" + prefix, "");
            gate.join();
        });
        store.watch(prefix, calls::add);
        long first = store.put(key("a"), "1");
        assertThat(slow.take()).isEqualTo(first);
        long second = store.put(key("a"), "2");
        assertThat(nextCall()).containsExactly("a=1");
        assertThat(nextCall()).containsExactly("a=2");
        assertThat(slow).isEmpty();
        gate.complete(true);
        assertThat(slow.take()).isEqualTo(second);
    }

    @Test
    void aListenerThatClosesItsSubscriptionIsNotCalledAgain() throws Exception {
        long first = store.put(key("a"), "1");
        store.put(key("a"), "2");
        CompletableFuture<Subscription> own = new CompletableFuture<>();
        Semaphore returned = new Semaphore(0);
        Executor executor = task -> new Thread(
                        () -> {
                            task.run();
                            if (!calls.isEmpty()) {
                                returned.release();
                            }
                        },
                        "listener")
                .start();
        own.complete(another(builder -> builder.executor(executor)).watch(prefix, first, changes -> {
            calls.add(changes);
            own.join().close();
        }));
        assertThat(end(own.join())).isNull();
        returned.acquire(2); // the tasks of the listener and of the end
        assertThat(calls).hasSize(1);
    }

    @Test
    void aListenerThatThrowsEndsItsSubscription() throws Exception {
        RuntimeException thrown = new IllegalStateException("of the listener");
        Subscription watch = store.watch(prefix, changes -> {
            throw thrown;
        });
        store.put(key("a"), "1");
        assertThat(end(watch)).isSameAs(thrown);
    }

    @Test
    void aViewThatHasFailedLogsThatAndServesNoState() throws Exception {
        try (LibraryLog log = new LibraryLog(prefix)) {
            store.view(prefix).close();
            View view = store.namespace(prefix)
                    .view("", changes -> assertThat(changes).isEmpty());
            long revision = store.put(key("limit"), "ten");
            Throwable thrown = end(view);
            assertThatThrownBy(view::snapshot)
                    .isInstanceOf(QuorateException.class)
                    .hasCause(thrown);
            assertThatThrownBy(view::revision).isInstanceOf(QuorateException.class);
            assertThatThrownBy(() -> view.await(revision)).isInstanceOf(QuorateException.class);
            assertThat(log.records).singleElement().satisfies(record -> {
                assertThat(record.getMessage()).startsWith("the view of \"" + prefix + "\" has ended");
                assertThat(record.getThrown()).isSameAs(thrown);
            });
        }
    }

    @Test
    void theFirstCallRunsOnTheOpeningThreadEvenWithoutKeys() throws Exception {
        List<Thread> callers = new CopyOnWriteArrayList<>();
        Runnable open = () -> {
            Runnable note = () -> {
                synchronized (callers) {
                    callers.add(Thread.currentThread());
                }
            };
            synchronized (callers) {
                callers.clear();
                store.view(prefix, changes -> note.run()).close();
                store.follow(prefix, update -> note.run()).close();
                store.followLeader(prefix, leader -> note.run()).close();
                assertThat(callers).hasSize(3).containsOnly(Thread.currentThread());
            }
        };
        open.run();
        CompletableFuture<Void> inListener = new CompletableFuture<>();
        store.watch(
                prefix,
                changes -> CompletableFuture.runAsync(open, Runnable::run).whenComplete((done, failure) -> {
                    var _ = failure == null ? inListener.complete(null) : inListener.completeExceptionally(failure);
                }));
        store.put(key("a"), "1");
        inListener.get();
    }

    @Test
    void oneBadValueHidesNoOtherFromAView() throws Exception {
        store.put(key("a"), "1");
        store.put(key("b"), "two");
        store.put(key("c"), "3");
        BlockingQueue<Integer> viewed = new LinkedBlockingQueue<>();
        BlockingQueue<Integer> followed = new LinkedBlockingQueue<>();
        try (LibraryLog log = new LibraryLog(prefix)) {
            store.view(prefix, changes -> changes.forEach(change -> viewed.add(Integer.valueOf(change.text()))));
            assertThat(viewed).containsExactly(1, 1, 3);
            assertThat(log.next().getMessage()).contains('"' + key("b") + '"', "two");
            store.follow(
                    prefix, update -> update.changes().forEach(change -> followed.add(Integer.valueOf(change.text()))));
            assertThat(followed).containsExactly(1);
            assertThat(log.next().getThrown()).isInstanceOf(NumberFormatException.class);
        }
        for (BlockingQueue<Integer> values : List.of(viewed, followed)) {
            values.clear();
        }
        store.put(key("b"), "2");
        assertThat(List.of(viewed.take(), followed.take())).containsOnly(2);
    }

    @Test
    void anErrorOfTheFirstCallFailsTheOpening() {
        store.put(key("a"), "1");
        assertThatThrownBy(
                        () -> store.view(prefix, changes -> assertThat(changes).isEmpty()))
                .isInstanceOf(QuorateException.class)
                .hasCauseInstanceOf(AssertionError.class);
    }

    @Test
    void aViewRejectsAKeyWithoutItsPrefix() {
        store.put(key("a"), "1");
        try (View view = store.view(prefix)) {
            assertThat(view.snapshot().get(key("missing"))).isEmpty();
            assertThatThrownBy(() -> view.snapshot().get("a")).hasMessageEndingWith("pass the key with its prefix");
        }
    }

    @Test
    void aFollowerGetsTheSnapshotAndThePreviousValues() throws Exception {
        store.put(key("a"), "1");
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        CompletableFuture<Boolean> gate = new CompletableFuture<>();
        Instant before = Instant.ofEpochSecond(1_600_000_000);
        View view = store.follow(prefix, update -> {
            if (!seen.isEmpty()) {
                gate.join(); // so that later changes of one key may share a call
            }
            Change last = update.changes().getLast();
            assertThat(update.snapshot().get(last.key()).isEmpty()).isEqualTo(last.deleted());
            update.changes()
                    .forEach(change ->
                            seen.add(update.previous(change).map(Entry::text).orElse("none") + " to " + change.text()));
        });
        store.put(key("a"), "2");
        store.put(key("a"), "3");
        store.delete(key("a"));
        store.put(key("a"), "4");
        gate.complete(true);
        for (String expected : List.of("none to 1", "1 to 2", "2 to 3", "3 to ", "none to 4")) {
            assertThat(seen.take()).isEqualTo(expected);
        }
        assertThat(view.lastContact()).isAfter(before);
    }

    @Test
    void aListenerMayStartAViewOnAnExecutorOfOneThread() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor(task -> new Thread(task, "only"));
        try (Quorate client = another(builder -> builder.executor(executor))) {
            CompletableFuture<String> seen = new CompletableFuture<>();
            client.watch(prefix, changes -> {
                client.watch(prefix, ignored -> {}).close();
                client.view(
                        prefix, first -> seen.complete(Thread.currentThread().getName() + first.size()));
            });
            store.put(key("a"), "1");
            assertThat(seen.get()).isEqualTo("only1");
        } finally {
            executor.shutdown();
        }
    }

    @Test
    void aListenerGetsAThreadOfTheClientIfTheExecutorGivesItNone() throws Exception {
        ExecutorService discarding = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), new ThreadPoolExecutor.CallerRunsPolicy());
        discarding.shutdown();
        for (Executor executor : List.<Executor>of(Runnable::run, discarding)) {
            CompletableFuture<String> thread = new CompletableFuture<>();
            another(builder -> builder.executor(executor))
                    .watch(
                            prefix,
                            changes -> thread.complete(Thread.currentThread().getName()));
            store.put(key("a"), "1");
            assertThat(thread.get()).isEqualTo("quorate-callback");
        }
    }

    @Test
    void aViewListsManyPagesAndFollowsChanges() throws Exception {
        store.txn()
                .then(IntStream.range(0, 100)
                        .mapToObj(i -> Txn.put(key("k" + i), "1"))
                        .toArray(RequestOp[]::new))
                .commit();
        View view = store.view(prefix, calls::add);
        View.Snapshot first = view.snapshot();
        assertThat(first.entries()).isEqualTo(store.list(prefix).toList());
        assertThat(nextCall()).hasSize(100);

        View.Snapshot second = view.await(store.txn()
                .then(Txn.delete(key("k1")), Txn.put(key("k2"), "2"))
                .commit()
                .revision());
        assertThat(second.entries()).isEqualTo(store.list(prefix).toList()).hasSize(99);
        assertThat(nextCall()).containsExactly("k1 deleted", "k2=2");
        assertThat(first.get(key("k2")).map(Entry::text)).contains("1");
    }

    @Test
    void aViewReachesARevisionThatChangedOnlyOtherKeys() throws Exception {
        View view = store.namespace(prefix).view("in/", calls::add);
        for (int i = 0; i < 3; i++) {
            long revision = store.put(key("out"), "");
            assertThat(view.await(revision).revision()).isGreaterThanOrEqualTo(revision);
        }
        assertThat(calls).containsExactly(List.of());
    }

    @Test
    void aViewDeliversTheDifferenceAfterACompaction() throws Exception {
        store.txn()
                .then(Txn.put(key("a"), "1"), Txn.put(key("b"), "1"), Txn.put(key("c"), "1"))
                .commit();
        AtomicLong last = new AtomicLong();
        View view = store.view(prefix, changes -> {
            calls.add(changes);
            if (last.get() == 0) { // the view watches only after the first call
                store.delete(key("a"));
                store.put(key("c"), "2");
                last.set(store.put(key("c"), "3"));
                compact(last.get());
                store.get(key("a")); // the member of the view has applied the compaction
            }
        });
        assertThat(nextCall()).hasSize(3);
        assertThat(nextCall()).containsExactly("a deleted", "c=3");
        assertThat(view.await(last.get()).entries())
                .isEqualTo(store.list(prefix).toList());
    }

    @Test
    void theListenerOfAViewCannotWaitForIt() throws Exception {
        CompletableFuture<View> own = new CompletableFuture<>();
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        own.complete(store.view(prefix, changes -> {
            if (!changes.isEmpty()) {
                thrown.complete(catchThrowable(() -> own.join().await(Long.MAX_VALUE)));
            }
        }));
        store.put(key("a"), "1");
        assertThat(thrown.get()).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void closingTheClientEndsSubscriptionsAndWaiters() throws Exception {
        store.put(key("a"), "1");
        Quorate client = another();
        Subscription watch = client.watch(prefix, calls::add);
        View view = client.view(prefix);
        client.close();
        assertThat(end(watch)).isNull();
        assertThat(end(view)).isNull();
        assertThat(view.snapshot().entries()).hasSize(1);
        assertThatThrownBy(() -> view.await(Long.MAX_VALUE))
                .hasMessage("the view is closed")
                .isInstanceOfSatisfying(
                        QuorateException.class, e -> assertThat(e.code()).isEqualTo(StatusCode.CANCELED));
        assertThatThrownBy(() -> client.view(prefix)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> store.watch(prefix, -1, calls::add)).isInstanceOf(IllegalArgumentException.class);
    }
}
