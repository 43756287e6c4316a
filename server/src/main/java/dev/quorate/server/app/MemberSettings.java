/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.CorruptionConfig;
import dev.quorate.server.config.LeaseConfig;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.MonitoringConfig;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Identity and configuration of a running member. Immutable.
 *
 * <p>The package-private methods are shortcuts into the groups of the configuration.
 *
 * @param clusterId id of the cluster, unsigned
 * @param memberId id of the member, unsigned
 * @param config configuration of the member
 */
@API(status = API.Status.INTERNAL)
public record MemberSettings(long clusterId, long memberId, MemberConfig config) {
    /**
     * History that automatic compaction retains.
     *
     * @param byTime true to retain a duration, false to retain a number of revisions
     * @param amount nanoseconds or revisions; 0 turns automatic compaction off
     */
    record Retention(boolean byTime, long amount) {}

    String name() {
        return config.name();
    }

    List<String> clientUrls() {
        return config.clients().publishedUrls();
    }

    long heartbeatMillis() {
        return config.consensus().heartbeatMillis();
    }

    long electionMillis() {
        return config.consensus().electionMillis();
    }

    long requestTimeoutMillis() {
        return config.consensus().requestTimeoutMillis();
    }

    long quotaBytes() {
        return config.service().quotaBytes();
    }

    int requestBytesMax() {
        return config.service().requestBytesMax();
    }

    int txnOpsMax() {
        return config.service().txnOpsMax();
    }

    long watchProgressNanos() {
        return config.service().watchProgressInterval().toNanos();
    }

    LeaseConfig leases() {
        return config.service().leases();
    }

    boolean strictReconfigCheck() {
        return config.cluster().strictReconfigCheck();
    }

    int learnersMax() {
        return config.cluster().learnersMax();
    }

    AuthConfig auth() {
        return config.service().auth();
    }

    int bcryptCost() {
        return auth().isBcryptCostValid() ? auth().bcryptCost() : AuthConfig.DEFAULTS.bcryptCost();
    }

    /** Returns whether the common name of a client certificate identifies a user. */
    boolean certificatesAreUsers() {
        return config.clients().tls().settings().rules().clientsRequired();
    }

    MonitoringConfig monitoring() {
        return config.maintenance().monitoring();
    }

    CorruptionConfig corruption() {
        return config.maintenance().corruption();
    }

    boolean stopsServingOnDefragmentation() {
        return config.maintenance().stopServingOnDefragmentation();
    }

    int compactionRows() {
        return config.service().compaction().batchLimit();
    }

    long compactionPauseNanos() {
        return config.service().compaction().batchPause().toNanos();
    }

    Retention retention() {
        CompactionConfig compaction = config.service().compaction();
        return new Retention(compaction.autoMode() == CompactionConfig.Mode.PERIODIC, compaction.autoRetention());
    }
}
