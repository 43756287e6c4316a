/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.platform.Clock;
import dev.quorate.logging.Logs;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/** Logs the progress of a restore: at the beginning of each phase, and then every five seconds. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ProgressLog {
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Clock clock;
    private String loggedPhase = "";
    private long loggedNanos;

    public ProgressLog(Clock clock) {
        this.clock = clock;
    }

    /** Logs a new phase at once, and otherwise now and then. The total is 0 if it is not known. */
    public void report(String phase, String unit, long done, long total) {
        if (!phase.equals(loggedPhase) || clock.monotonicNanos() - loggedNanos >= PAUSE_NANOS) {
            loggedPhase = phase;
            loggedNanos = clock.monotonicNanos();
            Logs.of(ProgressLog.class)
                    .atInfo()
                    .addKeyValue("phase", phase)
                    .addKeyValue(unit, total == 0 ? Long.toString(done) : done + " of " + total)
                    .log("progress of the restore");
        }
    }
}
