/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.platform.FaultHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** Timer with one thread. An exception of a task, which the JDK would drop, goes to the fault handler. */
final class GuardedTimer extends ScheduledThreadPoolExecutor {
    private final FaultHandler faults;

    GuardedTimer(FaultHandler faults) {
        super(1, new DefaultThreadFactory("quorate-proxy", true), new DiscardPolicy()); // discards after the shutdown
        this.faults = faults;
    }

    @Override
    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
        super.afterExecute(task, failure);
        if (task instanceof Future<?> future && future.isDone()) {
            try {
                future.get();
            } catch (CancellationException e) {
                return; // the proxy has stopped
            } catch (ExecutionException e) {
                Throwable cause = e.getCause();
                faults.fail(cause == null ? e : cause);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns the time of the clock by which tasks are scheduled. No other class of this module reads it. */
    static long nanos() {
        return System.nanoTime();
    }
}
