/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The waits of a starting member for other machines, which another thread can end. The starting thread is interrupted
 * only inside such a wait, because elsewhere an interrupt would close its files. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class StartWaits {
    private @Nullable Thread waiting;
    private volatile boolean abandoned;
    private volatile Supplier<String> awaited = () -> "";

    /** Describes what the startup is waiting for; empty if it is waiting for a quorum. */
    public String awaited() {
        return awaited.get();
    }

    public void setAwaited(String text) {
        describeBy(() -> text);
    }

    /**
     * Sets a description that changes during the wait. Any thread may call it. An abandoned startup keeps the one that
     * explains its delay.
     */
    public void describeBy(Supplier<String> text) {
        if (!abandoned || awaited().isEmpty()) {
            awaited = text;
        }
    }

    /**
     * Runs a wait that an interrupt ends.
     *
     * @throws CancellationException if the start was abandoned before or meanwhile
     */
    public <T> T await(Supplier<T> wait) {
        setWaiting(Thread.currentThread());
        try {
            return wait.get();
        } finally {
            setWaiting(null);
        }
    }

    public synchronized boolean isWaiting() {
        return waiting != null;
    }

    private synchronized void setWaiting(@Nullable Thread thread) {
        waiting = abandoned ? null : thread;
        if (abandoned) {
            Thread.interrupted();
            throw new CancellationException("the start was abandoned");
        }
    }

    /** Ends the current wait and all later ones. */
    public synchronized void abandon() {
        abandoned = true;
        if (waiting != null) {
            waiting.interrupt();
        }
    }
}
