/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.UpdateTurns.Turn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Scheduler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test's thread holds the turn at one key. The clock stands still unless a test moves it. */
@Timeout(60)
class UpdateTurnsTest implements Scheduler {
    private static final Bytes KEY = Bytes.utf8("key");

    private final UpdateTurns turns = new UpdateTurns(this);
    private final Turn holder = turns.begin(KEY);
    private final List<String> proceeded = new CopyOnWriteArrayList<>();
    private volatile long nanos;

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
        throw new AssertionError("the turns need no timer");
    }

    @BeforeEach
    void loseTheFirstComparison() {
        assertThat(holder.await()).as("has waited").isFalse();
    }

    @AfterEach
    void leave() {
        holder.close();
    }

    private Thread call(String name, Bytes key) {
        Thread thread = new Thread(() -> {
            try (Turn turn = turns.begin(key)) {
                proceeded.add(name + (Thread.interrupted() ? " interrupted" : ""));
                turn.stored();
            }
        });
        thread.setDaemon(true);
        thread.start();
        await("the call", () -> thread.getState() == Thread.State.TIMED_WAITING || !thread.isAlive());
        return thread;
    }

    @Test
    void callsProceedInTheOrderOfTheirArrival() throws InterruptedException {
        call("a", KEY);
        Thread leaving = call("b", KEY);
        Thread last = call("c", KEY);
        call("other key", Bytes.utf8("other"));
        leaving.interrupt();
        leaving.join();
        assertThat(holder.await())
                .as("waits again after losing to another client")
                .isFalse();
        assertThat(proceeded).containsExactly("other key", "b interrupted");

        holder.close();
        last.join();
        assertThat(proceeded).containsExactly("other key", "b interrupted", "a", "c");
    }

    @Test
    void anEmptyQueueEnds() throws InterruptedException {
        holder.close();
        try (Turn withoutConflict = turns.begin(KEY)) {
            call("a", KEY).join();
            withoutConflict.stored();
        }
        assertThat(proceeded).containsExactly("a");
    }

    @Test
    void aHolderWaitsForNoOtherTurn() throws InterruptedException {
        Thread waiter = call("a", KEY);
        try (Turn nested = turns.begin(KEY)) {
            assertThat(nested.await()).isFalse();
        }
        assertThat(proceeded).isEmpty();
        holder.close();
        waiter.join();
    }

    @Test
    @Tag("slow")
    void aQueueThatStoresNothingIsDissolved() throws InterruptedException {
        List<Thread> waiters = List.of(call("a", KEY), call("b", KEY));
        nanos = TimeUnit.SECONDS.toNanos(1);
        for (Thread waiter : waiters) {
            waiter.join();
        }
        assertThat(proceeded).containsExactlyInAnyOrder("a", "b");

        assertThat(holder.await()).as("has waited in a new queue").isFalse();
        Thread later = call("c", KEY);
        assertThat(proceeded).hasSize(2);
        holder.close();
        later.join();
    }
}
