/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static dev.quorate.api.waiting.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.UpdateTurns.Turn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Scheduler;
import dev.quorate.recipe.Turns;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test's thread holds the turn at one key. The clock stands still unless a test moves it. */
@Timeout(60)
class UpdateTurnsTest implements Scheduler {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LIMIT_NANOS = 100 * SECOND_NANOS;

    private final UpdateTurns turns = new UpdateTurns(this, LIMIT_NANOS);
    private final Turn holder = turns.begin(KEY);
    private final List<String> proceeded = new CopyOnWriteArrayList<>();
    private final Semaphore finish = new Semaphore(0);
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
    void loseTheFirstComparison() throws Exception {
        holder.lost();
        assertThat(holder.await()).as("has waited").isFalse();
    }

    @AfterEach
    void leave() {
        finish.release(1000);
    }

    private Thread call(String name, Bytes key) {
        return call(name, key, false, () -> {});
    }

    /** Starts a call, and returns when it waits or has ended. */
    private Thread call(String name, Bytes key, boolean listener, Runnable inTurn) {
        Thread thread = Thread.ofPlatform().daemon().start(() -> {
            Turns.setExempt(listener);
            try (Turn turn = turns.begin(key)) {
                turn.await();
                proceeded.add(name);
                inTurn.run();
                turn.succeeded();
            } catch (InterruptedException | TimeoutException e) {
                proceeded.add(name + (e instanceof TimeoutException ? " gave up" : " interrupted"));
            }
        });
        await("the call", () -> thread.getState() == Thread.State.TIMED_WAITING || proceeded.contains(name));
        return thread;
    }

    /** Runs a function of the holder, during which the clock advances. */
    private void computeFor(long seconds, Runnable afterwards) {
        var _ = holder.compute(() -> {
            nanos = nanos() + seconds * SECOND_NANOS;
            afterwards.run();
            return Bytes.EMPTY;
        });
    }

    @Test
    void callsProceedInTheOrderOfTheirArrival() throws Exception {
        call("a", KEY);
        Thread leaving = call("b", KEY);
        Thread last = call("c", KEY);
        call("other key", Bytes.utf8("other"));
        leaving.interrupt();
        leaving.join();
        holder.lost();
        assertThat(holder.await())
                .as("waits again after losing to another client")
                .isFalse();
        assertThat(proceeded).containsExactly("other key", "b interrupted");

        holder.close();
        last.join();
        assertThat(proceeded).containsExactly("other key", "b interrupted", "a", "c");
    }

    @Test
    void onlyACrowdTakesTurnsWithoutAConflict() throws Exception {
        Bytes other = Bytes.utf8("other");
        for (int i = 0; i < 65; i++) {
            assertThat(turns.begin(other).await()).isFalse();
        }
        Thread later = call("a", other);
        later.interrupt();
        later.join();
        assertThat(proceeded).containsExactly("a interrupted");
    }

    @Test
    void aFunctionInATurnWaitsForNoOtherTurn() {
        computeFor(0, () -> {
            try (Turn nested = turns.begin(KEY)) {
                assertThatCode(nested::await).doesNotThrowAnyException();
            }
        });
    }

    @Test
    void aListenerGoesFirstAndOthersQueueBehindIt() throws InterruptedException {
        call("a", KEY);
        call("listener", KEY, true, finish::acquireUninterruptibly);
        holder.close();
        Thread last = call("b", KEY);
        assertThat(proceeded).containsExactly("listener");
        finish.release();
        last.join();
        assertThat(proceeded).containsExactly("listener", "a", "b");
    }

    @Test
    @Tag("slow")
    void aStalledFunctionLosesItsTurnToOneWaiter() throws Exception {
        call("a", KEY, false, finish::acquireUninterruptibly);
        Thread last = call("b", KEY);
        computeFor(1, () -> await("the first waiter", () -> !proceeded.isEmpty()));
        assertThat(proceeded).containsExactly("a");
        finish.release();
        last.join();

        holder.lost();
        assertThat(holder.await()).isFalse();
        computeFor(1, () -> call("c", KEY));
        assertThat(proceeded).as("in a turn of twice the time").doesNotContain("c");
        holder.close();
    }

    @Test
    @Tag("slow")
    void aWaiterGivesUpOnlyAfterTheTimeoutWithoutASuccess() throws Exception {
        Thread early = call("a", KEY);
        nanos = 1;
        Thread late = call("b", KEY);
        nanos = LIMIT_NANOS;
        early.join();
        holder.close();
        late.join();
        assertThat(proceeded).containsExactly("a gave up", "b");
    }
}
