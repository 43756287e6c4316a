/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.QuorateException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.StatusCode;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Pauses before a blocking call to the store is repeated. */
final class Retries {
    private Retries() {}

    /** Returns an executor that delays each task. Its one daemon thread exists only while there are tasks. */
    static Executor after(long millis, String threadName) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, threadName);
            thread.setDaemon(true);
            return thread;
        });
        timer.setKeepAliveTime(millis, TimeUnit.MILLISECONDS);
        timer.allowCoreThreadTimeOut(true);
        return task -> {
            var _ = timer.schedule(task, millis, TimeUnit.MILLISECONDS);
        };
    }

    /** Returns whether a failure may be that of an outage, and is no refusal. */
    static boolean mayPass(QuorateException failure) {
        return Set.of(
                                StatusCode.UNAVAILABLE,
                                StatusCode.DEADLINE_EXCEEDED,
                                StatusCode.UNKNOWN,
                                StatusCode.INTERNAL,
                                StatusCode.CANCELED)
                        .contains(failure.code())
                || failure.is(EtcdError.REQUEST_TOO_MANY_REQUESTS);
    }

    /** Returns false if the thread is interrupted, which it then stays. */
    static boolean pause(long millis) {
        try {
            return !new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
