/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Announces changed services on a thread of its own, so that a slow listener delays no lookup. Announcements are
 * repeated, because Spring Cloud Gateway can keep the older result of two overlapping refreshes. Thread-safe.
 *
 * <p>While the context runs, a change is announced at once, again after 1 s, and then every 30 s.
 */
final class Heartbeats {
    private static final long SETTLED_SECONDS = 1;
    private static final long REPEAT_SECONDS = 30; // as Eureka's client

    private final Semaphore changes = new Semaphore(1);
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final Thread thread;
    private volatile boolean stopped;

    Heartbeats(Runnable publish) {
        thread = new Thread(() -> run(publish), "quorate-heartbeats");
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    void changed() {
        changes.release();
    }

    /** Calls back when no listener runs any more, or at once if a listener is the caller. */
    void stop(Runnable done) {
        stopped = true;
        changes.release();
        if (thread.equals(Thread.currentThread())) {
            ended.complete(true);
        }
        var _ = ended.thenRun(done);
    }

    private void run(Runnable publish) {
        boolean changed = false;
        while (!stopped) {
            try {
                changed = changes.tryAcquire(changed ? SETTLED_SECONDS : REPEAT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                continue; // a listener has left the flag set
            }
            changed |= changes.drainPermits() > 0;
            if (!stopped) {
                ConfigFollower.guarded("A listener of the changed services has failed", publish);
            }
        }
        ended.complete(true);
    }
}
