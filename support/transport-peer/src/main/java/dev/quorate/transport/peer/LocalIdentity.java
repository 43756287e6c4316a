/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.logging.Logs;
import dev.quorate.logging.Repeats;
import dev.quorate.raft.spi.PeerIdentity;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Identity of this member as sent with each request, and the check of the identity of other members. Transports add the
 * encoding. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/util.go}, {@code rafthttp/http.go}.
 */
@API(status = API.Status.INTERNAL)
public class LocalIdentity {
    /** Answer to a member whose version is too old or too new. */
    public static final String INCOMPATIBLE_VERSION = "incompatible version";

    /** Answer to a member of another cluster. */
    public static final String CLUSTER_MISMATCH = "cluster ID mismatch";

    /** Answer to a member that was removed from the cluster. */
    public static final String MEMBER_REMOVED = "the member has been permanently removed from the cluster";

    /** Cluster id of an instance that waits to join. That it rejects members is no reason for a warning. */
    public static final String NO_CLUSTER = "0";

    /** Version assumed for a member that sends no version: etcd before 2.1. */
    private static final String OLDEST_VERSION = "2.0.0";

    private static final Logger LOG = Logs.of(LocalIdentity.class);

    private final PeerIdentity identity;
    private final Repeats rejections = new Repeats();

    /**
     * Identity that another member has sent.
     *
     * @param memberId id in hexadecimal digits; null if absent
     * @param clusterId id in hexadecimal digits; null if absent
     * @param version server version; null if absent
     * @param minClusterVersion oldest supported cluster version; null if absent
     */
    public record Remote(
            @Nullable String memberId,
            @Nullable String clusterId,
            @Nullable String version,
            @Nullable String minClusterVersion) {}

    /**
     * Creates an identity.
     *
     * @param identity this member
     * @throws IllegalArgumentException if a version is malformed
     */
    protected LocalIdentity(PeerIdentity identity) {
        this.identity = identity;
        requireValid(identity.version());
        requireValid(identity.minClusterVersion());
    }

    private static void requireValid(String version) {
        if (minorVersion(version) < 0) {
            throw new IllegalArgumentException("malformed version of a peer transport: " + version);
        }
    }

    /**
     * Returns the id of this member.
     *
     * @return unsigned
     */
    public final long localId() {
        return identity.memberId();
    }

    /**
     * Returns the id of this member as it is sent and logged.
     *
     * @return hexadecimal digits
     */
    public final String memberId() {
        return Long.toHexString(identity.memberId());
    }

    /**
     * Returns the id of the cluster as it is sent and logged.
     *
     * @return hexadecimal digits
     */
    public final String clusterId() {
        return Long.toHexString(identity.clusterId());
    }

    /**
     * Returns the version of this server.
     *
     * @return such as {@code 3.7.1}
     */
    public final String version() {
        return identity.version();
    }

    /**
     * Returns the oldest cluster version that this server supports.
     *
     * @return such as {@code 3.0.0}
     */
    protected final String minClusterVersion() {
        return identity.minClusterVersion();
    }

    /**
     * Checks version and cluster of another member.
     *
     * @param remote the other member
     * @return {@link #INCOMPATIBLE_VERSION} or {@link #CLUSTER_MISMATCH} if it is rejected
     */
    protected final Optional<String> reject(Remote remote) {
        if (minorVersion(orOldest(remote.version())) < minorVersion(identity.minClusterVersion())
                || minorVersion(orOldest(remote.minClusterVersion())) > minorVersion(identity.version())) {
            warn("failed version compatibility check", remote);
            return Optional.of(INCOMPATIBLE_VERSION);
        }
        if (!clusterId().equals(remote.clusterId())) {
            if (identity.clusterId() != 0) { // an instance that waits to join is called by its former peers
                warn("request cluster ID mismatch", remote);
            }
            return Optional.of(CLUSTER_MISMATCH);
        }
        return Optional.empty();
    }

    /** Returns the reason to report for a peer's rejection, given the cluster id in its answer. */
    public static String reasonOf(String rejection, @Nullable String remoteClusterId) {
        return NO_CLUSTER.equals(remoteClusterId) && rejection.contains(CLUSTER_MISMATCH)
                ? "it is starting, and has not joined a cluster yet; its server log says what it waits for"
                : rejection;
    }

    /**
     * Logs that another member was rejected.
     *
     * @param text the reason
     * @param remote the other member
     */
    protected final void warn(String text, Remote remote) {
        LOG.atLevel(rejections.levelOf(text + remote))
                .addKeyValue("local-member-id", memberId())
                .addKeyValue("local-member-cluster-id", clusterId())
                .addKeyValue("local-member-server-version", identity.version())
                .addKeyValue("local-member-server-minimum-cluster-version", identity.minClusterVersion())
                .addKeyValue("remote-peer-server-name", remote.memberId())
                .addKeyValue("remote-peer-server-version", remote.version())
                .addKeyValue("remote-peer-server-minimum-cluster-version", remote.minClusterVersion())
                .addKeyValue("remote-peer-cluster-id", remote.clusterId())
                .log(text);
    }

    private static String orOldest(@Nullable String version) {
        return version == null || version.isEmpty() ? OLDEST_VERSION : version;
    }

    /**
     * Returns whether a server has the message streams that etcd introduced in version 2.1.
     *
     * @param version version of the server; null if it has sent none
     * @return false if it is older
     */
    public static boolean supportsStreams(@Nullable String version) {
        return minorVersion(orOldest(version)) > minorVersion(OLDEST_VERSION);
    }

    /** Returns major and minor version as one comparable number; -1 if the text is malformed. */
    private static int minorVersion(String version) {
        String[] parts = version.split("\\.", 3);
        try {
            return parts.length < 2 ? -1 : Integer.parseInt(parts[0]) * 1000 + Integer.parseInt(parts[1]);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /**
     * Parses the id of a member or a cluster.
     *
     * @param hex hexadecimal digits, or null
     * @return the id; empty if the text is absent or malformed
     */
    public static Optional<Long> parseId(@Nullable String hex) {
        try {
            return hex == null || hex.isEmpty() || hex.charAt(0) == '+' || hex.charAt(0) == '-'
                    ? Optional.empty()
                    : Optional.of(Long.parseUnsignedLong(hex, 16));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }
}
