/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.storage.StorageException;

/**
 * Thread that commits and syncs a store every second, and early after many changes, so that a restart replays only a
 * few log entries.
 */
final class Committer extends Thread {
    private static final long INTERVAL_MILLIS = 1000;
    private static final long BYTES_MAX = 16 << 20;

    private final MvStoreEngine engine;
    private final long bytesMax;
    private long bytes;
    private boolean ended;

    Committer(MvStoreEngine engine, long bytesMax) {
        super("quorate-h2-commit");
        this.engine = engine;
        this.bytesMax = Math.min(BYTES_MAX, bytesMax);
        setDaemon(true);
    }

    synchronized void wrote(int more) {
        boolean much = bytes < bytesMax && bytes + more >= bytesMax;
        bytes += more;
        if (much) {
            notifyAll();
        }
    }

    @Override
    public void run() {
        try {
            while (awaitChange()) {
                engine.flush();
            }
        } catch (StorageException | IllegalStateException | OutOfMemoryError e) {
            return; // the engine reports the failure to the next write
        }
    }

    private synchronized boolean awaitChange() {
        long until = System.nanoTime() + INTERVAL_MILLIS * 1_000_000;
        while (!ended && bytes < bytesMax) {
            long left = (until - System.nanoTime()) / 1_000_000;
            if (left <= 0 && bytes > 0) {
                break;
            }
            try {
                wait(left <= 0 ? INTERVAL_MILLIS : left);
            } catch (InterruptedException e) {
                return false; // only an engine that is closed interrupts this thread
            }
        }
        bytes = 0;
        return !ended;
    }

    /** Stops the thread and waits until it has ended. */
    void end() {
        synchronized (this) {
            ended = true;
            notifyAll();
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
