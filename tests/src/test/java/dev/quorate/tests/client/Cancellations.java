/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.api.seed.TestSeed;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Competing callers of {@link Hold#whileHeld}, which cancel each call at a random moment. */
final class Cancellations {
    private static final int CALLERS = 4;
    private static final Executor NEW_THREAD = Thread::startVirtualThread;

    private final Quorate store;
    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();
    private final Queue<Hold> holds = new ConcurrentLinkedQueue<>();
    private final Queue<String> faults = new ConcurrentLinkedQueue<>();

    private Cancellations(Quorate store) {
        this.store = store;
    }

    /** The store must be empty, and its TTL longer than the test. */
    static void check(Quorate store, int count) {
        TestSeed.forEach(1, seed -> new Cancellations(store).run(new Random(seed), count));
    }

    private void run(Random seeds, int count) {
        Stream.generate(() -> new Random(seeds.nextLong()))
                .limit(CALLERS)
                .map(random -> CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; i < count / CALLERS; i++) {
                                cancelOne(random);
                            }
                        },
                        NEW_THREAD))
                .toList()
                .forEach(CompletableFuture::join);
        await(
                "the end of each call",
                () -> threads.size() == count && threads.stream().noneMatch(Thread::isAlive));
        assertThat(faults).isEmpty();
        assertThat(holds).hasSizeGreaterThan(count / 4).noneMatch(Hold::isHeld);
        await("no key", () -> store.count("") == 0);
    }

    private void cancelOne(Random random) {
        String claim = "claims/" + random.nextLong();
        Callable<Hold> acquire = switch (random.nextInt(4)) {
            case 0 -> () -> store.lock("lock");
            case 1 -> () -> store.readLock("lock");
            case 2 -> () -> store.permit("permits", 2);
            default -> () -> store.tryClaim(claim, "").orElseThrow();
        };
        int stepsAfterAcquisition = random.nextInt(8);
        int stepsOfWork = random.nextInt(8);
        CompletableFuture<Hold> acquired = new CompletableFuture<>();
        CompletableFuture<Hold> begun = new CompletableFuture<>();
        CompletableFuture<String> stage = new CompletableFuture<>();
        CompletableFuture<String> call = Hold.whileHeld(
                () -> {
                    threads.add(Thread.currentThread());
                    Hold hold = acquire.call();
                    holds.add(hold);
                    acquired.complete(hold);
                    pass(stepsAfterAcquisition);
                    return hold;
                },
                hold -> {
                    begun.complete(hold);
                    pass(stepsOfWork);
                    require(!Thread.currentThread().isInterrupted(), "the work was interrupted");
                    return stage;
                });
        switch (random.nextInt(4)) {
            case 0 -> get(acquired);
            case 1 -> get(begun);
            default -> pass(random.nextInt(1 << random.nextInt(9)));
        }
        pass(random.nextInt(4));
        require(call.cancel(random.nextBoolean()), "the call has ended before its work");
        var _ = begun.thenAcceptAsync(hold -> finish(hold, stage, stepsOfWork), NEW_THREAD);
    }

    private void finish(Hold hold, CompletableFuture<String> stage, int steps) {
        pass(steps);
        boolean guarded = store.txn().when(hold.guard()).commit().succeeded();
        require(guarded && hold.isHeld(), hold + " was released during its work");
        require(stage.complete("done"), "the stage was touched");
    }

    private void require(boolean condition, String fault) {
        if (!condition) {
            faults.add(fault);
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // it only varies the interleaving
    private static void pass(int steps) {
        for (int i = 0; i < steps; i++) {
            Thread.yield();
        }
    }
}
