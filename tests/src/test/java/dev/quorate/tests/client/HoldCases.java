/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.LeaderTask;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LeaseGrantRequest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Locks, leadership and registration. */
abstract class HoldCases extends QuorateCases {
    private static final Duration LONG_TTL = Duration.ofMinutes(10); // no case may pass because a lease expires

    private final String name = key("m");
    private final Quorate client = another(builder -> builder.ttl(LONG_TTL));
    private final BlockingQueue<Hold> terms = new LinkedBlockingQueue<>();

    HoldCases(QuorateContract target) {
        super(target);
    }

    private static <T> FutureTask<T> inBackground(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task).start();
        return task;
    }

    private List<Entry> queue() {
        return store.list(name + "/").toList();
    }

    private void awaitQueue(int length) {
        await("a queue of " + length, () -> queue().size() == length);
    }

    private void awaitValue(String value) {
        await(value, () -> store.get(name).map(Entry::text).equals(Optional.of(value)));
    }

    private void revokeLeaseOf(Bytes key) {
        get(store.services().leases().revoke(leaseOf(key)));
    }

    private static Bytes keyOf(Hold hold) {
        return hold.guard().range().key();
    }

    private boolean guardHolds(Hold hold) {
        return store.txn().when(hold.guard()).commit().succeeded();
    }

    private void leadUntilInterrupted(Hold hold) throws InterruptedException {
        terms.add(hold);
        new CountDownLatch(1).await();
    }

    @Test
    void passesALockOnWithAGreaterToken() throws Exception {
        Hold first = client.lock(name);
        Future<Hold> waiter = inBackground(() -> client.lock(name));
        awaitQueue(2);
        assertThat(first.isHeld()).isTrue();
        assertThat(guardHolds(first)).isTrue();
        assertThat(waiter).isNotDone();

        first.close();
        first.close();
        try (Hold second = waiter.get()) {
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(first.isHeld()).isFalse();
            assertThat(guardHolds(first)).isFalse();
            assertThat(first.lost().toCompletableFuture()).isNotDone();
        }
        assertThat(queue()).isEmpty();
    }

    @Test
    void theThreadsOfAClientShareOnePlaceInTheQueue() throws Exception {
        Hold first = store.lock(name);
        List<Thread> threads = new CopyOnWriteArrayList<>();
        List<FutureTask<Integer>> waiters = Stream.generate(() -> inBackground(() -> {
                    threads.add(Thread.currentThread());
                    try (Hold hold = client.namespace(prefix).lock("m")) {
                        return hold.isHeld() ? queue().size() : 0;
                    }
                }))
                .limit(10)
                .toList();
        awaitQueue(2);
        // Spring's shutdown hook interrupts a startup only in this state.
        await(
                "all threads waiting without a timeout",
                () -> threads.size() == 10
                        && threads.stream().allMatch(each -> each.getState() == Thread.State.WAITING));
        first.close();
        for (FutureTask<Integer> waiter : waiters) {
            assertThat(waiter.get()).isBetween(1, 2);
        }
        assertThat(queue()).isEmpty();
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // the lock expires
    void namesTheHolderAndEndsAHoldThatLastsTooLong() throws Exception {
        NamedLocks locks = new NamedLocks(client, prefix, Duration.ofMillis(1));
        assertThat(locks.holder("m")).isEmpty();
        Hold stuck = client.lock(name);
        assertThat(locks.holder("m")).isEqualTo(store.holder(name));
        assertThat(store.holder(name).orElseThrow().text())
                .matches(ProcessHandle.current().pid() + "@.+");
        stuck.expireAfter(Duration.ofMillis(1));
        Lock next = locks.get("m");
        next.lock();
        assertThat(guardHolds(stuck)).isFalse();
        assertThatThrownBy(stuck::close).isInstanceOf(HoldLostException.class);
        store.lock(name).close();
        assertThatThrownBy(next::unlock).isInstanceOf(HoldLostException.class);
        assertThatThrownBy(() -> client.lock(name).expireAfter(Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class);
        awaitQueue(0);
    }

    @Test
    void triesALockWithoutWaitingAndLeavesNoKey() throws Exception {
        try (Hold hold = client.tryLock(name, Duration.ZERO).orElseThrow()) {
            assertThat(client.tryLock(name, Duration.ZERO)).isEmpty();
            assertThat(client.tryLock(name, Duration.ofMillis(50))).isEmpty();
            awaitQueue(1);
            assertThat(hold.isHeld()).isTrue();
        }
        client.tryLock(name, Duration.ofSeconds(Long.MIN_VALUE)).orElseThrow().close();
        client.tryLock(name, Duration.ofSeconds(Long.MAX_VALUE)).orElseThrow().close();
    }

    @Test
    void aCallerThatWillNotWaitTakesNoPlaceInTheQueue() throws Exception {
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        Hold hold = client.lock(name);
        // A watch "from now" on a member that lags would begin before the key of the hold.
        store.watch(prefix, queue().get(0).revision() + 1, changes::addAll);
        assertThat(client.tryLock(name, Duration.ZERO)).isEmpty();
        assertThat(client.tryLock(name, Duration.ofNanos(1))).isEmpty();
        hold.close();
        Change first = changes.take();
        assertThat(first.keyBytes()).isEqualTo(keyOf(hold));
        assertThat(first.deleted()).isTrue();
    }

    @Test
    void anInterruptLeavesNoKey() throws Exception {
        Hold hold = client.lock(name);
        FutureTask<Hold> waiter = new FutureTask<>(() -> client.lock(name));
        Thread thread = new Thread(waiter);
        thread.start();
        awaitQueue(2);
        thread.interrupt();
        assertThatThrownBy(waiter::get).hasCauseInstanceOf(InterruptedException.class);
        awaitQueue(1);

        Thread.currentThread().interrupt();
        hold.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(queue()).isEmpty();
    }

    @Test
    void aReleaseDeletesAttachedKeysAndItsKeyNeverReturns() throws Exception {
        Set<Bytes> keys = new HashSet<>();
        for (int i = 0; i < 5; i++) {
            try (Hold hold = client.lock(name)) {
                keys.add(keyOf(hold));
                client.txn()
                        .then(Txn.put(name, "attached").withLease(leaseOf(keyOf(hold))))
                        .commit();
            }
            assertThat(store.get(name)).isEmpty();
        }
        assertThat(keys).hasSize(5);
    }

    @Test
    void reportsALossOnTheExecutor() throws Exception {
        BlockingQueue<Runnable> callbacks = new LinkedBlockingQueue<>();
        Hold hold = another(builder -> builder.ttl(LONG_TTL).executor(callbacks::add))
                .lock(name);
        CompletableFuture<Thread> told =
                hold.lost().thenApply(lost -> Thread.currentThread()).toCompletableFuture();
        store.delete(keyOf(hold));
        while (!told.isDone()) {
            callbacks.take().run();
        }
        assertThat(told).isCompletedWithValue(Thread.currentThread());
        assertThat(hold.isHeld()).isFalse();
        assertThat(guardHolds(hold)).isFalse();
        assertThatThrownBy(hold::close).isInstanceOf(HoldLostException.class);
        hold.close();
    }

    @Test
    void aWaiterThatLosesItsLeaseEntersTheQueueAgain() throws Exception {
        Hold first = client.lock(name);
        Future<Hold> waiter = inBackground(() -> client.lock(name));
        awaitQueue(2);
        Entry place =
                queue().stream().max(Comparator.comparingLong(Entry::revision)).orElseThrow();
        revokeLeaseOf(Bytes.utf8(place.key()));
        first.close();
        try (Hold second = waiter.get()) {
            assertThat(second.token()).isGreaterThan(place.revision());
            assertThat(guardHolds(second)).isTrue();
        }
    }

    @Test
    void closingEndsHoldersWaitersCandidatesAndRegistrations() throws Exception {
        Hold hold = client.lock(name);
        Future<Hold> waiter = inBackground(() -> client.lock(name));
        Subscription candidate = client.lead(name, "a", terms::add);
        Subscription registration = client.register(name, "a");
        awaitQueue(3);

        client.close();
        assertThat(store.list(prefix)).isEmpty();
        assertThatThrownBy(waiter::get).hasCauseInstanceOf(IllegalStateException.class);
        get(hold.lost().toCompletableFuture());
        get(candidate.ended().toCompletableFuture());
        get(registration.ended().toCompletableFuture());
        assertThat(terms).isEmpty();
        assertThatThrownBy(hold::close).isInstanceOf(HoldLostException.class);
        assertThatThrownBy(() -> client.lock(name)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> client.register(name, "")).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> client.lead(name, "", terms::add)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aNamespaceHasItsOwnHolds() throws Exception {
        Quorate inner = client.namespace(prefix);
        try (Hold other = client.lock(key("other"))) {
            Hold hold = inner.lock("m");
            assertThat(inner.txn().when(hold.guard()).commit().succeeded()).isTrue();
            assertThat(client.tryLock(name, Duration.ZERO)).isEmpty();
            inner.close();
            assertThat(hold.isHeld()).isFalse();
            assertThat(other.isHeld()).isTrue();
            awaitQueue(0);
        }
    }

    @Test
    void interruptsALeaderAtALossAndCampaignsAgain() throws Exception {
        Subscription candidate = client.lead(name, "a", this::leadUntilInterrupted);
        Hold first = terms.take();
        assertThat(queue()).extracting(Entry::text).containsExactly("a");
        revokeLeaseOf(keyOf(first));
        assertThat(terms.take().token()).isGreaterThan(first.token());
        assertThat(first.isHeld()).isFalse();
        candidate.close();
        assertThat(queue()).isEmpty();
    }

    @Test
    void readsAndFollowsTheLeader() throws Exception {
        Quorate inner = store.namespace(prefix);
        BlockingQueue<Optional<Entry>> leaders = new LinkedBlockingQueue<>();
        Subscription following = inner.followLeader("m", leaders::add);
        assertThat(leaders.take()).isEmpty();
        assertThat(inner.leader("m")).isEmpty();

        Subscription first = client.lead(name, "a", this::leadUntilInterrupted);
        assertThat(leaders.take()).isEqualTo(inner.leader("m")).map(Entry::text).hasValue("a");
        Subscription second = client.lead(name, "b", this::leadUntilInterrupted);
        awaitQueue(2);
        assertThat(store.leader(name).map(Entry::keyBytes)).hasValue(keyOf(terms.take()));
        first.close();
        assertThat(leaders.take().map(Entry::text)).hasValue("b");

        BlockingQueue<Optional<Entry>> later = new LinkedBlockingQueue<>();
        store.followLeader(name, later::add);
        assertThat(later.take().map(Entry::text)).hasValue("b");
        second.close();
        assertThat(leaders.take()).isEmpty();
        assertThat(later.take()).isEmpty();
        following.close();
        get(following.ended().toCompletableFuture());
    }

    @Test
    void ordinaryKeysAndLongerNamesNeitherLeadNorBlock() throws Exception {
        client.lock(name + "/a");
        store.put(name + "/1", "ordinary", LONG_TTL);
        store.put(name + "/deadbeefcafe", "ordinary");
        assertThat(store.leader(name)).isEmpty();
        try (Hold hold = client.tryLock(name, Duration.ZERO).orElseThrow()) {
            for (int i = 0; i < 50; i++) {
                store.put(name + "/" + i + "-later", "ordinary");
            }
            assertThat(store.holder(name).map(Entry::keyBytes)).hasValue(keyOf(hold));
            assertThat(store.tryLock(name, Duration.ZERO)).isEmpty();
            assertThat(store.tryLock(name, Duration.ofMillis(50))).isEmpty();
        }
        BlockingQueue<Optional<Entry>> leaders = new LinkedBlockingQueue<>();
        store.followLeader(name, leaders::add);
        client.lead(name, "a", this::leadUntilInterrupted);
        assertThat(leaders.take()).isEmpty();
        assertThat(leaders.take().map(Entry::text)).hasValue("a");
    }

    @Test
    void anOverwrittenKeyIsLostButExcludesOthersUntilItsHoldIsClosed() throws Exception {
        Hold hold = client.lock(name);
        try (LibraryLog log = new LibraryLog(name + "\" has lost its key")) {
            store.put(keyOf(hold), Bytes.utf8("overwritten"));
            assertThat(guardHolds(hold)).isFalse();
            get(hold.lost().toCompletableFuture());
            assertThat(log.next().getMessage()).contains("overwritten");
        }
        assertThat(store.tryLock(name, Duration.ZERO)).isEmpty();
        Future<Hold> waiter = inBackground(() -> store.namespace(prefix).lock("m"));
        awaitQueue(2);
        assertThat(waiter).isNotDone();
        assertThatThrownBy(hold::close).isInstanceOf(HoldLostException.class);
        waiter.get().close();
        awaitQueue(0);
    }

    @Test
    @Tag("slow")
    void anOverwrittenKeyCountsOnlyWhileTheLeaseInItsNameExists() throws Exception {
        List.of("queued", "done").forEach(value -> store.put(name + "/1736486400000", value));
        long lease = get(store.services().leases().grant(new LeaseGrantRequest(LONG_TTL.toSeconds(), 0)))
                .id();
        assertThat(store.holder(name)).isEmpty();
        store.tryLock(name, Duration.ZERO).orElseThrow().close();

        List.of("crashed", "overwritten").forEach(value -> store.put(name + "/" + Long.toHexString(lease), value));
        BlockingQueue<Optional<Entry>> leaders = new LinkedBlockingQueue<>();
        store.followLeader(name, leaders::add);
        assertThat(leaders.remove().map(Entry::text)).hasValue("overwritten");
        assertThat(store.tryLock(name, Duration.ZERO)).isEmpty();

        get(store.services().leases().revoke(lease));
        assertThat(leaders.take()).isEmpty();
        store.tryLock(name, Duration.ZERO).orElseThrow().close();
    }

    @Test
    void saysOnceThatATaskThatReturnsGivesUpTheLeadership() throws Exception {
        CountDownLatch runs = new CountDownLatch(3);
        try (LibraryLog log = new LibraryLog(name + "\" gives up the leadership");
                Subscription _ = client.lead(name, "a", hold -> runs.countDown())) {
            runs.await();
            assertThat(log.records).hasSize(1);
            assertThat(log.next().getMessage()).contains("must run until it is interrupted");
        }
    }

    @Test
    void tellsWorkThatATaskLeavesRunningOfTheEndOfItsTerm() throws Exception {
        CompletableFuture<Hold> term = new CompletableFuture<>();
        try (Subscription _ = client.lead(name, "a", hold -> {
            term.complete(hold);
            new CountDownLatch(1).await();
        })) {
            assertThat(get(term).lost().toCompletableFuture()).isNotDone();
        }
        get(get(term).lost().toCompletableFuture());
    }

    @Test
    void aCandidateThatWaitsDeletesItsOverwrittenKey() throws Exception {
        Hold hold = client.lock(name);
        Subscription candidate = client.lead(name, "a", terms::add);
        awaitQueue(2);
        queue().stream().filter(key -> key.text().equals("a")).forEach(key -> store.put(key.key(), "b"));
        candidate.close();
        assertThat(queue()).extracting(Entry::keyBytes).containsExactly(keyOf(hold));
    }

    @Test
    void noCloseHandsOverALeadershipWhoseTaskStillRuns() throws Exception {
        Quorate hasty = another(builder -> builder.ttl(LONG_TTL).timeLimit(Duration.ofMillis(200)));
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        LeaderTask deaf = hold -> {
            terms.add(hold);
            done.join();
        };
        try {
            Subscription first = hasty.lead(name, "a", deaf);
            Hold term = terms.take();
            Quorate part = hasty.namespace(prefix);
            part.lead("other", "a", deaf);
            Hold abandoned = terms.take();
            store.put(keyOf(abandoned), Bytes.utf8("overwritten"));
            first.close();
            part.close();
            assertThat(guardHolds(term)).isTrue();
            assertThat(term.isHeld()).isFalse();
            assertThat(abandoned.isHeld()).isFalse();
            Bytes kept = store.leader(key("other")).orElseThrow().keyBytes();
            await("the lease of the kept key", () -> leaseOf(kept) != 0);
        } finally {
            done.complete(true);
        }
        awaitQueue(0);
    }

    @Test
    void closingKeepsTheLeadershipUntilTheTaskHasReturned() throws Exception {
        AtomicBoolean heldAtTheEnd = new AtomicBoolean();
        Subscription first = client.lead(name, "a", hold -> {
            try {
                leadUntilInterrupted(hold);
            } finally {
                heldAtTheEnd.set(guardHolds(hold));
            }
        });
        Hold earlier = terms.take();
        client.lead(name, "b", this::leadUntilInterrupted);
        awaitQueue(2);
        first.close();
        assertThat(heldAtTheEnd).isTrue();
        assertThat(terms.take().token()).isGreaterThan(earlier.token());
        assertThat(queue()).extracting(Entry::text).containsExactly("b");
    }

    @Test
    void aTaskThatThrowsOrReturnsGivesUpAndMayCloseItsSubscription() throws Exception {
        CompletableFuture<Subscription> candidate = new CompletableFuture<>();
        candidate.complete(client.lead(name, "a", hold -> {
            terms.add(hold);
            if (terms.size() == 1) {
                throw new IllegalStateException("thrown by the test");
            } else if (terms.size() == 3) {
                candidate.get().close();
            }
        }));
        get(candidate.get().ended().toCompletableFuture());
        awaitQueue(0);
        assertThat(terms).hasSize(3).noneMatch(Hold::isHeld);
    }

    @Test
    void aCloseInterruptsAllTasksAtOnceAndLeavesThemTheirLocks() throws Exception {
        Quorate patient = another(builder -> builder.ttl(LONG_TTL).timeLimit(LONG_TTL));
        CountDownLatch working = new CountDownLatch(2);
        CountDownLatch interrupted = new CountDownLatch(2);
        BlockingQueue<Boolean> held = new LinkedBlockingQueue<>();
        for (String each : List.of("a", "b")) {
            patient.lead(name + "/election-" + each, "", term -> {
                try (Hold inner = patient.lock(name + "/lock-" + each)) {
                    working.countDown();
                    try {
                        leadUntilInterrupted(term);
                    } finally {
                        held.add(inner.isHeld());
                        interrupted.countDown();
                        interrupted.await();
                    }
                }
            });
        }
        working.await();
        Future<Boolean> closed = inBackground(() -> {
            patient.close();
            return true;
        });
        assertThat(held.take()).isTrue();
        assertThat(held.take()).isTrue();
        closed.get();
        assertThat(queue()).isEmpty();
    }

    @Test
    void aRegistrationReturnsUntilItIsClosed() {
        store.put(name, "stale");
        Subscription registration = client.register(name, "a");
        assertThat(store.get(name).orElseThrow().text()).isEqualTo("a");
        store.delete(name);
        awaitValue("a");
        revokeLeaseOf(Bytes.utf8(name));
        awaitValue("a");
        registration.close();
        assertThat(store.get(name)).isEmpty();
    }

    @Test
    void anUpdateChangesTheValueOfAnOwnRegistration() {
        Subscription registration = client.namespace(prefix).register("m", "starting");
        client.update(name, now -> "ready");
        assertThat(leaseOf(Bytes.utf8(name))).isNotZero();
        store.delete(name);
        awaitValue("ready");
        client.update(name, now -> "stopping");
        registration.close();
        assertThat(store.get(name)).isEmpty();
    }

    @Test
    void aRegistrationKeepsItsLatestValue() {
        Registration registration = client.namespace(prefix).registration("m", "starting");
        long lease = leaseOf(Bytes.utf8(name));
        assertThat(registration.set("ready")).isTrue();
        assertThat(store.get(name).map(Entry::text)).hasValue("ready");
        assertThat(leaseOf(Bytes.utf8(name))).isEqualTo(lease);

        assertThatThrownBy(() -> registration.set("x".repeat(1_700_000))).isExactlyInstanceOf(QuorateException.class);
        revokeLeaseOf(Bytes.utf8(name));
        awaitValue("ready");
        store.delete(name);
        registration.set("between");
        awaitValue("between");

        store.put(name, "other");
        assertThat(registration.set("standing by")).isFalse();
        assertThat(store.get(name).map(Entry::text)).hasValue("other");
        store.delete(name);
        awaitValue("standing by");

        registration.close();
        assertThatThrownBy(() -> registration.set("late")).isInstanceOf(IllegalStateException.class);
        assertThat(store.get(name)).isEmpty();
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // closing the client releases all locks
    void namedLocksAreReentrantAndIndependent() throws Exception {
        NamedLocks locks = new NamedLocks(client, prefix);
        Lock outer = locks.get("a/c");
        outer.lock();
        assertThat(locks.get("a/c").tryLock()).isTrue();
        assertThat(locks.get("a%2Fc").tryLock()).isTrue();
        assertThat(locks.get("a/c/e").tryLock()).isTrue();
        outer.unlock();
        assertThat(inBackground(outer::tryLock).get()).isFalse();
        assertThat(new NamedLocks(store, prefix).get("a/c").tryLock()).isFalse();
        outer.unlock();
        assertThatThrownBy(outer::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertThat(inBackground(outer::tryLock).get()).isTrue();
    }

    @Test
    void aNameIsOneLockThroughEachApi() throws Exception {
        Lock lock = new NamedLocks(client, prefix).get("50%/a");
        Hold earlier = store.lock(key("50%/a"));
        assertThat(lock.tryLock()).isFalse();
        earlier.close();
        assertThat(lock.tryLock()).isTrue();
        assertThat(store.tryLock(key("50%/a"), Duration.ZERO)).isEmpty();
        lock.unlock();
        assertThat(store.list(prefix)).isEmpty();
    }

    @Test
    void anUpdateKeepsTheLeaseOfAnotherClient() {
        Subscription registration = client.register(name, "a");
        store.update(name, now -> "b");
        registration.close();
        assertThat(store.get(name)).isEmpty();
    }

    @Test
    void aPutChangesTheValueOfAnOwnRegistration() {
        Subscription registration = client.register(name, "a");
        client.namespace(prefix).put("m", "b");
        revokeLeaseOf(Bytes.utf8(name));
        awaitValue("b");
        revokeLeaseOf(Bytes.utf8(name));
        client.put(name, "c");
        assertThat(leaseOf(Bytes.utf8(name))).isNotZero();
        registration.close();
        client.put(name, "d");
        assertThat(leaseOf(Bytes.utf8(name))).isZero();
    }

    @Test
    void anOverwrittenRegistrationStandsBy() {
        client.register(name, "a");
        Subscription later = client.register(name, "b");
        assertThat(store.get(name).orElseThrow().text()).isEqualTo("b");
        later.close();
        awaitValue("a");
    }

    @Test
    void reportsRefusalsAndBadArguments() {
        Bytes large = Bytes.utf8("x".repeat(1_700_000));
        assertThatThrownBy(() -> client.register(Bytes.utf8(name), large)).isExactlyInstanceOf(QuorateException.class);
        Subscription refused = client.lead(Bytes.utf8(name), large, terms::add);
        assertThatThrownBy(refused.ended().toCompletableFuture()::get).hasCauseInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> client.lock("")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> client.register("", "")).isInstanceOf(IllegalArgumentException.class);
    }
}
