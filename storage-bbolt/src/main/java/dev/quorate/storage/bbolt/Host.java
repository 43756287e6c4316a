/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.text.FailureText;
import java.io.File;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Abilities of the operating system.
 *
 * @param flock etcd's lock; null if it cannot be called
 * @param flockProblem the reason why it cannot be called, with the remedy if there is one
 * @param renamesOpenFiles whether an open file can be renamed and replaced; false on Windows
 */
record Host(@Nullable Flock flock, String flockProblem, boolean renamesOpenFiles) {
    static final Host CURRENT = detect();

    private static Host detect() {
        if (File.separatorChar != '/') {
            return new Host(null, "Windows has no flock", false);
        }
        try {
            return new Host(new Flock(new Libc()), "", true);
        } catch (IllegalCallerException _) {
            String module = Objects.requireNonNullElse(Host.class.getModule().getName(), "ALL-UNNAMED");
            return new Host(null, "the JVM denies native access; allow it with --enable-native-access=" + module, true);
        } catch (UnsupportedOperationException | LinkageError e) {
            return new Host(null, FailureText.of(e), true);
        }
    }
}
