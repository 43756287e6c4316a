/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import dev.quorate.api.platform.Metrics;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Audit;
import java.util.Locale;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports what the autopilot has done: in the log, the audit log and the metrics.
 *
 * @param audit null if there is no audit log
 */
@API(status = API.Status.INTERNAL)
public record Actions(Metrics metrics, @Nullable Audit audit) {
    private static final Logger LOG = Logs.of("dev.quorate.server.feature.autopilot.Actions");

    /** The values of the label {@code action}, in lower case. */
    public enum Kind {
        FOUND,
        GROW,
        FORCE,
        RESTORE,
        ADD,
        PROMOTE,
        REMOVE,
        SET_ASIDE,
        DELETE_OLD_DATA,
        COMPACT,
        DEFRAGMENT,
        RAISE_ALARM,
        CLEAR_ALARM
    }

    /** Reports an action. Its subject is the member or revision that it concerns. */
    public void report(Kind kind, String subject, String reason) {
        String action = kind.name().toLowerCase(Locale.ROOT);
        LOG.atInfo()
                .addKeyValue("action", action)
                .addKeyValue("subject", subject)
                .addKeyValue("reason", reason)
                .log("autopilot has acted");
        metrics.counter(
                        "quorate_autopilot_actions_total",
                        "The total number of actions of the autopilot.",
                        "action",
                        action)
                .add(1);
        if (audit != null) {
            audit.addAutopilotAction(action, subject, reason);
        }
    }
}
