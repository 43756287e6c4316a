/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.config.BackupConfig;
import dev.quorate.server.timeline.io.TimelineExchange;
import java.util.concurrent.Executor;

/**
 * The settings, the member and the services of the process that all parts of the scheduled backups use.
 *
 * @param worker runs each task on a thread of its own
 * @param electionNanos the election timeout of the cluster
 */
record BackupHost(
        BackupConfig config,
        BackedUpCluster cluster,
        TimelineExchange exchange,
        Clock clock,
        Metrics metrics,
        Executor worker,
        long electionNanos) {
    /** Returns the retention as of now. */
    BackupRetention retention() {
        return new BackupRetention(
                config.retention(),
                (int) Math.min(Integer.MAX_VALUE, 3L * config.retention()),
                config.interval(),
                exchange.held(),
                cluster.owner(),
                clock.wallMillis(),
                cluster.lineage());
    }
}
