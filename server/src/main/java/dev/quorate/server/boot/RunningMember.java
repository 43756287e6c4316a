/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.security.Tls;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.CallTracer;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.api.transport.MetricsEndpoint;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.log.Logs;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.node.Workers;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.server.app.Member;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.audit.AuditLog;
import dev.quorate.server.autopilot.Actions;
import dev.quorate.server.autopilot.AutopilotException;
import dev.quorate.server.autopilot.BlockingJoin;
import dev.quorate.server.autopilot.InstanceFolder;
import dev.quorate.server.autopilot.LocalInstance;
import dev.quorate.server.autopilot.MemberAutopilot;
import dev.quorate.server.autopilot.SeedCalls;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.MonitoringConfig;
import dev.quorate.server.config.SocketConfig;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.node.MemberAssembly;
import dev.quorate.server.node.PeerMetrics;
import dev.quorate.server.node.RaftBootstrap;
import dev.quorate.server.runtime.Credentials;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.MemberSettings;
import dev.quorate.server.runtime.StartSteps;
import dev.quorate.server.runtime.StartWaits;
import dev.quorate.server.runtime.SystemClock;
import dev.quorate.server.runtime.Threads;
import dev.quorate.server.space.HistoryLimit;
import dev.quorate.server.space.SpaceCare;
import dev.quorate.server.space.Volume;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Life cycle of a member: finds the adapters on the class path, opens storage and ports, and starts and closes the
 * member.
 *
 * <pre>
 * launch ──► ports reserved ──► peer port open, Raft runs ──► leader elected, name published ──► client ports open: ready
 * </pre>
 *
 * <p>A member of a cluster becomes ready when a majority runs. It waits for that without a time limit. With the
 * autopilot, an instance without data already waits in {@code launch}, until it has a cluster.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.EXPERIMENTAL)
public final class RunningMember implements AutoCloseable {
    private static final Logger LOG = Logs.of(RunningMember.class);

    /** Lowest cluster version that this member can join. */
    private static final String MIN_CLUSTER_VERSION = "3.0.0";

    private final MemberConfig config;
    private final Clock clock = new SystemClock();
    private final Metrics metrics;
    private final Adapters adapters;
    private final MemoryBudget memory;
    private final V2Data v2;
    private final StartSteps steps = new StartSteps(clock);
    private final OpenParts parts = new OpenParts();
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final ClientPorts clients;
    private final ReservedPorts peerPorts;
    private final ReservedPorts metricsPorts;
    private final Object closing = new Object();
    private final FaultHandler faults = new Faults();
    private volatile @Nullable Member member;
    private volatile @Nullable MemberAutopilot pilot;
    private volatile @Nullable SpaceCare space;

    private RunningMember(MemberConfig config, Metrics metrics, boolean discardV2Data, Adapters adapters) {
        this.adapters = adapters;
        this.v2 = new V2Data(config.storage(), discardV2Data);
        this.config = config;
        this.metrics = metrics;
        memory = budgetOf(config.service().memoryBytes());
        memory.register(metrics);
        clients = new ClientPorts(config.service().watchProgressInterval(), newReservation());
        peerPorts = newReservation();
        metricsPorts = newReservation();
    }

    private static MemoryBudget budgetOf(long bytes) {
        if (bytes != 0 && bytes < MemoryBudget.BYTES_MIN) {
            throw new BootException(
                    "--memory-budget-bytes must be 0 or at least " + MemoryBudget.BYTES_MIN + ", not " + bytes);
        }
        return bytes == 0 ? MemoryBudget.ofJvm() : MemoryBudget.ofJvm(bytes);
    }

    private ReservedPorts newReservation() {
        return parts.own(new ReservedPorts(
                config.peers().sockets().reusePort(), config.storage().dataDir()));
    }

    /**
     * Starts a member and waits until it serves clients. In a cluster this takes until a majority of the members run,
     * so a program that starts several members has to {@linkplain #launch launch} them.
     *
     * @param config configuration of the member
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember start(MemberConfig config) {
        return launch(config).awaitReady();
    }

    /**
     * Starts a member and waits until it is ready.
     *
     * @deprecated use {@link #start(MemberConfig)} with the configuration of {@link dev.quorate.server.config}
     */
    @Deprecated
    public static RunningMember start(dev.quorate.server.boot.MemberConfig config) {
        return start(config.grouped());
    }

    /**
     * Starts a member without waiting for other members.
     *
     * @deprecated use {@link #launch(MemberConfig)} with the configuration of {@link dev.quorate.server.config}
     */
    @Deprecated
    public static RunningMember launch(dev.quorate.server.boot.MemberConfig config) {
        return launch(config.grouped());
    }

    /**
     * Waits until the member serves clients.
     *
     * @throws BootException if the member fails or the thread is interrupted before; the member is closed then
     */
    public RunningMember awaitReady() {
        try {
            ready.get();
            return this;
        } catch (ExecutionException e) {
            close();
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw cause instanceof BootException reason
                    ? reason
                    : new BootException(FailureText.withRemedy(cause), cause);
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
            throw new BootException("the start of the member was interrupted", e);
        }
    }

    /**
     * Starts a member without waiting for other members. When this method returns, its peer port is open; clients are
     * served when it is {@linkplain #ready ready}. Metrics go to the implementation on the class path, if there is one.
     *
     * @param config configuration of the member
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember launch(MemberConfig config) {
        return launch(config, Adapters.INSTALLED.first(Metrics.class).orElse(Metrics.NONE));
    }

    /**
     * Starts a member without waiting for other members, see {@link #launch(MemberConfig)}.
     *
     * @param config configuration of the member
     * @param metrics receives the measurements
     * @return the member; the caller closes it
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    public static RunningMember launch(MemberConfig config, Metrics metrics) {
        return launch(config, metrics, false);
    }

    /**
     * Starts a member without waiting for other members, see {@link #launch(MemberConfig)}.
     *
     * @param discardV2Data whether to discard keys and users of etcd's v2 store, in the data directory or from a
     *     leader; otherwise they are refused
     * @throws BootException if the member cannot start; everything it had opened is closed again
     */
    @API(status = API.Status.INTERNAL)
    public static RunningMember launch(MemberConfig config, Metrics metrics, boolean discardV2Data) {
        return launch(config, metrics, discardV2Data, Adapters.INSTALLED, new StartWaits());
    }

    /** Starts a member with the adapters of an embedding program, which can end its waits for other machines. */
    @API(status = API.Status.INTERNAL)
    public static RunningMember launch(
            MemberConfig config, Metrics metrics, boolean discardV2Data, Adapters adapters, StartWaits waits) {
        try {
            ConfigRules.check(config);
        } catch (IllegalArgumentException e) {
            throw new BootException(FailureText.withRemedy(e), e);
        }
        RunningMember running = new RunningMember(config, metrics, discardV2Data, adapters);
        try {
            DataDir.checkComplete(config.storage().dataDir()); // before self-signed certificates are written there
            running.boot(waits);
            return running;
        } catch (StorageException
                | AutopilotException
                | SnapshotException
                | WalDamagedException
                | UncheckedIOException
                | IllegalArgumentException e) {
            running.close();
            throw new BootException(FailureText.withRemedy(e), e);
        } catch (RuntimeException | Error e) {
            running.close();
            Optional<BootException> conflict = LibraryConflict.in(e);
            if (conflict.isPresent()) {
                throw conflict.get();
            }
            throw e;
        }
    }

    private Optional<PeerTransportProvider> peerProvider() {
        return config.peers().listenUrls().isEmpty()
                ? Optional.empty()
                : PeerTransports.named(config.peers().transport(), adapters);
    }

    private void reservePorts(Optional<PeerTransportProvider> provider) {
        if (provider.isPresent() && provider.get().listensOnSockets()) {
            peerPorts.reserve(config.peers().listenUrls());
        }
        clients.reserve(config.clients(), adapters);
        metricsPorts.reserve(config.clients().metricsUrls());
    }

    private record Certificates(
            @Nullable Tls clients,
            @Nullable Tls metrics,
            @Nullable PeerTls peers) {}

    /** A wrong certificate is reported before a port in use, as in etcd, unless loading writes a self-signed one. */
    private Certificates loadCertificatesAndReservePorts(Optional<PeerTransportProvider> provider) {
        boolean writes = config.clients().tls().auto() || config.peers().tls().auto();
        if (writes) {
            reservePorts(provider);
        }
        TlsSetup setup = new TlsSetup(config, clock, adapters);
        Certificates certificates = new Certificates(setup.forClients(), setup.forMetrics(), setup.forPeers());
        if (!writes) {
            reservePorts(provider);
        }
        parts.own(setup.monitor(metrics, faults));
        return certificates;
    }

    /** Ports, certificates and keys come first, so that a wrong setting leaves no data and reaches no peer. */
    private void boot(StartWaits waits) {
        Optional<PeerTransportProvider> provider = peerProvider();
        Certificates certificates = loadCertificatesAndReservePorts(provider);
        PeerTls peerTls = certificates.peers();
        Threads threads = parts.own(new Threads(faults));
        Credentials credentials = CredentialSetup.load(config.service().auth(), threads.passwords(), adapters);
        CredentialSetup.warnAboutTokens(config);
        steps.completed("load certificates and reserve ports");
        long requestNanos = TimeUnit.MILLISECONDS.toNanos(config.consensus().requestTimeoutMillis());
        RemoteMembers remote =
                new RemoteMembers(provider.orElse(null), peerTls, peerSockets(), requestNanos, adapters, waits);
        Actions actions = new Actions(metrics, config.cluster().autopilot().enabled() ? openAuditLog(threads) : null);
        SeedCalls seeds = arrive(
                remote,
                threads,
                actions,
                waits,
                id -> newPeerTransport(provider, new ClusterBootstrap.Identity(id, 0), peerTls, PeerObserver.NONE));
        StoredMember stored = openStorage(() -> seeds == null
                ? ClusterBootstrap.of(config, remote)
                : ClusterBootstrap.of(config, seeds.self().stored()));
        steps.completed("open storage and read log");
        parts.own(threads); // again, to be closed before the storage that its tasks read
        SnapshotFormat format = adapters.first(SnapshotFormat.class).orElse(null);
        if (format == null && provider.isPresent()) {
            LOG.warn("this member cannot send or receive a snapshot, which a new or lagging member needs:"
                    + " add quorate-storage-bbolt");
        }
        MemberAssembly.Ports ports = new MemberAssembly.Ports(
                new Environment(
                        clock,
                        metrics,
                        threads.timer(),
                        threads.pools(),
                        format,
                        credentials,
                        actions.audit() == null ? openAuditLog(threads) : actions.audit(),
                        faults,
                        memory),
                stored.engine(),
                parts.own(stored.receivedSnapshots(format)),
                openPeerTransport(provider, stored.identity(), peerTls),
                threads.ticks(),
                electionRandom(stored.identity()),
                (name, work) -> Workers.THREADS.make(name, faults.guard(work)));
        MemberBackups backups = MemberBackups.of(
                config,
                stored.identity().memberId(),
                ports.peers().calls(),
                ports.environment(),
                task -> threads.start("quorate-backup", task));
        steps.completed("open peer transport");
        MemberAssembly assembly = restore(stored, ports);
        Member restored = assembly.member();
        steps.completed("restore member");
        pilot = seeds == null ? null : newPilot(seeds, actions, stored.identity(), restored, ports.peers());
        RaftBootstrap start = prepareLog(stored, restored, ports.peers(), provider.isPresent());
        if (stored.hasLog() && config.maintenance().corruption().atStart()) {
            RestoredHashes.check(stored, restored, remote);
            steps.completed("check for corruption");
        }
        RaftNode node = join(stored, start, assembly, ports, threads, actions);
        if (backups != null) {
            backups.start(restored, node, ports.environment());
            parts.own(backups);
        }
        steps.completed("start Raft");
        openMetricsPorts(restored, certificates.metrics());
        threads.start("quorate-boot", () -> serve(restored, stored.identity(), certificates.clients()));
    }

    /** Waits until the autopilot has found the cluster. Returns null if it is off, or the storage keeps nothing. */
    private @Nullable SeedCalls arrive(
            RemoteMembers remote, Threads threads, Actions actions, StartWaits waits, LongFunction<Peers> port) {
        StorageConfig storage = config.storage();
        if (!config.cluster().autopilot().enabled()
                || !StorageEngines.named(storage.engine(), adapters).durable()) {
            return null;
        }
        Path data = storage.dataDir();
        DataDir.resumeReplacement(data);
        v2.checkIfForeign();
        try (InstanceFolder folder = new InstanceFolder(
                data,
                () -> DataDir.open(data, null)::close,
                () -> DataDir.holdsLog(storage) || DataDir.storedEngine(data).isPresent())) {
            LocalInstance self = new LocalInstance(config, folder, new SecureRandom()::nextLong);
            waits.setAwaited(
                    "the seeds " + String.join(", ", config.seeds().members().keySet()));
            SeedCalls seeds = new SeedCalls(self, remote::askAutopilot, clock, threads.timer(), waits::setAwaited);
            BlockingJoin.await(
                    seeds,
                    actions,
                    id -> {
                        peerPorts.close();
                        return port.apply(id);
                    },
                    waits);
            waits.setAwaited("");
            steps.completed("find cluster");
            return seeds;
        }
    }

    private MemberAutopilot newPilot(
            SeedCalls seeds, Actions actions, ClusterBootstrap.Identity ids, Member restored, Peers peers) {
        seeds.self()
                .adopt(ids.memberId(), ids.clusterId(), restored.membership().member(ids.memberId()));
        return new MemberAutopilot(seeds, actions, restored, peers, faults);
    }

    private List<dev.quorate.api.model.Member> founders() {
        MemberAutopilot autopilot = pilot;
        return autopilot == null ? List.of() : autopilot.founders();
    }

    private MemberAssembly restore(StoredMember stored, MemberAssembly.Ports ports) {
        ClusterBootstrap.Identity identity = stored.identity();
        MemberAssembly assembly = MemberAssembly.restore(
                new MemberSettings(identity.clusterId(), identity.memberId(), config), ports, stored.indexFile());
        member = assembly.member();
        parts.own(() -> {
            if (!failure.isDone()) {
                assembly.member().saveIndex();
            }
        });
        return assembly;
    }

    private StoredMember openStorage(Supplier<ClusterBootstrap> cluster) {
        StorageConfig storage = config.storage();
        EngineContext context =
                new EngineContext(storage.commits().withSync(!storage.unsafeNoSync()), clock, metrics, memory);
        return StoredMember.open(config, v2, cluster, StorageEngines.named(storage.engine(), adapters), context, parts);
    }

    private @Nullable AuditLog openAuditLog(Threads threads) {
        String target = config.service().auth().auditLog();
        if (target.isEmpty()) {
            return null;
        }
        try {
            AuditLog log = AuditLog.open(target, clock, metrics, memory.share(MemoryBudget.Use.CACHES));
            AutoCloseable writer = threads.start("quorate-audit", log);
            parts.own(() -> {
                log.stop();
                writer.close();
            });
            return log;
        } catch (IOException e) {
            throw new BootException("cannot open the audit log: " + FailureText.of(e), e);
        }
    }

    private void openMetricsPorts(Member restored, @Nullable Tls tls) {
        List<String> urls = config.clients().metricsUrls();
        if (urls.isEmpty()) {
            return;
        }
        SocketFiles.removeStale(urls);
        MetricsEndpoint endpoint = adapters.first(MetricsEndpoint.class)
                .orElseThrow(() -> new BootException(
                        "no endpoint for metrics is on the class path: add quorate-transport-vertx-http"));
        metricsPorts.close();
        try {
            parts.own(endpoint.start(urls, tls, restored.services(), metrics));
        } catch (IOException e) {
            throw new BootException(FailureText.withRemedy(e), e);
        }
        steps.completed("open metrics ports");
    }

    private PeerSockets peerSockets() {
        SocketConfig sockets = config.peers().sockets();
        return new PeerSockets(
                sockets.reusePort(),
                sockets.readTimeout().toNanos(),
                sockets.writeTimeout().toNanos(),
                sockets.localAddress());
    }

    private Peers openPeerTransport(
            Optional<PeerTransportProvider> provider, ClusterBootstrap.Identity identity, @Nullable PeerTls tls) {
        Peers peers = newPeerTransport(
                provider,
                identity,
                tls,
                provider.isEmpty() ? PeerObserver.NONE : new PeerMetrics(metrics, identity.memberId()));
        parts.own(peers.transport());
        return peers;
    }

    private Peers newPeerTransport(
            Optional<PeerTransportProvider> provider,
            ClusterBootstrap.Identity identity,
            @Nullable PeerTls tls,
            PeerObserver observer) {
        SocketFiles.removeStale(config.peers().listenUrls());
        return provider.map(found -> found.open(
                        new PeerSettings(
                                new PeerIdentity(
                                        identity.memberId(),
                                        identity.clusterId(),
                                        config.peers().advertiseUrls(),
                                        EtcdVersion.SERVER,
                                        MIN_CLUSTER_VERSION),
                                config.peers().listenUrls(),
                                tls,
                                TimeUnit.MILLISECONDS.toNanos(
                                        1_000 + config.consensus().electionMillis()),
                                config.service().requestBytesMax(),
                                peerSockets()),
                        observer))
                .orElseGet(Member::noPeers);
    }

    private dev.quorate.raft.spi.Random electionRandom(ClusterBootstrap.Identity identity) {
        long seed = identity.memberId() ^ clock.monotonicNanos();
        LOG.atDebug().addKeyValue("seed", seed).log("randomizing election timeouts");
        return new Random(seed)::nextInt;
    }

    private RaftBootstrap prepareLog(StoredMember stored, Member restored, Peers peers, boolean reachable) {
        Membership membership = Membership.restore(stored.engine());
        RaftBootstrap start = stored.raftBootstrap(
                        restored.restoredIndex(), restored.stateMachine().confState())
                .completedWith(founders());
        List<dev.quorate.api.model.Member> others = stored.initialPeers(membership.members());
        if (!reachable && !others.isEmpty()) {
            throw new BootException("no other member can be reached: "
                    + (config.peers().listenUrls().isEmpty()
                            ? "no URL to listen on for peers was given"
                            : "no peer transport is on the class path"
                                    + PeerTransports.remedy(config.peers().transport())));
        }
        restored.reportAsStarted(Admission.startedWithoutMark(membership, start.log()));
        others.forEach(other -> peers.transport().addPeer(other.id(), other.peerUrls()));
        LOG.atInfo()
                .addKeyValue(
                        "local-member-id", Long.toHexString(stored.identity().memberId()))
                .addKeyValue("cluster-id", Long.toHexString(stored.identity().clusterId()))
                .addKeyValue("commit-index", start.log().state().commit())
                .log(stored.hasLog() ? "restarting local member" : "starting local member");
        return start;
    }

    private RaftNode join(
            StoredMember stored,
            RaftBootstrap start,
            MemberAssembly assembly,
            MemberAssembly.Ports ports,
            Threads threads,
            Actions actions) {
        Member restored = assembly.member();
        Volume volume = adapters.passed(Volume.class).orElseGet(stored::volume);
        SpaceCare care = new SpaceCare(
                restored, volume, actions, clock, threads, ports.peers().calls());
        RaftNode node = startRaft(stored, volume, start, assembly, ports, threads);
        restored.join(node);
        restored.requireForReadiness(clients::areOpen);
        restored.stallDetector().watch("raft_ticks", threads.ticks());
        parts.own(restored::stop);
        parts.own(care::stop);
        space = care;
        if (config.cluster().autopilot().enabled()) {
            care.start(ready::isDone);
        }
        return node;
    }

    /** Starts the care of space, unless the autopilot has. Returns the limit of the history, if there is one. */
    @API(status = API.Status.INTERNAL)
    public Optional<HistoryLimit> careForSpace() {
        return Optional.ofNullable(space).flatMap(care -> care.start(ready::isDone));
    }

    private RaftNode startRaft(
            StoredMember stored,
            Volume volume,
            RaftBootstrap start,
            MemberAssembly assembly,
            MemberAssembly.Ports ports,
            Threads threads) {
        Member restored = assembly.member();
        parts.own(clients); // closed after the Raft node, which fails pending calls: clients then get an error
        AutoCloseable dispatcher = threads.start("quorate-watch", restored.watchDispatcher());
        parts.own(() -> {
            restored.stop(); // redundant unless the start failed before the member joined its Raft node
            dispatcher.close();
        });
        try {
            RaftLog log = parts.own(stored.openLog(restored, volume.segmentBytes(), clock, metrics));
            if (!start.bootstrap().isEmpty()) {
                log.append(start.bootstrap(), start.log().state());
            }
            V2Filter state = new V2Filter(restored.stateMachine(), v2.mayBeDiscarded(), faults);
            peerPorts.close();
            CompletableFuture<Void> admission = Admission.await(
                    stored.identity().memberId(),
                    founders().isEmpty() ? start.membersBeforeFirstElection() : Set.of(), // a random id is new
                    config.peers().advertiseUrls(),
                    ports.peers(),
                    ports.environment());
            LogLimits limits = volume.fit(StoredMember.logLimits(config, memory));
            return parts.own(assembly.startRaft(start.log(), log, limits, state, admission));
        } catch (IOException e) {
            throw new BootException(FailureText.withRemedy(e), e);
        }
    }

    /** Opens the client ports when the member has joined its cluster. Runs on a thread of its own. */
    private void serve(Member restored, ClusterBootstrap.Identity identity, @Nullable Tls tls) {
        try {
            MemberAutopilot autopilot = pilot;
            CompletableFuture<Object> joined =
                    CompletableFuture.anyOf(autopilot == null ? restored.publish() : autopilot.start(), failure, ready);
            clients.prepare(restored.services(), listenerSettings(tls), metrics, faults, restored.stallDetector());
            joined.join();
            if (failure.isDone()) {
                return;
            }
            clients.checkOpen(); // a member that is closed stops publishing itself
            steps.completed("join cluster");
            LOG.atInfo()
                    .addKeyValue("local-member-id", Long.toHexString(identity.memberId()))
                    .addKeyValue(
                            "local-member-attributes",
                            "{Name:" + config.name() + " ClientURLs:"
                                    + config.clients().publishedUrls() + "}")
                    .addKeyValue("cluster-id", Long.toHexString(identity.clusterId()))
                    .log("published local member to cluster through raft");
            SocketFiles.removeStale(config.clients().listenUrls());
            SocketFiles.removeStale(config.clients().httpSettings().urls());
            clients.listen();
            steps.completed("open client ports");
            if (publishesPortZero()) {
                CompletableFuture.anyOf(restored.publish(clients.urls()), ready).join();
                clients.checkOpen();
            }
            ready.complete(null);
        } catch (RuntimeException e) {
            ready.completeExceptionally(LibraryConflict.explained(e));
        }
    }

    private boolean publishesPortZero() {
        return config.clients().advertiseUrls().isEmpty()
                && config.clients().listenUrls().stream()
                        .map(MemberUrl::parse)
                        .anyMatch(url -> !url.isUnix() && url.port() == 0);
    }

    private ListenerSettings listenerSettings(@Nullable Tls tls) {
        MonitoringConfig monitoring = config.maintenance().monitoring();
        return new ListenerSettings(
                config.clients().listenUrls(),
                config.clients().httpSettings(),
                tls,
                config.clients().tls().settings().rules().clientsRequired(),
                config.service().requestBytesMax(),
                config.clients().concurrentStreamsMax(),
                config.clients().keepAlive(),
                new CallMonitoring(
                        monitoring.slowCall(),
                        monitoring.callHistograms(),
                        clock,
                        adapters.passed(CallTracer.class).orElse(null)),
                config.peers().sockets().reusePort());
    }

    private final class Faults implements FaultHandler {
        @Override
        public void fail(Throwable thrown) {
            Throwable cause = LibraryConflict.explained(thrown);
            if (parts.isClosed()) {
                LOG.atWarn().setCause(cause).log("a task failed while the member was closed");
                return;
            }
            if (failure.isDone()) {
                return; // a consequence of the first failure
            }
            try {
                MemberAutopilot autopilot = pilot;
                if (cause instanceof MemberRemovedException && autopilot != null) {
                    autopilot.removed();
                    LOG.warn("this member was removed from its cluster and stops; at its next start it joins again");
                } else if (cause instanceof MemberRemovedException) {
                    LOG.atWarn().addKeyValue("error", cause.getMessage()).log("server error");
                    LOG.atWarn().log("data-dir used by this member must be removed");
                } else {
                    LOG.atError()
                            .addKeyValue("error", FailureText.withRemedy(cause))
                            .setCause(cause)
                            .log("the member has failed and stops");
                }
            } finally {
                failure.complete(cause);
                ready.completeExceptionally(new BootException(
                        "the member failed during start-up: " + FailureText.withRemedy(cause), cause));
            }
        }

        @Override
        public void reportCallback(RuntimeException cause) {
            LOG.atError().setCause(cause).log("a callback has thrown an exception; its subscription is closed");
        }
    }

    /**
     * Returns the services of the member.
     *
     * @throws IllegalStateException if the start has failed
     */
    public Services services() {
        Member running = member;
        if (running == null) {
            throw new IllegalStateException("the member does not run");
        }
        return running.services();
    }

    /**
     * Returns the URLs of the client ports.
     *
     * @return URLs with the actual port numbers; empty until the member is ready
     */
    public List<String> clientUrls() {
        return clients.urls();
    }

    /**
     * Returns a future that completes when clients are served.
     *
     * @return fails with a {@link BootException} if the member fails or is closed before
     */
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    /**
     * Returns a future that completes when the member fails: because of its disk, a broken invariant, or its removal
     * from the cluster ({@link MemberRemovedException}). The owner then has to close the member.
     *
     * @return the cause
     */
    public CompletableFuture<Throwable> failure() {
        return failure.copy();
    }

    /**
     * Transfers leadership, waits briefly for calls in flight, fails pending calls, and closes the member. Concurrent
     * calls wait until the member is closed.
     */
    @Override
    public void close() {
        boolean interrupted = Thread.interrupted(); // would cut short the waits for threads, and close files
        try {
            closeParts();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void closeParts() {
        synchronized (closing) {
            Member running = member;
            if (running != null) {
                // The timer that ends a transfer may itself have failed.
                running.handOver()
                        .completeOnTimeout(null, 2L * config.consensus().electionMillis(), TimeUnit.MILLISECONDS)
                        .join();
            }
            clients.drain();
            parts.close();
            ready.completeExceptionally(new BootException("the member was closed before it was ready"));
        }
    }
}
