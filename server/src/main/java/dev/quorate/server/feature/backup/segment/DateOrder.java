/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

/** Takes dates in the order of the log, and finds out whether they pass a time only once. Not thread-safe. */
final class DateOrder {
    /** The default request timeout. An entry may wait that long between its date and its place in the log. */
    private static final long TOLERANCE_MILLIS = 7_000;

    private final long millis;
    private long latest = Long.MIN_VALUE / 2;
    private boolean passedBack;
    private boolean fellBack; // whether the last date up to the time is before an earlier one

    DateOrder(long millis) {
        this.millis = millis;
    }

    void add(long date) {
        addUpperBound(date);
        latest = Math.max(latest, date);
    }

    /** Takes a date by which the earlier entries were applied. It may be long after them, and after later proposals. */
    void addUpperBound(long date) {
        if (date <= millis) {
            passedBack |= latest > millis + TOLERANCE_MILLIS || (latest >= millis && date < millis - TOLERANCE_MILLIS);
            fellBack = date < latest - TOLERANCE_MILLIS;
        }
    }

    /** Returns whether the dates up to the time do not show where it ends. */
    boolean isBroken() {
        return passedBack || fellBack;
    }

    /** Returns whether the last date is up to the time, and so is each one before it, and it has not fallen back. */
    boolean isBefore() {
        return latest <= millis && !fellBack;
    }
}
