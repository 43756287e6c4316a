/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.text.FailureText;
import java.io.File;
import org.jspecify.annotations.Nullable;

/**
 * Abilities of the operating system.
 *
 * @param flock etcd's lock; null if it cannot be called
 * @param flockProblem the reason why it cannot be called
 * @param renamesOpenFiles whether an open file can be renamed and replaced; false on Windows
 */
record Host(@Nullable Flock flock, String flockProblem, boolean renamesOpenFiles) {
    static final Host CURRENT = detect();

    private static Host detect() {
        boolean renames = File.separatorChar == '/';
        try {
            return new Host(Flock.load(), "", renames);
        } catch (LinkageError e) {
            return new Host(null, FailureText.of(e), renames);
        }
    }
}
