/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.ModelHistory.DATA;
import static dev.quorate.tests.client.ModelHistory.GUARDED;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.client.ModelRun.Check;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A program of {@link RecipesModelIT} that writes, locks, leads and registers until it is closed. */
final class ModelApplication {
    static final String SERVICES = DATA + "services/";

    /** Such a key is written only if it is absent, and always with a TTL. */
    static final String SLOTS = DATA + "slots/";

    private static final Duration SLOT_TTL = Duration.ofSeconds(2);
    private static final int LOCKING_THREADS = 4;
    private static final Duration PACE = Duration.ofMillis(50);

    final Quorate store;
    final List<ModelSubscriber> subscribers = new ArrayList<>();
    final AtomicLong plainCalls = new AtomicLong();
    final AtomicLong lockedWrites = new AtomicLong();

    private final int number;
    private final Shared shared;
    private final List<Thread> threads = new ArrayList<>();
    private final Subscription campaign;
    private @Nullable Subscription registration;
    private int registrations;
    private volatile @Nullable Hold formerHold;
    private volatile boolean closed;

    /** What all applications of a cluster share. Thread-safe. */
    static final class Shared {
        final Queue<Throwable> violations = new ConcurrentLinkedQueue<>();
        final AtomicLong leaderWrites = new AtomicLong();
        final AtomicInteger leaderTasks = new AtomicInteger();
        final AtomicInteger restores = new AtomicInteger();
        volatile boolean paused;
        private final Map<String, List<Hold>> holds = new HashMap<>();
        private final Tally<Check> tally; // guarded by itself

        Shared(Tally<Check> tally) {
            this.tally = tally;
        }

        void countIf(Check rule, boolean applies) {
            synchronized (tally) {
                tally.countIf(rule, applies);
            }
        }

        /** The threads of two holders may come here in either order, so the tokens tell which hold is the earlier. */
        synchronized void acquired(String name, Hold hold) {
            List<Hold> all = holds.computeIfAbsent(name, key -> new ArrayList<>());
            countIf(Check.ONE_HOLDER, !all.isEmpty());
            all.add(hold);
            long last = all.stream().mapToLong(Hold::token).max().orElseThrow();
            all.removeIf(each -> each.token() < last && !each.isHeld());
            if (all.size() > 1) {
                violations.add(new AssertionError(name + " has two holders: " + all));
            }
        }

        /** A restore takes back the keys of holds and their tokens. */
        synchronized void forgetHolds() {
            holds.clear();
            restores.incrementAndGet();
        }
    }

    private interface Step {
        void run(Random random) throws InterruptedException;
    }

    ModelApplication(int number, Quorate store, Shared shared) {
        this.number = number;
        this.store = store;
        this.shared = shared;
        campaign = store.lead("election", "application " + number, hold -> lead(store, shared, hold));
    }

    void start(Random seeds) {
        List<Step> steps = new ArrayList<>(List.<Step>of(this::callPlainly));
        steps.addAll(Collections.<Step>nCopies(LOCKING_THREADS, this::lock));
        for (Step step : steps) {
            Random random = new Random(seeds.nextLong());
            Thread thread = new Thread(() -> repeat(step, random), toString());
            thread.setUncaughtExceptionHandler((failed, failure) -> shared.violations.add(failure));
            threads.add(thread);
            thread.start();
        }
    }

    private void repeat(Step step, Random random) {
        while (!closed) {
            try {
                if (!shared.paused) {
                    step.run(random);
                }
            } catch (QuorateException | InterruptedException e) {
                // any call may fail, during a fault or on a busy machine
            }
            LockSupport.parkNanos(PACE.toNanos());
        }
    }

    private void callPlainly(Random random) {
        String key = DATA + random.nextInt(5);
        String other = DATA + (5 + random.nextInt(5));
        String value = String.valueOf(random.nextLong());
        switch (random.nextInt(5)) {
            case 0 -> store.delete(random.nextBoolean() ? key : other);
            case 1 ->
                store.txn().then(Txn.put(key, value), Txn.put(other, value)).commit();
            case 2 -> takeSlot(SLOTS + random.nextInt(5), value);
            default -> store.put(key, value);
        }
        store.get(key);
        plainCalls.incrementAndGet();
    }

    /** A key that was taken with a TTL stays for that long, whatever the other applications attempt. */
    private void takeSlot(String key, String value) {
        int restores = shared.restores.get();
        long sentNanos = System.nanoTime();
        if (store.compareAndSet(key, null, value, SLOT_TTL)) {
            Optional<String> read = store.get(key).map(Entry::text);
            boolean mayBeGone =
                    System.nanoTime() - sentNanos >= SLOT_TTL.toNanos() || shared.restores.get() != restores;
            shared.countIf(Check.KEY_LASTS_FOR_TTL, !mayBeGone);
            if (!mayBeGone && !read.equals(Optional.of(value))) {
                shared.violations.add(new AssertionError(key + " has not lasted for its TTL: " + read));
            }
        }
    }

    /** Never asks whether it still holds, and also writes late, so that only the guard keeps the writes in order. */
    private void lock(Random random) throws InterruptedException {
        Optional<Hold> acquired = random.nextInt(4) == 0
                ? store.tryLock("lock", Duration.ofMillis(random.nextInt(2) * 20L))
                : Optional.of(store.lock("lock"));
        if (acquired.isPresent() && random.nextInt(6) == 0) {
            getStuck(acquired.get());
        } else if (acquired.isPresent()) {
            try (Hold hold = acquired.get()) {
                shared.acquired("lock", hold);
                if (write(store, "lock", hold)) {
                    lockedWrites.incrementAndGet();
                }
                Hold former = formerHold;
                if (former != null) {
                    shared.countIf(Check.LATE_WRITE_FENCED, !write(store, "lock", former));
                }
                formerHold = hold;
                LockSupport.parkNanos(PACE.toNanos());
                write(store, "lock", hold);
            }
        }
    }

    /** Never releases the lock, so all applications make progress only if the maximum hold time ends it. */
    private void getStuck(Hold hold) {
        shared.acquired("lock", hold.expireAfter(PACE));
        formerHold = hold;
        long setNanos = System.nanoTime();
        do {
            write(store, "lock", hold);
            LockSupport.parkNanos(PACE.toNanos());
        } while (System.nanoTime() - setNanos < PACE.toNanos());
        shared.countIf(Check.MAXIMUM_HOLD_TIME, true);
        if (hold.isHeld()) {
            shared.violations.add(new AssertionError(hold + " has outlasted its maximum hold time"));
        }
        write(store, "lock", hold);
    }

    private static void lead(Quorate store, Shared shared, Hold hold) {
        shared.leaderTasks.incrementAndGet();
        try {
            shared.acquired("election", hold);
            int writes = 0;
            while (writes < 10 && !Thread.currentThread().isInterrupted()) {
                if (!shared.paused) {
                    writes++;
                    shared.leaderWrites.addAndGet(write(store, "election", hold) ? 1 : 0);
                }
                LockSupport.parkNanos(PACE.toNanos());
            }
        } catch (QuorateException | IllegalStateException e) {
            // the term ends with a failed call, or with the store
        } finally {
            shared.leaderTasks.decrementAndGet();
        }
    }

    private static boolean write(Quorate store, String name, Hold hold) {
        return store.txn()
                .when(hold.guard())
                .then(Txn.put(GUARDED + name, String.valueOf(hold.token())))
                .commit()
                .succeeded();
    }

    /** Replaces the registration. Each attempt has a key of its own, which no late request of another one can touch. */
    void register() {
        if (registration != null) {
            registration.close();
        }
        registration = retry("a registration of " + this, () -> {
            registrations++;
            return store.register(registeredKey(), toString());
        });
    }

    String registeredKey() {
        return SERVICES + number + "/" + registrations;
    }

    /** Returns the ends of the campaign and the registration. */
    List<CompletableFuture<Optional<Throwable>>> ends() {
        return List.of(endOf(campaign), endOf(Objects.requireNonNull(registration)));
    }

    /** Returns a future that completes at the end of a subscription, with the cause unless it was closed. */
    static CompletableFuture<Optional<Throwable>> endOf(Subscription subscription) {
        return subscription
                .ended()
                .toCompletableFuture()
                .handle((closed, failure) -> Optional.ofNullable(failure).map(Throwable::getCause));
    }

    /** Repeats a call until the store has answered it. */
    static <T> T retry(String description, Conditions.Attempt<T> call) {
        record Outcome<R>(Optional<R> value, String failure) {}
        Conditions.Attempt<Outcome<T>> attempt = () -> {
            try {
                return new Outcome<>(Optional.of(call.run()), "");
            } catch (QuorateException | CompletionException e) {
                return new Outcome<>(Optional.empty(), e.toString());
            }
        };
        return Conditions.retry(description, attempt, outcome -> outcome.value().isPresent())
                .value()
                .orElseThrow();
    }

    /** Ends the threads, and leaves all else to the close of the store. */
    void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
        try {
            Conditions.await("the end of " + this, () -> threads.stream().noneMatch(Thread::isAlive));
        } finally {
            store.close();
        }
    }

    @Override
    public String toString() {
        return "application " + number;
    }
}
