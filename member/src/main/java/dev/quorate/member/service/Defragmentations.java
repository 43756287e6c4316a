/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Counts running defragmentations, and reports whether clients should use other members, then or after a verdict.
 * Thread-safe.
 */
final class Defragmentations {
    private final boolean stopServing;
    private final List<Consumer<Boolean>> listeners = new ArrayList<>();
    private int running;
    private boolean outvoted;

    /** @param stopServing whether clients should use other members during a defragmentation */
    Defragmentations(boolean stopServing) {
        this.stopServing = stopServing;
    }

    synchronized boolean isRunning() {
        return running > 0;
    }

    /** Runs a defragmentation. */
    void run(Runnable defragmentation) {
        change(1);
        try {
            defragmentation.run();
        } finally {
            change(-1);
        }
    }

    private synchronized void change(int started) {
        boolean before = isServing();
        running += started;
        report(before);
    }

    synchronized void setOutvoted(boolean now) {
        boolean before = isServing();
        outvoted = now;
        report(before);
    }

    private void report(boolean before) {
        if (isServing() != before) {
            listeners.forEach(listener -> listener.accept(!before));
        }
    }

    private boolean isServing() {
        return !outvoted && (running == 0 || !stopServing);
    }

    /** Passes the current state to a listener, and then each change in order. */
    synchronized void whenServingChanges(Consumer<Boolean> listener) {
        listeners.add(listener);
        listener.accept(isServing());
    }
}
