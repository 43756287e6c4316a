/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.runtime;

import dev.quorate.server.config.AuthConfig;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.LeaseConfig;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Identity and configuration of a running member. Immutable.
 *
 * <p>The methods are shortcuts for settings that several parts read, or that need a rule.
 *
 * @param clusterId id of the cluster, unsigned
 * @param memberId id of the member, unsigned
 * @param onHeap whether the storage engine is not durable, so that its rows count as heap memory
 */
@API(status = API.Status.INTERNAL)
public record MemberSettings(long clusterId, long memberId, LaunchSettings launch, boolean onHeap, LogKind log) {
    /** Creates settings with the defaults of all that is outside the configuration. */
    public MemberSettings(long clusterId, long memberId, MemberConfig config, boolean onHeap, LogKind log) {
        this(clusterId, memberId, LaunchSettings.of(config), onHeap, log);
    }

    /** Creates the settings of a Raft member with a durable engine. */
    public MemberSettings(long clusterId, long memberId, MemberConfig config) {
        this(clusterId, memberId, config, false, LogKind.RAFT);
    }

    /**
     * History that automatic compaction retains.
     *
     * @param byTime true to retain a duration, false to retain a number of revisions
     * @param amount nanoseconds or revisions; 0 turns automatic compaction off
     */
    public record Retention(boolean byTime, long amount) {}

    public MemberConfig config() {
        return launch.config();
    }

    /** Returns whether the autopilot can replace the data of this member, because another seed has a copy. */
    public boolean isReplaceable() {
        return config().cluster().autopilot().enabled()
                && config().seeds().members().keySet().stream().anyMatch(seed -> !seed.equals(name()));
    }

    /** Returns whether the cluster compacts, defragments and clears {@code NOSPACE} without an operator. */
    public boolean reclaimsSpace() {
        return config().cluster().autopilot().enabled() || log.has(LogKind.Trait.HOLDS_STORE);
    }

    public String name() {
        return config().name();
    }

    public List<String> clientUrls() {
        return config().clients().publishedUrls();
    }

    public long heartbeatMillis() {
        return config().consensus().heartbeatMillis();
    }

    public long electionMillis() {
        return config().consensus().electionMillis();
    }

    public long requestTimeoutMillis() {
        return config().consensus().requestTimeoutMillis();
    }

    public long quotaBytes() {
        return config().service().quotaBytes();
    }

    public int requestBytesMax() {
        return config().service().requestBytesMax();
    }

    public long watchProgressNanos() {
        return config().service().watchProgressInterval().toNanos();
    }

    public LeaseConfig leases() {
        return config().service().leases();
    }

    public AuthConfig auth() {
        return config().service().auth();
    }

    public int bcryptCost() {
        return auth().isBcryptCostValid() ? auth().bcryptCost() : AuthConfig.DEFAULTS.bcryptCost();
    }

    /** Returns whether the common name of a client certificate identifies a user. */
    public boolean certificatesAreUsers() {
        return config().clients().tls().settings().rules().clientsRequired();
    }

    public Retention retention() {
        CompactionConfig compaction = config().service().compaction();
        return new Retention(compaction.autoMode() == CompactionConfig.Mode.PERIODIC, compaction.autoRetention());
    }
}
