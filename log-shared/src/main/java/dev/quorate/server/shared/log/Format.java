/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.shared.log;

/**
 * What a format of the store supports. Format 2 has added all of it.
 *
 * @param number as it is stored; 0 until the database has answered
 */
record Format(int number) {
    /** Returns whether the database adds its clock to each row. */
    boolean hasStamps() {
        return number > 1;
    }

    /** Returns whether a new identity lets the revision and the term jump. Otherwise it compacts the history. */
    boolean hasJumps() {
        return number > 1;
    }

    /** Returns whether the log has the duration of each outage. Otherwise every outage gives the leases a grace. */
    boolean hasTimedOutages() {
        return number > 1;
    }

    /** Returns whether the {@link Announcer} chooses the hints. Otherwise each batch with items causes one. */
    boolean hasSelectiveHints() {
        return number > 1;
    }
}
