/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.waiting;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Waits for conditions, so that a failing test ends with a message instead of hanging. Each method throws an
 * {@link AssertionError} if its thread is interrupted, as it is at the time limit of a test.
 */
public final class Conditions {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration POLL = Duration.ofMillis(1);
    private static final Duration RETRY = Duration.ofMillis(100);

    private Conditions() {}

    /** Condition that is polled on the calling thread. It may have side effects. */
    public interface Condition {
        boolean holds() throws Exception;
    }

    /** Action that is too expensive to be polled, such as a request or a run of a program. */
    public interface Attempt<T> {
        T run() throws Exception;
    }

    /** Polls a condition until it holds, and fails after two minutes. The description is a noun phrase. */
    public static void await(String description, Condition condition) {
        if (!holdsWithin(LIMIT, POLL, condition)) {
            throw timeout(description);
        }
    }

    /** Repeats an attempt until its result is accepted, and returns that result. Fails after two minutes. */
    public static <T> T retry(String description, Attempt<T> attempt, Predicate<T> accepted) {
        long start = System.nanoTime();
        T result = run(attempt);
        while (!accepted.test(result)) {
            if (isOver(start, LIMIT)) {
                throw timeout(description + "; last result: " + result);
            }
            pause(RETRY);
            result = run(attempt);
        }
        return result;
    }

    /** Polls a condition at an interval, and returns whether it holds within a time limit. */
    public static boolean holdsWithin(Duration limit, Duration interval, Condition condition) {
        long start = System.nanoTime();
        while (!run(condition::holds)) {
            if (isOver(start, limit)) {
                return false;
            }
            pause(interval);
        }
        return true;
    }

    /** Pauses for a duration, to pace a load or to hold a fault. Never use it to wait for an event. */
    public static void pause(Duration duration) {
        long start = System.nanoTime();
        do { // an unpark that was meant for the thread's own work ends a park early
            LockSupport.parkNanos(duration.toNanos() - (System.nanoTime() - start));
            if (Thread.currentThread().isInterrupted()) {
                throw new AssertionError("interrupted while waiting");
            }
        } while (!isOver(start, duration));
    }

    /**
     * Kills a process that still runs after two minutes. That ends a read of its output, which an interrupt does not.
     */
    public static Process killedAfterLimit(Process process) {
        CompletableFuture.delayedExecutor(LIMIT.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                .execute(process.toHandle()::destroyForcibly);
        return process;
    }

    private static boolean isOver(long startNanos, Duration limit) {
        return System.nanoTime() - startNanos > limit.toNanos();
    }

    private static AssertionError timeout(String description) {
        return new AssertionError("timed out after " + LIMIT.toSeconds() + " s waiting for " + description);
    }

    private static <T> T run(Attempt<T> attempt) {
        try {
            return attempt.run();
        } catch (RuntimeException e) {
            throw e;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting", e);
        } catch (Exception e) {
            throw new AssertionError(e.getMessage(), e);
        }
    }
}
