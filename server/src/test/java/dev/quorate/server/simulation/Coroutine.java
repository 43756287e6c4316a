/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in a simulation. The code has a stack of its own, but runs only while the caller of
 * {@link #resume} waits, so the order of events still depends on the seed alone.
 */
final class Coroutine {
    private final Semaphore resumed = new Semaphore(0);
    private final Semaphore returned = new Semaphore(0);
    private boolean suspended = true;
    private @Nullable Throwable thrown;

    /** Creates a suspended coroutine. Its thread ends only when the body has returned. */
    Coroutine(Runnable body) {
        Thread.ofVirtual().name("quorate-simulated-startup").start(() -> {
            resumed.acquireUninterruptibly();
            try {
                body.run();
            } catch (RuntimeException | Error e) {
                thrown = e;
            } finally {
                returned.release();
            }
        });
    }

    /** Runs a suspended body until it suspends itself or ends, and throws what it has thrown. */
    void resume() {
        if (!suspended) {
            return;
        }
        suspended = false;
        resumed.release();
        returned.acquireUninterruptibly();
        if (thrown instanceof RuntimeException e) {
            throw e;
        } else if (thrown instanceof Error e) {
            throw e;
        }
    }

    /** Called by the body. Returns at the next {@link #resume}. */
    void suspend() {
        suspended = true;
        returned.release();
        resumed.acquireUninterruptibly();
    }
}
