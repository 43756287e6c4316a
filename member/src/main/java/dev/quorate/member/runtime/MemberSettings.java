/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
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

    public MemberConfig config() {
        return launch.config();
    }

    /** Returns whether the autopilot can replace the data of this member, because another seed has a copy. */
    public boolean isReplaceable() {
        return config().get(Flags.AUTOPILOT)
                && config().seeds().members().keySet().stream().anyMatch(seed -> !seed.equals(name()));
    }

    /** Returns whether the cluster compacts, defragments and clears {@code NOSPACE} without an operator. */
    public boolean reclaimsSpace() {
        return config().get(Flags.AUTOPILOT) || log.has(LogKind.Trait.HOLDS_STORE);
    }

    public String name() {
        return config().name();
    }

    public List<String> clientUrls() {
        return config().publishedUrls();
    }

    public long heartbeatMillis() {
        return config().get(Flags.HEARTBEAT_INTERVAL);
    }

    public long electionMillis() {
        return config().get(Flags.ELECTION_TIMEOUT);
    }

    public long requestTimeoutMillis() {
        return config().requestTimeoutMillis();
    }

    public long quotaBytes() {
        return config().get(Flags.QUOTA_BACKEND_BYTES);
    }

    public int requestBytesMax() {
        return config().get(Flags.MAX_REQUEST_BYTES);
    }

    public long watchProgressNanos() {
        return config().get(Flags.WATCH_PROGRESS_NOTIFY_INTERVAL).toNanos();
    }

    public int bcryptCost() {
        return config().bcryptCost();
    }

    /** Returns whether the common name of a client certificate identifies a user. */
    public boolean certificatesAreUsers() {
        return config().get(Flags.CLIENT_TLS.clientCertAuth);
    }
}
