/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import dev.quorate.api.problem.Problem;
import java.util.Locale;
import java.util.stream.Stream;

/** The checks of {@code doctor}. Their names appear in the output, so they must not change. */
enum Check {
    ENDPOINTS,
    ACCESS,
    MEMBERS,
    QUORUM,
    DATABASE,
    LAG,
    STALL,
    VERSIONS,
    HASHES,
    ALARMS,
    QUOTA,
    MEMORY,
    HISTORY,
    DISK,
    BACKUP,
    CERTIFICATES,
    AUTOPILOT,
    CONNECTIONS,
    CLIENTS,
    SETTINGS,
    TASKS;

    String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the check whose name begins the code of a problem. A member of a later release may send an unknown code,
     * which counts as {@link #TASKS}.
     */
    static Check of(Problem problem) {
        return Stream.of(values())
                .filter(check -> problem.code().startsWith(check.text() + "."))
                .findFirst()
                .orElse(TASKS);
    }
}
