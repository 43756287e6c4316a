/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.platform.Metrics;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Feature gates of {@code --feature-gates}. The first two set all gates of their stage that are not set themselves.
 *
 * <p>Source: etcd v3.7.1, {@code server/features/etcd_features.go}.
 */
@API(status = API.Status.STABLE)
public enum FeatureGate {
    ALL_ALPHA("AllAlpha", Stage.ALPHA, "Enables all alpha gates that are not set explicitly."),
    ALL_BETA("AllBeta", Stage.BETA, "Enables all beta gates that are not set explicitly."),
    STOP_GRPC_SERVICE_ON_DEFRAG(
            "StopGRPCServiceOnDefrag",
            Stage.ALPHA,
            "The gRPC health service reports `NOT_SERVING` during a defragmentation."),
    INITIAL_CORRUPT_CHECK(
            "InitialCorruptCheck",
            Stage.ALPHA,
            "At startup, the member compares its keys with its peers to detect corruption.",
            false,
            Flags.COMPARED),
    COMPACT_HASH_CHECK(
            "CompactHashCheck",
            Stage.ALPHA,
            "The leader compares the members' compaction hashes to detect corruption.",
            true,
            Flags.COMPARED),
    TXN_MODE_WRITE_WITH_SHARED_BUFFER(
            "TxnModeWriteWithSharedBuffer", Stage.BETA, "No effect: Quorate's transactions never copy a write buffer."),
    LEASE_CHECKPOINT(
            "LeaseCheckpoint",
            Stage.ALPHA,
            "Replicates the remaining TTL of leases, so that a leader change does not reset it.",
            true,
            "the log always has the remaining TTLs"),
    LEASE_CHECKPOINT_PERSIST(
            "LeaseCheckpointPersist", Stage.ALPHA, "Requires `LeaseCheckpoint`, and has no additional effect."),
    SET_MEMBER_LOCAL_ADDR(
            "SetMemberLocalAddr",
            Stage.ALPHA,
            "Outgoing peer connections use the member's advertised IP address as their source address."),
    FAST_LEASE_KEEP_ALIVE(
            "FastLeaseKeepAlive",
            Stage.BETA,
            "The leader renews an existing lease without waiting for pending Raft entries to be applied."),
    PRIORITY_REQUEST(
            "PriorityRequest",
            Stage.ALPHA,
            "Lease revocations are accepted even while the member rejects other writes because it is too far behind in applying Raft entries.");

    private enum Stage {
        ALPHA,
        BETA
    }

    private final String text;
    private final Stage stage;
    private final String description;
    private final boolean shared;
    private final String whyRaftOnly;

    FeatureGate(String text, Stage stage, String description) {
        this(text, stage, description, false, "");
    }

    FeatureGate(String text, Stage stage, String description, boolean shared, String whyRaftOnly) {
        this.text = text;
        this.stage = stage;
        this.description = description;
        this.shared = shared;
        this.whyRaftOnly = whyRaftOnly;
    }

    static Optional<FeatureGate> named(String name) {
        return Arrays.stream(values()).filter(gate -> gate.text.equals(name)).findFirst();
    }

    /** Returns the name in {@code --feature-gates}. */
    public String text() {
        return text;
    }

    /** Returns the stage and the effect, in whole sentences. */
    public String description() {
        return (stage == Stage.ALPHA ? "Alpha. " : "Beta. ") + description + (shared ? Setting.SHARED : "");
    }

    /** Returns whether all members must agree on the gate. */
    @API(status = API.Status.INTERNAL)
    public boolean isShared() {
        return shared;
    }

    /** Returns why an instance whose log is in a database rejects the gate; empty if it accepts the gate. */
    @API(status = API.Status.INTERNAL)
    public String whyRaftOnly() {
        return whyRaftOnly;
    }

    /** Returns whether the gate is enabled, given the gates that are set. Those of the stage beta are by default. */
    boolean isEnabled(Map<String, Boolean> given) {
        boolean byStage = stage == Stage.ALPHA ? given.getOrDefault(ALL_ALPHA.text, false) : this != ALL_BETA;
        return given.getOrDefault(text, byStage);
    }

    /** Registers a metric for each gate. */
    @API(status = API.Status.INTERNAL)
    public static void register(Metrics metrics, MemberConfig config) {
        for (FeatureGate gate : values()) {
            int enabled = config.isEnabled(gate) ? 1 : 0;
            metrics.gauge(
                    "etcd_server_feature_enabled",
                    "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
                    () -> enabled,
                    "name",
                    gate.text,
                    "stage",
                    gate.stage.name());
        }
    }
}
