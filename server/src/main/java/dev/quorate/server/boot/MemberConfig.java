/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.transport.KeepAlive;
import dev.quorate.server.config.ClusterConfig;
import dev.quorate.server.config.CompactionConfig;
import dev.quorate.server.config.ConsensusConfig;
import dev.quorate.server.config.PeerConfig;
import dev.quorate.server.config.ServiceConfig;
import dev.quorate.server.config.StorageConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Settings of a member in one flat record. {@link #builder} starts with the defaults of etcd, and without ports.
 *
 * @deprecated use {@link dev.quorate.server.config.MemberConfig}, which has all settings and describes them
 */
// More than seven components: released in this form
@Deprecated
@API(status = API.Status.DEPRECATED)
public record MemberConfig(
        String name,
        String storage,
        Path dataDir,
        Optional<Path> walDir,
        List<String> listenClientUrls,
        List<String> advertiseClientUrls,
        List<String> listenPeerUrls,
        List<String> initialAdvertisePeerUrls,
        Optional<InitialCluster> initialCluster,
        ClusterState initialClusterState,
        String initialClusterToken,
        boolean forceNewCluster,
        boolean strictReconfigCheck,
        int maxLearners,
        TlsConfig clientTls,
        TlsConfig peerTls,
        String peerTransport,
        long heartbeatMillis,
        long electionMillis,
        boolean preVote,
        boolean initialElectionTickAdvance,
        long quotaBackendBytes,
        int requestBytesMax,
        int txnOpsMax,
        long concurrentStreamsMax,
        Duration keepAliveMin,
        Duration keepAliveInterval,
        Duration keepAliveTimeout,
        Duration watchProgressInterval,
        long snapshotCount,
        long snapshotCatchUpEntries,
        int walsMax,
        int snapshotsMax,
        AutoCompactionMode autoCompactionMode,
        long autoCompactionRetention,
        int compactionBatchLimit,
        Duration compactionPause,
        boolean leaseCheckpoint,
        boolean unsafeNoSync) {
    public enum AutoCompactionMode {
        PERIODIC,
        REVISION
    }

    public enum ClusterState {
        NEW,
        EXISTING
    }

    public MemberConfig {
        listenPeerUrls = List.copyOf(listenPeerUrls);
        listenClientUrls = List.copyOf(listenClientUrls);
        advertiseClientUrls = List.copyOf(advertiseClientUrls);
        initialAdvertisePeerUrls = List.copyOf(initialAdvertisePeerUrls);
    }

    dev.quorate.server.config.MemberConfig grouped() {
        CompactionConfig compaction = new CompactionConfig(
                CompactionConfig.Mode.valueOf(autoCompactionMode.name()),
                autoCompactionRetention,
                compactionBatchLimit,
                compactionPause);
        return dev.quorate.server.config.MemberConfig.DEFAULTS
                .withName(name)
                .withStorage(now ->
                        new StorageConfig(storage, dataDir, walDir, walsMax, snapshotsMax, unsafeNoSync, now.commits()))
                .withCluster(now -> new ClusterConfig(
                        initialCluster.map(InitialCluster::grouped),
                        ClusterConfig.State.valueOf(initialClusterState.name()),
                        initialClusterToken,
                        forceNewCluster,
                        strictReconfigCheck,
                        maxLearners,
                        now.discovery()))
                .withClients(now -> now.withListenUrls(listenClientUrls)
                        .withAdvertiseUrls(advertiseClientUrls)
                        .withTls(clientTls.grouped())
                        .withConcurrentStreamsMax(concurrentStreamsMax)
                        .withKeepAlive(new KeepAlive(keepAliveMin, keepAliveInterval, keepAliveTimeout)))
                .withPeers(now -> new PeerConfig(
                        listenPeerUrls, initialAdvertisePeerUrls, peerTls.grouped(), peerTransport, now.sockets()))
                .withConsensus(now -> new ConsensusConfig(
                        heartbeatMillis,
                        electionMillis,
                        preVote,
                        initialElectionTickAdvance,
                        snapshotCount,
                        snapshotCatchUpEntries))
                .withService(now -> new ServiceConfig(
                        quotaBackendBytes,
                        requestBytesMax,
                        txnOpsMax,
                        watchProgressInterval,
                        now.leases().withCheckpoint(leaseCheckpoint),
                        compaction,
                        now.auth()));
    }

    public static Builder builder() {
        return new Builder();
    }

    public static final class Builder {
        private String name = "default";
        private String storage = "rocksdb";
        private Path dataDir = Path.of("default.etcd");
        private Optional<Path> walDir = Optional.empty();
        private List<String> listenClientUrls = List.of();
        private List<String> advertiseClientUrls = List.of();
        private List<String> listenPeerUrls = List.of();
        private List<String> initialAdvertisePeerUrls = List.of("http://localhost:2380");
        private Optional<InitialCluster> initialCluster = Optional.empty();
        private ClusterState initialClusterState = ClusterState.NEW;
        private String initialClusterToken = "etcd-cluster";
        private boolean forceNewCluster = false;
        private boolean strictReconfigCheck = true;
        private int maxLearners = 1;
        private TlsConfig clientTls = TlsConfig.NONE;
        private TlsConfig peerTls = TlsConfig.NONE;
        private String peerTransport = "http";
        private long heartbeatMillis = 100;
        private long electionMillis = 1000;
        private boolean preVote = true;
        private boolean initialElectionTickAdvance = true;
        private long quotaBackendBytes = 0;
        private int requestBytesMax = 1_572_864;
        private int txnOpsMax = 128;
        private long concurrentStreamsMax = 0xFFFF_FFFFL;
        private Duration keepAliveMin = Duration.ofSeconds(5);
        private Duration keepAliveInterval = Duration.ofHours(2);
        private Duration keepAliveTimeout = Duration.ofSeconds(20);
        private Duration watchProgressInterval = Duration.ofMinutes(10);
        private long snapshotCount = 10_000;
        private long snapshotCatchUpEntries = 5_000;
        private int walsMax = 5;
        private int snapshotsMax = 5;
        private AutoCompactionMode autoCompactionMode = AutoCompactionMode.PERIODIC;
        private long autoCompactionRetention = 0;
        private int compactionBatchLimit = 1000;
        private Duration compactionPause = Duration.ZERO;
        private boolean leaseCheckpoint = false;
        private boolean unsafeNoSync = false;

        private Builder() {}

        public Builder name(String value) {
            name = value;
            return this;
        }

        public Builder storage(String value) {
            storage = value;
            return this;
        }

        public Builder dataDir(Path value) {
            dataDir = value;
            return this;
        }

        public Builder walDir(Optional<Path> value) {
            walDir = value;
            return this;
        }

        public Builder listenClientUrls(List<String> value) {
            listenClientUrls = value;
            return this;
        }

        public Builder advertiseClientUrls(List<String> value) {
            advertiseClientUrls = value;
            return this;
        }

        public Builder listenPeerUrls(List<String> value) {
            listenPeerUrls = value;
            return this;
        }

        public Builder initialAdvertisePeerUrls(List<String> value) {
            initialAdvertisePeerUrls = value;
            return this;
        }

        public Builder initialCluster(Optional<InitialCluster> value) {
            initialCluster = value;
            return this;
        }

        public Builder initialClusterState(ClusterState value) {
            initialClusterState = value;
            return this;
        }

        public Builder initialClusterToken(String value) {
            initialClusterToken = value;
            return this;
        }

        public Builder forceNewCluster(boolean value) {
            forceNewCluster = value;
            return this;
        }

        public Builder strictReconfigCheck(boolean value) {
            strictReconfigCheck = value;
            return this;
        }

        public Builder maxLearners(int value) {
            maxLearners = value;
            return this;
        }

        public Builder clientTls(TlsConfig value) {
            clientTls = value;
            return this;
        }

        public Builder peerTls(TlsConfig value) {
            peerTls = value;
            return this;
        }

        public Builder peerTransport(String value) {
            peerTransport = value;
            return this;
        }

        public Builder heartbeatMillis(long value) {
            heartbeatMillis = value;
            return this;
        }

        public Builder electionMillis(long value) {
            electionMillis = value;
            return this;
        }

        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        public Builder initialElectionTickAdvance(boolean value) {
            initialElectionTickAdvance = value;
            return this;
        }

        public Builder quotaBackendBytes(long value) {
            quotaBackendBytes = value;
            return this;
        }

        public Builder requestBytesMax(int value) {
            requestBytesMax = value;
            return this;
        }

        public Builder txnOpsMax(int value) {
            txnOpsMax = value;
            return this;
        }

        public Builder concurrentStreamsMax(long value) {
            concurrentStreamsMax = value;
            return this;
        }

        public Builder keepAliveMin(Duration value) {
            keepAliveMin = value;
            return this;
        }

        public Builder keepAliveInterval(Duration value) {
            keepAliveInterval = value;
            return this;
        }

        public Builder keepAliveTimeout(Duration value) {
            keepAliveTimeout = value;
            return this;
        }

        public Builder watchProgressInterval(Duration value) {
            watchProgressInterval = value;
            return this;
        }

        public Builder snapshotCount(long value) {
            snapshotCount = value;
            return this;
        }

        public Builder snapshotCatchUpEntries(long value) {
            snapshotCatchUpEntries = value;
            return this;
        }

        public Builder walsMax(int value) {
            walsMax = value;
            return this;
        }

        public Builder snapshotsMax(int value) {
            snapshotsMax = value;
            return this;
        }

        public Builder autoCompactionMode(AutoCompactionMode value) {
            autoCompactionMode = value;
            return this;
        }

        public Builder autoCompactionRetention(long value) {
            autoCompactionRetention = value;
            return this;
        }

        public Builder compactionBatchLimit(int value) {
            compactionBatchLimit = value;
            return this;
        }

        public Builder compactionPause(Duration value) {
            compactionPause = value;
            return this;
        }

        public Builder leaseCheckpoint(boolean value) {
            leaseCheckpoint = value;
            return this;
        }

        public Builder unsafeNoSync(boolean value) {
            unsafeNoSync = value;
            return this;
        }

        public MemberConfig build() {
            return new MemberConfig(
                    name,
                    storage,
                    dataDir,
                    walDir,
                    listenClientUrls,
                    advertiseClientUrls,
                    listenPeerUrls,
                    initialAdvertisePeerUrls,
                    initialCluster,
                    initialClusterState,
                    initialClusterToken,
                    forceNewCluster,
                    strictReconfigCheck,
                    maxLearners,
                    clientTls,
                    peerTls,
                    peerTransport,
                    heartbeatMillis,
                    electionMillis,
                    preVote,
                    initialElectionTickAdvance,
                    quotaBackendBytes,
                    requestBytesMax,
                    txnOpsMax,
                    concurrentStreamsMax,
                    keepAliveMin,
                    keepAliveInterval,
                    keepAliveTimeout,
                    watchProgressInterval,
                    snapshotCount,
                    snapshotCatchUpEntries,
                    walsMax,
                    snapshotsMax,
                    autoCompactionMode,
                    autoCompactionRetention,
                    compactionBatchLimit,
                    compactionPause,
                    leaseCheckpoint,
                    unsafeNoSync);
        }
    }
}
