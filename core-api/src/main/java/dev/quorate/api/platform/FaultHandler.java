/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.function.Consumer;
import org.apiguardian.api.API;

/**
 * Ends the member after a failure that it must not survive. Every thread, executor task and callback of a member treats
 * exceptions by one rule:
 *
 * <ol>
 *   <li>An expected failure, such as a compacted revision or no room for one response, fails the request that caused
 *       it.
 *   <li>A broken invariant, a failed machine (disk, unreadable storage) and any {@link Error} go to {@link #fail}: the
 *       member stops, and its process ends with an exit code.
 *   <li>An exception from foreign code, such as a callback of an embedding program, closes the subscription that called
 *       it, and nothing else.
 * </ol>
 *
 * <p>No worker may end, or skip its work, in any other way: the member would report itself as healthy.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.STABLE)
@FunctionalInterface
public interface FaultHandler {
    /**
     * Stops the member. Returns at once; only the first cause counts. Does not throw.
     *
     * @param cause the failure
     */
    void fail(Throwable cause);

    /**
     * Returns a task that passes whatever the given task throws to {@link #fail}. Executors and timers would drop the
     * exception, and a periodic task with it.
     *
     * @return the guarded task
     */
    default Runnable guard(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                fail(e);
            }
        };
    }

    /**
     * Calls foreign code. If that throws an exception, its subscription is closed and the exception is reported; an
     * {@link Error} goes to {@link #fail}. Does not throw.
     */
    default void call(Runnable callback, Consumer<RuntimeException> close) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            reportCallback(e);
            guard(() -> close.accept(e)).run();
        } catch (Error e) {
            fail(e);
        }
    }

    /** Called when foreign code has thrown an exception, for the log. Does nothing unless overridden. */
    default void reportCallback(RuntimeException cause) {}
}
