/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.membership.ServerVersion;
import dev.quorate.membership.VersionDecision;
import dev.quorate.schema.VersionsRecord;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Recognizes etcd below 3.5, beside which a member must not start. Such an etcd panics when it applies the entry that
 * publishes a member or sets the cluster version, and again at each restart, because the entry is committed.
 *
 * <p>Also recognizes the later patch releases that apply transactions by other rules than Quorate: they skip some
 * permission checks, and accept a nested put during the alarm {@code NOSPACE}.
 */
@API(status = API.Status.INTERNAL)
public final class OldEtcd {
    /** Timeout for the version of a peer. A peer that does not answer counts as stopped. */
    public static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final ServerVersion FIRST_SUPPORTED = new ServerVersion(3, 5, 0);

    /** The first release of each series that has Quorate's rules. */
    private static final List<ServerVersion> FIRST_AGREEING =
            List.of(new ServerVersion(3, 5, 33), new ServerVersion(3, 6, 14), new ServerVersion(3, 7, 1));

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
        String server = serverOf(versions);
        return isOld(server)
                ? Optional.of("member " + Long.toHexString(peerId) + " runs etcd " + server + ", and etcd below 3.5"
                        + " crashes beside a Quorate member. Upgrade etcd to 3.5 or later on all members first, or"
                        + " stop all members and then start Quorate on each")
                : Optional.empty();
    }

    /** Describes the risk, if a peer has answered with a patch release that has other rules. */
    public static Optional<String> risk(long peerId, Bytes versions) {
        ServerVersion server = ServerVersion.parse(serverOf(versions));
        return FIRST_AGREEING.stream()
                .filter(first ->
                        server != null && server.cluster().equals(first.cluster()) && server.compareTo(first) < 0)
                .findFirst()
                .map(first -> "member " + Long.toHexString(peerId) + " runs etcd " + server + ", and before " + first
                        + " etcd acknowledges some transactions that Quorate drops");
    }

    /** Returns the message that ends a switch because of a {@link #risk}. */
    public static String refusalOf(String risk) {
        return risk
                + ". Update etcd on all members first, or stop all members and then start Quorate on each, or accept"
                + " the risk with --allow-old-etcd. There is no risk without authentication and nested transactions, as"
                + " under Kubernetes. This startup has changed no data";
    }

    private static String serverOf(Bytes versions) {
        try {
            return VersionsRecord.decode(versions).server();
        } catch (IllegalArgumentException malformed) {
            return "";
        }
    }
}
