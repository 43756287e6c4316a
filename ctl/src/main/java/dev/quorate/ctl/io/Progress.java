/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import org.apiguardian.api.API;

/**
 * Progress of long work on standard error: a bar on a terminal, and a line every ten seconds elsewhere. Not
 * thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Progress {
    private static final int WIDTH = 40;
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private final Console console;
    private final String name;
    private final boolean terminal;
    private long shownAt;
    private boolean shown;

    /**
     * Creates the progress. Nothing is shown for work that finishes quickly.
     *
     * @param console streams
     */
    public Progress(Console console, String name) {
        this.console = console;
        this.name = name;
        this.terminal = console.environment().containsKey("QUORATE_TERMINAL");
        this.shownAt = console.timer().monotonicNanos();
    }

    /**
     * Shows the progress, at a limited rate.
     *
     * @param done finished part, in any unit
     * @param total size of the whole, in the same unit; 0 if it is unknown
     */
    public void update(long done, long total) {
        long now = console.timer().monotonicNanos();
        long interval = terminal ? NANOS_PER_SECOND / 5 : 10 * NANOS_PER_SECOND;
        if (now - shownAt < interval) {
            return;
        }
        shownAt = now;
        shown = true;
        String amount = total > 0 ? done * 100 / total + " %" : String.valueOf(done);
        if (terminal) {
            int filled = total > 0 ? (int) (done * WIDTH / total) : 0;
            console.err()
                    .print("\r" + name + " [" + "=".repeat(filled) + " ".repeat(WIDTH - filled) + "] " + amount + " ")
                    .flush();
        } else {
            console.err().println(name + ": " + amount).flush();
        }
    }

    /** Returns whether the work has taken long enough to be shown. */
    public boolean isShown() {
        return shown;
    }

    /** Ends the bar. */
    public void end() {
        if (shown && terminal) {
            console.err()
                    .println("\r" + name + " [" + "=".repeat(WIDTH) + "] 100 % ")
                    .flush();
        }
    }
}
