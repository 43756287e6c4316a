/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.membership;

import dev.quorate.api.model.DowngradeInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides on the cluster version: the version of the oldest server in the cluster. It only decreases during a
 * downgrade. Source: etcd v3.7.1, {@code server/etcdserver/version/monitor.go}.
 */
@API(status = API.Status.INTERNAL)
public final class VersionDecision {
    /** The cluster version until the versions of all members are known. */
    public static final ServerVersion MIN_CLUSTER_VERSION = new ServerVersion(3, 0, 0);

    private VersionDecision() {}

    /**
     * Decides on the next cluster version.
     *
     * @param decided the current cluster version; empty if there is none
     * @param servers the server version of each member; empty for a member that did not answer
     * @param downgrade the current downgrade
     * @return the new cluster version; empty if it does not change
     * @throws IllegalStateException if the target version of the downgrade is invalid
     */
    public static Optional<ServerVersion> of(String decided, Collection<String> servers, DowngradeInfo downgrade) {
        ServerVersion cluster = ServerVersion.parse(decided);
        ServerVersion least = least(servers);
        if (cluster == null) {
            return Optional.of(least == null ? MIN_CLUSTER_VERSION : least.cluster());
        }
        if (least == null) {
            return Optional.empty();
        }
        if (downgrade.enabled()) {
            return downgraded(cluster, least.cluster(), downgrade);
        }
        return least.major() == cluster.major() && least.cluster().compareTo(cluster.cluster()) > 0
                ? Optional.of(least.cluster())
                : Optional.empty();
    }

    private static Optional<ServerVersion> downgraded(
            ServerVersion cluster, ServerVersion least, DowngradeInfo downgrade) {
        ServerVersion target = ServerVersion.parse(downgrade.targetVersion());
        if (cluster.equals(target)) {
            return Optional.empty();
        }
        if (target == null || !target.equals(cluster.downgraded()) || !target.equals(least.downgraded())) {
            throw new IllegalStateException("invalid downgrade target");
        }
        return Optional.of(target);
    }

    private static @Nullable ServerVersion least(Collection<String> servers) {
        List<ServerVersion> versions = new ArrayList<>();
        for (String server : servers) {
            ServerVersion version = ServerVersion.parse(server);
            if (version == null) {
                return null;
            }
            versions.add(version);
        }
        return versions.stream().min(ServerVersion::compareTo).orElse(null);
    }
}
