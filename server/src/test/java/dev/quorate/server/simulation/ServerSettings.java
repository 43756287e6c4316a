/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.node.LogLimits;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.runtime.MemberSettings;
import java.time.Duration;
import java.util.List;

/** Settings of the members of a simulated cluster. */
record ServerSettings(
        long snapshotCount,
        long catchUpEntries,
        boolean preVote,
        boolean strict,
        boolean checkpoint,
        int compactionRows,
        CorruptionConfig checks) {
    static final long CLUSTER_ID = 0xC;
    static final long HEARTBEAT_MILLIS = 50;
    static final long ELECTION_MILLIS = 500;
    private static final int LEARNERS_MAX = 2;
    private static final long HEAP_BYTES = 1L << 30;

    LogLimits limits() {
        return LogLimits.of(snapshotCount, catchUpEntries, HEAP_BYTES);
    }

    MemberSettings of(long memberId, long quotaBytes) {
        MemberConfig config = MemberConfig.DEFAULTS
                .withName("m" + memberId)
                .withCluster(cluster -> cluster.withStrictReconfigCheck(strict).withLearnersMax(LEARNERS_MAX))
                .withClients(clients -> clients.withAdvertiseUrls(List.of(clientUrl(memberId))))
                .withConsensus(consensus -> consensus
                        .withHeartbeatMillis(HEARTBEAT_MILLIS)
                        .withElectionMillis(ELECTION_MILLIS)
                        .withPreVote(preVote))
                .withMaintenance(maintenance -> maintenance.withCorruption(none -> checks))
                .withService(service -> service.withQuotaBytes(quotaBytes)
                        .withRequestBytesMax(1 << 20)
                        .withWatchProgressInterval(Duration.ofSeconds(2))
                        .withLeases(leases -> leases.withCheckpoint(checkpoint))
                        .withCompaction(new CompactionConfig(
                                CompactionConfig.Mode.PERIODIC, 0, compactionRows, Duration.ofMillis(5))));
        return new MemberSettings(CLUSTER_ID, memberId, config);
    }

    static String clientUrl(long memberId) {
        return "http://m" + Long.toHexString(memberId) + ":2379";
    }
}
