/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.membership.ServerVersion;
import dev.quorate.membership.VersionDecision;
import dev.quorate.schema.VersionsRecord;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Recognizes etcd below 3.5, beside which a member must not start. Such an etcd panics when it applies the entry that
 * publishes a member or sets the cluster version, and again at each restart, because the entry is committed.
 */
@API(status = API.Status.INTERNAL)
public final class OldEtcd {
    /** Timeout for the version of a peer. A peer that does not answer counts as stopped. */
    public static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final ServerVersion FIRST_SUPPORTED = new ServerVersion(3, 5, 0);

    private OldEtcd() {}

    /** Returns whether a cluster with this stored version may have such a member. */
    public static boolean isPossibleAt(String clusterVersion) {
        return isUnknown(clusterVersion) || isOld(clusterVersion);
    }

    /** Returns whether a stored cluster version says nothing about the members, as in a new cluster. */
    public static boolean isUnknown(String clusterVersion) {
        ServerVersion version = ServerVersion.parse(clusterVersion);
        return version == null || version.equals(VersionDecision.MIN_CLUSTER_VERSION);
    }

    /** Returns whether a version is valid and below 3.5. */
    public static boolean isOld(String version) {
        ServerVersion parsed = ServerVersion.parse(version);
        return parsed != null && parsed.compareTo(FIRST_SUPPORTED) < 0;
    }

    /**
     * Returns the message that ends the startup, if a peer has answered with a server version below 3.5.
     *
     * @param versions an encoded {@link VersionsRecord}; anything else counts as no answer
     */
    public static Optional<String> refusal(long peerId, Bytes versions) {
        String server;
        try {
            server = VersionsRecord.decode(versions).server();
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
        return isOld(server)
                ? Optional.of("member " + Long.toHexString(peerId) + " runs etcd " + server + ", and etcd below 3.5"
                        + " crashes beside a Quorate member. Upgrade etcd to 3.5 or later on all members first, or"
                        + " stop all members and then start Quorate on each")
                : Optional.empty();
    }
}
