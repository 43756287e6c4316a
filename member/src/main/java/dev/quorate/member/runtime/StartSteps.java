/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.platform.Clock;
import dev.quorate.logging.Logs;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/** Logs at debug level how long each step of a start took. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class StartSteps {
    private static final Logger LOG = Logs.of(StartSteps.class);

    private final Clock clock;
    private long since;

    public StartSteps(Clock clock) {
        this.clock = clock;
        since = clock.monotonicNanos();
    }

    /** Called at the end of each step. */
    public void completed(String step) {
        long now = clock.monotonicNanos();
        LOG.atDebug()
                .addKeyValue("step", step)
                .addKeyValue("took_ms", TimeUnit.NANOSECONDS.toMillis(now - since))
                .log("completed a step of the start");
        since = now;
    }
}
