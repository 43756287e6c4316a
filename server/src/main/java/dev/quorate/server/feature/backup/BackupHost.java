/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.io.TimelineExchange;
import java.util.concurrent.Executor;

/**
 * The settings, the member and the services of the process that all parts of the scheduled backups use.
 *
 * @param worker runs each task on a thread of its own
 * @param electionNanos the election timeout of the cluster
 */
record BackupHost(
        MemberConfig config,
        BackedUpCluster cluster,
        TimelineExchange exchange,
        Clock clock,
        Metrics metrics,
        Executor worker,
        long electionNanos) {
    /** Returns whether a verdict concerns a backup. Any member may have written one whose record names none. */
    boolean isOutvoted(KnownSnapshot backup) {
        BackupOrigin origin = backup.origin();
        return origin != null
                && exchange.held().is(backup.timelineId())
                && cluster.verdicts().stream()
                        .filter(verdict -> backup.position().index() < verdict.until())
                        .anyMatch(verdict -> origin.writer().member() == 0
                                ? backup.content().currentIds().contains(verdict.member())
                                : origin.writer().member() == verdict.member());
    }

    /** Returns the retention as of now. */
    BackupRetention retention() {
        return new BackupRetention(
                config.get(Flags.BACKUP_RETENTION),
                (int) Math.min(Integer.MAX_VALUE, 3L * config.get(Flags.BACKUP_RETENTION)),
                config.get(Flags.BACKUP_INTERVAL),
                exchange.held(),
                cluster.owner(),
                clock.wallMillis(),
                cluster.lineage());
    }
}
