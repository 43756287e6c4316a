/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The callers of one client that wait for locks. Thread-safe. Methods return at once.
 *
 * <p>All local waiters for a lock share one {@link Claim}, so the store's queue has at most one waiting key per client,
 * and clients take turns. Those for the permits of one limit share up to that many claims, so they get free permits
 * together. A claim goes to whichever waiter is first when it is acquired. If it belonged to one waiter, an overloaded
 * lock would never be granted, because the first waiter is always about to time out.
 *
 * <p>A claim that leaves its queue, whether acquired or ended, passes to the {@link Claims} of a waiter. Closing those
 * therefore covers every lease.
 */
@API(status = API.Status.INTERNAL)
public final class LockQueues {
    private final Map<Target, Queue> queues = new HashMap<>(); // guarded by this, like the state of each queue

    public LockQueues() {}

    /**
     * A lock as its callers name it.
     *
     * @param namespace prefix that the callers' services add to the name
     * @param holderName value of the keys
     * @param caller null to share a claim with the other callers; otherwise any object that no other call has
     */
    public record Target(
            Bytes namespace,
            Bytes name,
            Bytes holderName,
            Role role,
            @Nullable Object caller) {}

    /** One call that wants a lock. Callbacks of its futures must not block. */
    public final class Waiter {
        private final Target target;
        private final Services services;
        private final Claims owner;
        private final BooleanSupplier waits;
        private final CompletableFuture<Void> answered = new CompletableFuture<>();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private @Nullable Claim acquired; // guarded by the queues, like the fields below
        private @Nullable Queue joined;
        private long number; // in the order of arrival
        private long waitedBeforeNanos;

        Waiter(Target target, Services services, Claims owner, BooleanSupplier waits) {
            this.target = target;
            this.services = services;
            this.owner = owner;
            this.waits = waits;
        }

        /** Completes when the lock is known to be taken, and at the latest with {@link #ended}. */
        public CompletableFuture<Void> answered() {
            return answered.copy();
        }

        /** Completes when this has acquired the lock or left the queue. Fails if the store rejects the claim. */
        public CompletableFuture<Void> ended() {
            return ended.copy();
        }

        /** Returns how long the shared claims have waited for {@link Turns} since this has joined. */
        public long waitedNanos() {
            synchronized (LockQueues.this) {
                return joined == null ? 0 : joined.waitedNanos() - waitedBeforeNanos;
            }
        }

        /** Leaves the queue, and returns the acquired claim, if any. The owner has that claim too. */
        public @Nullable Claim leave() {
            change(target, queue -> queue.leave(this));
            synchronized (LockQueues.this) {
                return acquired;
            }
        }

        void join() {
            change(target, queue -> queue.join(this));
        }

        /** Ends the wait after a {@link FullHeap}, together with the shared claim and its other waiters. */
        void interrupt() {
            change(target, queue -> {
                if (queue.waiters.contains(this)) {
                    queue.fail(FullHeap.failure());
                } else if (joined != null) {
                    queue.effects.add(() -> end(acquired == null ? FullHeap.failure() : null));
                }
            });
        }

        private void end(@Nullable Throwable cause) {
            // A copy that had to wrap the cause itself would never complete if it lacked memory.
            Throwable failure = cause == null ? null : new CompletionException(cause);
            for (CompletableFuture<Void> each : List.of(ended, answered)) {
                var _ = failure == null ? each.complete(null) : each.completeExceptionally(failure);
            }
        }
    }

    /**
     * Changes a queue under the monitor, and then makes the calls and callbacks that follow from the change. Those run
     * in a loop and never nested, because an embedded member may answer at once.
     */
    private void change(Target target, Consumer<Queue> change) {
        List<Runnable> effects;
        Queue queue;
        synchronized (this) {
            queue = queues.computeIfAbsent(target, Queue::new);
            change.accept(queue);
            queue.claimIfWanted();
            if (queue.waiters.isEmpty() && queue.holder == null) {
                queues.remove(target);
            }
            effects = List.copyOf(queue.effects);
            queue.effects.clear();
        }
        effects.forEach(queue.steps::execute);
    }

    /** Returns the number of locks that have a local holder or waiter. */
    synchronized int size() {
        return queues.size();
    }

    private final class Queue {
        private final Target target;
        private final Set<Waiter> waiters = new LinkedHashSet<>();
        private final Set<Waiter> unanswered = new LinkedHashSet<>(); // they do not know yet that the lock is taken
        private final List<Runnable> effects = new ArrayList<>();
        private final Steps steps;
        private int expiries; // of shared claims, since the last answered write
        private long arrivals;
        // No more claims than waiters, each with the number of arrivals when it has sent its write.
        private final SequencedMap<Claim, Long> shared = new LinkedHashMap<>();
        private final Set<Claim> entering = new LinkedHashSet<>(); // the shared claims that are not known to wait
        private @Nullable Claim holder;
        private Turns.@Nullable Place place; // of the latest shared claim
        private long waitedOffsetNanos;

        Queue(Target target) {
            this.target = target;
            steps = new Steps(cause -> change(target, queue -> queue.fail(cause)));
        }

        void join(Waiter waiter) {
            if (waiter.owner.isClosed()) {
                effects.add(() -> waiter.end(null));
                return;
            }
            waiters.add(waiter);
            waiter.joined = this;
            waiter.number = ++arrivals;
            waiter.waitedBeforeNanos = waitedNanos();
            if (shared.size() > entering.size() || (holder != null && holder.isHeld())) {
                effects.add(() -> waiter.answered.complete(null));
            } else {
                unanswered.add(waiter);
            }
        }

        void leave(Waiter waiter) {
            if (waiters.size() == shared.size() && waiters.contains(waiter)) {
                release(shared.lastEntry().getKey(), waiter);
            }
            remove(waiter, null);
            answerIfTaken();
        }

        private void remove(Waiter waiter, @Nullable Throwable failure) {
            if (waiters.remove(waiter)) {
                unanswered.remove(waiter);
                effects.add(() -> waiter.end(failure));
            }
        }

        /** Returns how long all shared claims have waited for turns. */
        private long waitedNanos() {
            return place == null ? 0 : waitedOffsetNanos + place.waitedNanos();
        }

        private Waiter first() {
            return waiters.iterator().next();
        }

        private void releaseShared() {
            List.copyOf(shared.keySet()).forEach(claim -> release(claim, first()));
        }

        private void release(Claim claim, Waiter owning) {
            owning.owner.adopt(claim);
            effects.add(claim::release);
            forget(claim);
        }

        private void forget(Claim claim) {
            shared.remove(claim);
            entering.remove(claim);
        }

        private boolean anyWaits() {
            return waiters.stream().anyMatch(waiter -> waiter.waits.getAsBoolean());
        }

        void claimIfWanted() {
            while (shared.size() < Math.min(target.role.limit(), waiters.size())
                    && (entering.size() < unanswered.size() || anyWaits())) {
                Claims owner = first().owner;
                Claim claim = owner.create(first().services);
                waitedOffsetNanos = waitedNanos() - owner.place().waitedNanos();
                place = owner.place();
                shared.put(claim, 0L);
                entering.add(claim);
                int failures = expiries;
                effects.add(() -> start(claim, owner, failures));
            }
        }

        /** A spare lease may have gone, so the first retry takes a new lease at once. Further retries back off. */
        private void start(Claim claim, Claims owner, int failures) {
            var _ = claim.acquired().whenComplete((key, failure) -> submit(queue -> queue.onOutcome(claim, failure)));
            var _ = claim.entered().thenRun(() -> submit(queue -> queue.onEntered(claim)));
            Runnable enqueue = () -> claim.enqueue(
                    target.name,
                    target.role,
                    target.holderName,
                    owner.ttlSeconds(),
                    () -> beforeWrite(claim),
                    failures == 0);
            if (failures < 2) {
                enqueue.run();
            } else {
                claim.startAfter(failures - 2, enqueue);
            }
        }

        /** Makes a change for a callback, whose future would hide a failure from the waiters. */
        private void submit(Consumer<Queue> change) {
            steps.execute(() -> change(target, change));
        }

        private void fail(Throwable cause) {
            if (!FullHeap.note(cause)) { // or else the waiters are interrupted once the heap has room
                releaseShared();
                List.copyOf(waiters).forEach(waiter -> remove(waiter, cause));
            }
        }

        /** Returns whether the claim takes a place behind other keys. */
        private boolean beforeWrite(Claim claim) {
            synchronized (LockQueues.this) {
                shared.replace(claim, arrivals);
                return anyWaits();
            }
        }

        private void onEntered(Claim claim) {
            Long asked = shared.get(claim);
            if (asked == null) {
                return;
            }
            expiries = 0;
            entering.remove(claim);
            if (claim.isQueued()) {
                answer(arrivals);
            } else {
                answer(asked); // for a later caller, the lock may have been free
                release(claim, first());
            }
        }

        private void answerIfTaken() {
            if (shared.size() > entering.size()) {
                answer(arrivals);
            }
        }

        /** Answers the waiters up to a number, except the first ones, for which claims may still be granted at once. */
        private void answer(long number) {
            Set<Waiter> hopeful = waiters.stream().limit(entering.size()).collect(Collectors.toSet());
            List<Waiter> informed = unanswered.stream()
                    .filter(waiter -> waiter.number <= number && !hopeful.contains(waiter))
                    .toList();
            informed.forEach(unanswered::remove);
            effects.add(() -> informed.forEach(waiter -> waiter.answered.complete(null)));
        }

        private void onOutcome(Claim claim, @Nullable Throwable failure) {
            if (!shared.containsKey(claim)) {
                return;
            }
            if (failure != null && Claim.isExpiry(failure)) {
                expiries++;
                release(claim, first());
                return;
            } else if (failure != null) {
                fail(EtcdException.causeOf(failure));
                return;
            }
            expiries = 0;
            Waiter winner = first();
            winner.owner.adopt(claim);
            forget(claim);
            winner.acquired = claim;
            remove(winner, null);
            if (target.role.limit() > 1) { // the next claim may be granted too
                answerIfTaken();
                return;
            }
            holder = claim;
            answer(arrivals);
            effects.add(() -> {
                var _ = claim.revoked()
                        .whenComplete((done, ignored) -> change(target, queue -> {
                            queue.holder = queue.holder == claim ? null : queue.holder;
                        }));
            });
        }
    }
}
