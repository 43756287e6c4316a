/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Metrics;
import dev.quorate.membership.Membership;
import dev.quorate.membership.ServerVersion;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Gauges with one label set per known member and per cluster version. Label sets are registered when they first occur.
 * The gauge of an old version reports 0. Confined to the apply thread.
 */
final class MembershipMetrics {
    private final Membership membership;
    private final Metrics metrics;
    private final String local;
    private final Set<Long> registeredMembers = new HashSet<>();
    private final Set<String> registeredVersions = new HashSet<>();

    MembershipMetrics(Membership membership, Metrics metrics, long memberId) {
        this.membership = membership;
        this.metrics = metrics;
        this.local = Long.toHexString(memberId);
    }

    /** Registers the gauges of new members and of a new cluster version. */
    void registerNew() {
        for (Member member : membership.members()) {
            // The instances of a shared log are no peers, and each process has a new ID.
            if (!member.peerUrls().isEmpty() && registeredMembers.add(member.id())) {
                metrics.gauge(
                        "etcd_network_known_peers",
                        "The current number of known peers.",
                        () -> membership.member(member.id()) == null ? 0 : 1,
                        "Local",
                        local,
                        "Remote",
                        Long.toHexString(member.id()));
            }
        }
        String version = clusterVersion();
        if (!version.isEmpty() && registeredVersions.add(version)) {
            metrics.gauge(
                    "etcd_cluster_version",
                    "Which version is running. 1 for 'cluster_version' label with current cluster version",
                    () -> clusterVersion().equals(version) ? 1 : 0,
                    "cluster_version",
                    version);
        }
    }

    /** Removes the series of removed members from all metrics. Called after the transport has removed its peers. */
    void removeSeriesOfRemovedMembers() {
        registeredMembers.removeIf(membership::isRemoved);
        for (String label : List.of("To", "From", "Local", "Remote")) {
            metrics.removeSeries(
                    label, id -> id.matches("[0-9a-f]{1,16}") && membership.isRemoved(Long.parseUnsignedLong(id, 16)));
        }
    }

    private String clusterVersion() {
        ServerVersion version = ServerVersion.parse(membership.clusterVersion());
        return version == null ? "" : version.major() + "." + version.minor();
    }
}
