/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * Configuration of a member, in groups.
 *
 * <p>The defaults are those of etcd, except that the member listens on no URL. Settings are changed by copying:
 *
 * <pre>{@code
 * MemberConfig config = MemberConfig.DEFAULTS
 *         .withName("a")
 *         .withStorage(storage -> storage.withDataDir(Path.of("/var/lib/quorate")))
 *         .withClients(clients -> clients.withListenUrls(List.of("http://127.0.0.1:2379")));
 * }</pre>
 *
 * <p>Immutable.
 *
 * @param name human-readable name of the member, unique in its cluster
 * @param storage storage engine, directories and retained files
 * @param cluster how the member joins its cluster, and rules for membership changes
 * @param clients client URLs and connections
 * @param peers peer URLs and transport
 * @param consensus Raft timing and snapshots of the Raft log
 * @param service limits and background work of the key-value service
 * @param maintenance monitoring, corruption checks, backups and defragmentation
 */
@API(status = API.Status.STABLE)
// More than seven components: one per group of settings
public record MemberConfig(
        String name,
        StorageConfig storage,
        ClusterConfig cluster,
        ClientConfig clients,
        PeerConfig peers,
        ConsensusConfig consensus,
        ServiceConfig service,
        MaintenanceConfig maintenance) {
    /** Defaults of etcd, without a URL to listen on. */
    public static final MemberConfig DEFAULTS = new MemberConfig(
            "default",
            StorageConfig.DEFAULTS,
            ClusterConfig.DEFAULTS,
            ClientConfig.DEFAULTS,
            PeerConfig.DEFAULTS,
            ConsensusConfig.DEFAULTS,
            ServiceConfig.DEFAULTS,
            MaintenanceConfig.DEFAULTS);

    /** Returns the initial members with normalized URLs; this member alone if none are given. */
    @API(status = API.Status.INTERNAL)
    public InitialCluster seeds() {
        return cluster.initialMembers()
                .orElseGet(() -> InitialCluster.of(name, peers.advertiseUrls()))
                .normalized();
    }

    /**
     * Returns a copy with another value of {@link #name}.
     *
     * @param value human-readable name of the member, unique in its cluster
     */
    public MemberConfig withName(String value) {
        return new MemberConfig(value, storage, cluster, clients, peers, consensus, service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #storage}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withStorage(UnaryOperator<StorageConfig> change) {
        return new MemberConfig(name, change.apply(storage), cluster, clients, peers, consensus, service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #cluster}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withCluster(UnaryOperator<ClusterConfig> change) {
        return new MemberConfig(name, storage, change.apply(cluster), clients, peers, consensus, service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #clients}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withClients(UnaryOperator<ClientConfig> change) {
        return new MemberConfig(name, storage, cluster, change.apply(clients), peers, consensus, service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #peers}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withPeers(UnaryOperator<PeerConfig> change) {
        return new MemberConfig(name, storage, cluster, clients, change.apply(peers), consensus, service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #consensus}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withConsensus(UnaryOperator<ConsensusConfig> change) {
        return new MemberConfig(name, storage, cluster, clients, peers, change.apply(consensus), service, maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #service}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withService(UnaryOperator<ServiceConfig> change) {
        return new MemberConfig(name, storage, cluster, clients, peers, consensus, change.apply(service), maintenance);
    }

    /**
     * Returns a copy with other settings of {@link #maintenance}.
     *
     * @param change returns the new group for the current one
     */
    public MemberConfig withMaintenance(UnaryOperator<MaintenanceConfig> change) {
        return new MemberConfig(name, storage, cluster, clients, peers, consensus, service, change.apply(maintenance));
    }
}
