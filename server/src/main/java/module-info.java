/* SPDX-License-Identifier: Apache-2.0 */
/** A member that runs inside an application. */
module dev.quorate.server {
    requires transitive dev.quorate.api;
    requires dev.quorate.files;
    requires transitive dev.quorate.library;
    requires dev.quorate.log.shared;
    requires transitive dev.quorate.member;
    requires dev.quorate.mvcc;
    requires dev.quorate.raft;
    requires transitive dev.quorate.raft.spi;
    requires org.slf4j;
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    exports dev.quorate.server.boot;
    exports dev.quorate.server.embed;
    exports dev.quorate.server.offline to
            dev.quorate.ctl,
            dev.quorate.migrate;
    exports dev.quorate.server.feature.backup to
            dev.quorate.ctl;
    exports dev.quorate.server.feature.backup.segment to
            dev.quorate.ctl;
    exports dev.quorate.server.feature.backup.store to
            dev.quorate.ctl;
    exports dev.quorate.server.datadir to
            dev.quorate.ctl,
            dev.quorate.dist,
            dev.quorate.migrate;
    exports dev.quorate.server.timeline to
            dev.quorate.ctl;

    uses dev.quorate.api.discovery.ClusterDiscovery;
    uses dev.quorate.api.platform.Metrics;
    uses dev.quorate.api.security.CredentialProvider;
    uses dev.quorate.api.security.TlsProvider;
    uses dev.quorate.api.snapshot.SnapshotFormat;
    uses dev.quorate.api.storage.StorageEngineProvider;
    uses dev.quorate.api.transport.ApiTransport;
    uses dev.quorate.api.transport.MetricsEndpoint;
    uses dev.quorate.raft.spi.LogDatabase.Provider;
    uses dev.quorate.raft.spi.PeerTransportProvider;

    provides dev.quorate.spi.StoreProvider with
            dev.quorate.server.embed.EmbeddedProvider;
}
