/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.server.config.MemberConfig;
import org.apiguardian.api.API;

/**
 * How the data of a member came to be. A forced directory also records the name and the initial cluster with which it
 * was forced, because only those settings may contradict its data.
 *
 * @param text the content of {@link Marks#ORIGIN}
 */
@API(status = API.Status.INTERNAL)
public record Origin(String text) {
    /** The member has begun with an empty directory, and has bootstrapped or joined its cluster. */
    public static final Origin EMPTY = new Origin("empty");

    public static final Origin RESTORED = new Origin("restored");

    private static final String FORCED = "forced ";

    public static Origin forcedWith(MemberConfig config) {
        return new Origin(FORCED + config.name() + " " + config.seeds());
    }

    /** Records a restore. If it counts as forced, the first startup skips {@code --force-new-cluster}. */
    public static void recordRestore(Marks marks, boolean countsAsForced) {
        marks.write(Marks.ORIGIN, RESTORED.text);
        if (countsAsForced) {
            marks.write(Marks.FORCED, "");
        }
    }

    public boolean isForced() {
        return text.startsWith(FORCED);
    }

    public boolean isValid() {
        return equals(EMPTY) || equals(RESTORED) || isForced();
    }
}
