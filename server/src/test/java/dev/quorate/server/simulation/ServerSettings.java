/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.time.Duration;
import java.util.List;

/**
 * Settings of the members of a simulated cluster.
 *
 * @param checks a configuration with the settings of the corruption checks
 */
record ServerSettings(
        long snapshotCount,
        long catchUpEntries,
        boolean preVote,
        boolean strict,
        boolean checkpoint,
        int compactionRows,
        MemberConfig checks) {
    static final long CLUSTER_ID = 0xC;
    static final long HEARTBEAT_MILLIS = 50;
    static final long ELECTION_MILLIS = 500;
    private static final int LEARNERS_MAX = 2;
    private static final long HEAP_BYTES = 1L << 30;

    LogLimits limits() {
        return LogLimits.of(snapshotCount, catchUpEntries, HEAP_BYTES);
    }

    MemberSettings of(long memberId, long quotaBytes) {
        MemberConfig config = checks.with(Flags.NAME, "m" + memberId)
                .with(Flags.STRICT_RECONFIG_CHECK, strict)
                .with(Flags.MAX_LEARNERS, LEARNERS_MAX)
                .with(Flags.ADVERTISE_CLIENT_URLS, List.of(clientUrl(memberId)))
                .with(Flags.HEARTBEAT_INTERVAL, HEARTBEAT_MILLIS)
                .with(Flags.ELECTION_TIMEOUT, ELECTION_MILLIS)
                .with(Flags.PRE_VOTE, preVote)
                .with(Flags.QUOTA_BACKEND_BYTES, quotaBytes)
                .with(Flags.MAX_REQUEST_BYTES, 1 << 20)
                .with(Flags.WATCH_PROGRESS_NOTIFY_INTERVAL, Duration.ofSeconds(2))
                .with(FeatureGate.LEASE_CHECKPOINT, checkpoint)
                .with(Flags.COMPACTION_BATCH_LIMIT, compactionRows)
                .with(Flags.COMPACTION_SLEEP_INTERVAL, Duration.ofMillis(5));
        return new MemberSettings(CLUSTER_ID, memberId, config);
    }

    static String clientUrl(long memberId) {
        return "http://m" + Long.toHexString(memberId) + ":2379";
    }
}
