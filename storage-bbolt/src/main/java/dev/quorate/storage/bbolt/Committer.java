/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Thread that commits the pending changes at regular intervals, and early after many changes. */
final class Committer extends Thread {
    private final BboltEngine engine;
    private final CommitSettings settings;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wake = lock.newCondition();
    private volatile boolean idle; // whether the thread waits for a first change
    private boolean early;
    private boolean ended;

    Committer(BboltEngine engine, CommitSettings settings) {
        super("quorate-bbolt-commit");
        this.engine = engine;
        this.settings = settings;
        setDaemon(true);
    }

    /**
     * Called after each batch.
     *
     * @param changes number of pending changes, including this batch
     */
    void wrote(int changes) {
        boolean many = changes >= settings.changesMax();
        if (idle || many) {
            lock.lock();
            try {
                early |= many;
                wake.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    @Override
    public void run() {
        try {
            while (awaitChanges()) {
                engine.flush();
            }
        } catch (StorageException | IllegalStateException e) {
            return; // the engine reports the failure to the next write
        } catch (Error e) {
            engine.commitsEnded(e);
        }
    }

    /** Waits for a change, and then for the rest of the interval. Returns false when the engine is being closed. */
    private boolean awaitChanges() {
        lock.lock();
        try {
            idle = true;
            while (!ended && !engine.hasPendingChanges()) {
                wake.awaitUninterruptibly();
            }
            idle = false;
            long left = TimeUnit.MILLISECONDS.toNanos(settings.intervalMillis());
            while (!ended && !early && left > 0) {
                left = wake.awaitNanos(left);
            }
            early = false;
            return !ended;
        } catch (InterruptedException e) {
            return false; // only an engine that is closed interrupts this thread
        } finally {
            lock.unlock();
        }
    }

    /** Stops the thread and waits until it has ended. */
    void end() {
        lock.lock();
        try {
            ended = true;
            wake.signalAll();
        } finally {
            lock.unlock();
        }
        boolean interrupted = false;
        while (isAlive()) {
            try {
                join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
