/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.discovery.ClusterDiscovery;
import dev.quorate.api.discovery.DiscoverySettings;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.text.FailureText;
import dev.quorate.membership.MemberIds;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Replaces the initial members in a configuration by those that discovery finds. */
final class DiscoveredCluster {
    private DiscoveredCluster() {}

    /**
     * Returns the configuration with its initial members. Waits until all members have registered.
     *
     * @throws BootException if the discovery fails
     */
    static MemberConfig resolve(MemberConfig config, Adapters adapters) {
        DiscoverySettings settings = config.discovery();
        if (settings.hasRegistry()) {
            return join(config, settings, adapters);
        }
        if (settings.domain().isEmpty()) {
            return config;
        }
        try {
            String found =
                    discovery(adapters).lookUp(settings, config.name(), config.get(Flags.INITIAL_ADVERTISE_PEER_URLS));
            return config.with(Flags.INITIAL_CLUSTER, Optional.of(InitialCluster.parse(found)));
        } catch (IOException e) {
            throw new BootException("error setting up initial cluster: " + FailureText.of(e), e);
        }
    }

    private static MemberConfig join(MemberConfig config, DiscoverySettings settings, Adapters adapters) {
        if (config.get(Flags.INITIAL_CLUSTER_STATE) == Flags.ClusterState.EXISTING) {
            throw new BootException("discovery URL should not be set when joining existing initial cluster");
        }
        InitialCluster self = InitialCluster.of(config.name(), config.get(Flags.INITIAL_ADVERTISE_PEER_URLS))
                .normalized();
        List<String> urls = self.members().values().iterator().next();
        InitialCluster found;
        try {
            long id = MemberIds.ofMember(urls, settings.clusterToken());
            found = InitialCluster.parse(discovery(adapters).join(settings, id, self.toString()));
        } catch (IOException e) {
            throw new BootException("failed to join discovery cluster (" + FailureText.of(e) + ")", e);
        }
        if (found.hasDuplicateUrl()) {
            throw new BootException("discovery cluster " + found + " has duplicate url");
        }
        return config.with(Flags.INITIAL_CLUSTER, Optional.of(found))
                .with(Flags.INITIAL_CLUSTER_TOKEN, settings.clusterToken());
    }

    private static ClusterDiscovery discovery(Adapters adapters) {
        return adapters.first(ClusterDiscovery.class)
                .orElseThrow(() ->
                        new BootException("no module on the class path can discover a cluster: add quorate-discovery"));
    }
}
