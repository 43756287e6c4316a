/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.Marks;

/**
 * How the data of a member came to be. A forced directory also records the name and the initial cluster with which it
 * was forced, because only those settings may contradict its data.
 *
 * @param text the content of {@link Marks#ORIGIN}
 */
record Origin(String text) {
    /** The member has begun with an empty directory, and has bootstrapped or joined its cluster. */
    static final Origin EMPTY = new Origin("empty");

    static final Origin RESTORED = new Origin(Marks.RESTORED);

    private static final String FORCED = "forced ";

    static Origin forcedWith(MemberConfig config) {
        return new Origin(FORCED + config.name() + " " + config.seeds());
    }

    boolean isForced() {
        return text.startsWith(FORCED);
    }

    boolean isValid() {
        return equals(EMPTY) || equals(RESTORED) || isForced();
    }
}
