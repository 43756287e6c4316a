/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.logging.Repeats;
import dev.quorate.member.access.ClientCounts;
import dev.quorate.member.apply.Applier;
import dev.quorate.member.apply.BlockingWatchHistory;
import dev.quorate.member.apply.IndexSaver;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.apply.MembershipApplier;
import dev.quorate.member.apply.SnapshotTransfer;
import dev.quorate.member.apply.SpaceAlarm;
import dev.quorate.member.apply.WatchDispatcher;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.digest.WriteComparison;
import dev.quorate.member.digest.WriteSums;
import dev.quorate.member.replication.AppliedWaits;
import dev.quorate.member.replication.ApplyCatchUp;
import dev.quorate.member.replication.Connections;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.replication.RequestIds;
import dev.quorate.member.replication.Roster;
import dev.quorate.member.replication.TimeoutCauses;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Audit;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Headers;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.StalledWorkers;
import dev.quorate.member.service.MaintenanceService;
import dev.quorate.member.service.PeerCallHandlers;
import dev.quorate.member.service.ServiceSet;
import dev.quorate.member.service.lease.LeaderLeases;
import dev.quorate.member.service.lease.LeaseKeeping;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.IndexFile;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.mvcc.SavedIndex;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.NoPeerCalls;
import dev.quorate.raft.spi.NoPeers;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.schema.Command;
import dev.quorate.schema.HashRecord;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.watch.WatchHub;
import dev.quorate.watch.WatchSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Running member of a cluster.
 *
 * <pre>{@code
 * Member member = Member.restore(engine, received, settings, environment);   // load the state from storage
 * Consensus log = …open(…, member.stateMachine());                 // replays entries that storage lacks
 * member.join(log, ids);                                           // starts the services
 * member.publish();                                                // publishes name and client URLs
 * …
 * member.handOver().join();                                        // transfers leadership
 * member.drain();                                                  // waits for accepted requests
 * member.stop();
 * }</pre>
 *
 * <p>Thread-safe after {@link #join}. The caller owns engine, log and threads, and closes them after {@link #stop}.
 */
@API(status = API.Status.INTERNAL)
public final class Member {
    private static final Logger LOG = Logs.of(Member.class);
    private static final long REMOVED_LINGER_MILLIS = 1000;

    private final MemberSettings settings;
    private final Environment environment;
    private final MemberState state;
    private final long restoredIndex;
    private final Headers headers;
    private final BlockingWatchHistory history;
    private final WriteSums sums = new WriteSums();
    private final WatchDispatcher watches;
    private final StalledWorkers stalledWorkers;
    private final AppliedWaits waits;
    private final LeaderTracker leaders;
    private final Peers peers;
    private final PublicationGuard guard;
    private final PeerCallHandlers peerCallHandlers;
    private final MembershipApplier members;
    private final Applier applier;
    private final WriteComparison writes;
    private final @Nullable IndexSaver indexSaver;
    private final Repeats repeats = new Repeats();
    private final AtomicBoolean removed = new AtomicBoolean();
    private volatile Publication publication;
    private volatile @Nullable Consensus consensus;
    private volatile @Nullable ServiceSet services;
    private volatile @Nullable FollowerLag lag;
    private volatile @Nullable FreshLogins freshLogins; // only with Raft

    /** Client URLs to publish, and a future that completes when a snapshot has them. */
    private record Publication(List<String> clientUrls, CompletableFuture<Void> bySnapshot) {}

    private Member(
            MemberState state,
            ReceivedSnapshots received,
            MemberSettings settings,
            Environment environment,
            Peers peers) {
        this.settings = settings;
        publication = new Publication(settings.clientUrls(), new CompletableFuture<>());
        this.peers = peers;
        this.environment = environment;
        this.state = state;
        headers = new Headers(settings.clusterId(), settings.memberId(), this::term);
        history = new BlockingWatchHistory(state.store());
        watches = new WatchDispatcher(
                wake -> new WatchHub(
                        history,
                        headers::at,
                        WatchSettings.of(settings.requestBytesMax(), settings.watchProgressNanos()),
                        environment.memory(),
                        environment.metrics(),
                        wake,
                        environment.faults()),
                history,
                environment.memory().share(MemoryBudget.Use.WATCHES));
        stalledWorkers = new StalledWorkers(environment.clock());
        stalledWorkers.watch("watch_dispatcher", watches);
        waits = new AppliedWaits(settings.requestTimeoutMillis());
        restoredIndex = StoreReplacement.storedIndex(state.engine());
        waits.advance(restoredIndex);
        leaders = new LeaderTracker(
                settings.log().has(Trait.EXPIRES_LEASES) ? null : state.lessor(),
                environment.clock(),
                TimeUnit.MILLISECONDS.toNanos(settings.electionMillis()),
                environment.metrics(),
                environment.faults());
        guard = new PublicationGuard(state.membership(), leaders, peers, settings, environment);
        peerCallHandlers = new PeerCallHandlers(state.membership(), peers.calls());
        members = new MembershipApplier(
                state.membership(),
                headers,
                peers.transport(),
                environment.metrics(),
                settings.config().get(Flags.MAX_LEARNERS),
                this::stopLater);
        members.disconnectRemovedMembers();
        writes = new WriteComparison(sums, cluster(), peers.calls(), environment.metrics());
        writes.quarantine().follow(state.alarms()::get);
        applier = new Applier(
                state.engine(),
                state.store().writer(),
                state.commandChain(headers, environment, this::activateNoSpace),
                members,
                new Applier.ApplyListeners(waits, leaders, this::onChanged, state.times(), state.keyMemory()),
                new SnapshotTransfer(
                        state, environment, received, peers.calls(), writes.quarantine(), this::onInstalled),
                sums);
        SavedIndex saved = state.savedIndex();
        indexSaver = saved == null ? null : new IndexSaver(saved, applier, environment);
    }

    private WriteComparison.Cluster cluster() {
        Supplier<Map<Long, String>> names = () -> state.membership().members().stream()
                .collect(Collectors.toMap(
                        one -> one.id(), one -> one.name().isEmpty() ? Long.toHexString(one.id()) : one.name()));
        return new WriteComparison.Cluster(
                settings.clusterId(), settings.memberId(), names, state.membership()::isRemoved, waits::applied);
    }

    private void onChanged(List<RevisionChanges> changes) {
        state.prefixQuotas().applied(changes);
        watches.offer(changes);
    }

    private void onInstalled() {
        state.prefixQuotas().restart();
        state.quota().discardSample();
        ServiceSet set = services;
        if (set != null) {
            set.spaceAlarm.snapshotInstalled();
        }
        FreshLogins logins = freshLogins;
        if (set != null && logins != null) { // on the timer, since a call of Raft may apply entries on its thread
            set.delays.afterMillis(0).thenRun(logins::find);
        }
        watches.restored();
        state.compactor().schedule();
        members.onInstalled();
        leaders.extendLeases();
        Publication wanted = publication;
        if (isPublished(wanted.clientUrls())) {
            wanted.bySnapshot().complete(null);
        }
    }

    private boolean isPublished(List<String> clientUrls) {
        var known = state.membership().member(settings.memberId());
        return known != null
                && state.membership().hasStarted(known.id())
                && known.name().equals(settings.name())
                && known.clientUrls().equals(clientUrls);
    }

    /**
     * Restores the state of a member without peers from storage.
     *
     * @param received snapshots received from leaders
     * @param environment clock, threads and metrics
     * @return a member that serves no requests yet
     * @throws dev.quorate.api.storage.StorageException if storage cannot be read
     */
    public static Member restore(
            StorageEngine engine, ReceivedSnapshots received, MemberSettings settings, Environment environment) {
        return restore(engine, null, received, settings, environment, noPeers());
    }

    /** Returns a peer transport without peers, for a cluster of one member. */
    public static Peers noPeers() {
        return new Peers(new NoPeers(), new NoPeerCalls());
    }

    /**
     * Restores the state of a member from storage. Removed members are announced to the transport at once, later
     * membership changes as they are applied.
     *
     * @param indexFile place of the saved key index; null for none
     * @param received snapshots received from leaders
     * @param environment clock, threads and metrics
     * @param peers transport to other members, not started yet; the caller adds the initial peers and closes it
     * @return a member that serves no requests yet
     * @throws dev.quorate.api.storage.StorageException if storage cannot be read
     */
    public static Member restore(
            StorageEngine engine,
            @Nullable IndexFile indexFile,
            ReceivedSnapshots received,
            MemberSettings settings,
            Environment environment,
            Peers peers) {
        return new Member(
                MemberState.restore(engine, indexFile, settings, environment), received, settings, environment, peers);
    }

    /** The parts beyond {@link #stateMachine} that a log needs to reset the member to an earlier entry. */
    public record ApplyParts(Applier applier, WriteSums sums, WatchDispatcher watches, BlockingWatchHistory history) {}

    public ApplyParts applyParts() {
        return new ApplyParts(applier, sums, watches, history);
    }

    public List<String> publishedUrls() {
        return publication.clientUrls();
    }

    /** Returns the state machine to which the log applies committed entries. */
    public StateMachine stateMachine() {
        return applier;
    }

    /**
     * Returns the listener for leader changes, for the removal of this member and for failures of the log.
     *
     * @return the listener; thread-safe
     */
    public ConsensusListener consensusListener() {
        return new ConsensusListener() {
            @Override
            public void leaderChanged(ConsensusStatus status) {
                leaders.update(status);
            }

            @Override
            public void removed() {
                stopRemoved();
            }

            @Override
            public void failed(Throwable cause) {
                environment.faults().fail(cause);
            }
        };
    }

    /**
     * Returns the applied index that storage held at the start.
     *
     * @return the index; 0 for none
     */
    public long restoredIndex() {
        return restoredIndex;
    }

    /** Returns the last entry that this process has applied. Does not block. */
    public Applier.Applied applied() {
        return applier.applied();
    }

    /** Removes the rows of compacted revisions on the calling thread. Only for a member that has no log. */
    void completeCompaction() {
        state.compactor().runToEnd(applier::runExclusively);
    }

    /**
     * Hashes the keys that were restored from storage. Reads all of them, so this can take long.
     *
     * @return the hash, by which members compare their keys
     */
    public HashRecord hashKeys() {
        return HashRecord.of(state.store().hashKv(0));
    }

    /**
     * Returns the membership in the format of etcd's {@code .snap} files. Thread-safe.
     *
     * @return JSON
     */
    public Bytes membershipSnapshot() {
        return state.membership().snapshotFileContent();
    }

    /** Reports these members to peers as started, beside those that the store marks so. */
    public void reportAsStarted(Set<Long> ids) {
        peerCallHandlers.reportAsStarted(ids);
    }

    /** Returns the member list as peers get it, once the log is replayed. */
    public CompletionStage<Bytes> membersForPeers() {
        return peerCallHandlers.members();
    }

    /** Returns the body of the thread that dispatches watch events. It returns after {@link #stop}. */
    public Runnable watchDispatcher() {
        return watches;
    }

    /**
     * Dispatches pending watch events on the thread of the caller. Replaces the thread of {@link #watchDispatcher} in
     * simulations.
     *
     * @return false if no events were pending
     */
    public boolean dispatchWatchEvents() {
        return watches.dispatch();
    }

    /**
     * Starts the services.
     *
     * @param log the open log, which applies its entries to {@link #stateMachine}
     * @param ids IDs for the requests of this process
     */
    public void join(Consensus log, RequestIds ids) {
        join(
                log,
                ids,
                new Roster.Stored(state.membership()),
                replication -> new LeaderLeases(state, replication, settings, environment));
        FreshLogins logins = new FreshLogins(log, state.auth().tokens());
        freshLogins = logins;
        logins.find();
    }

    /** Starts the services on a log that has its own ways to list members and to keep leases. */
    public void join(Consensus log, RequestIds ids, Roster roster, Function<Replication, LeaseKeeping> leases) {
        consensus = log;
        Replication replication = replication(log, ids, roster);
        ServiceSet.Parts parts = new ServiceSet.Parts(watches.hub(), leases.apply(replication), this::stalledWorkers);
        ServiceSet set = new ServiceSet(state, replication, headers, settings, environment, parts);
        services = set;
        applier.setProposals(replication.proposals());
        peerCallHandlers.start(set.handlerServices());
        leaders.whenNewLeader(() -> environment.timer().execute(set.versions::update));
        state.compactor().start(applier::runExclusively);
        schedule(set);
        if (indexSaver != null) {
            indexSaver.schedule(this::every);
        }
        new CorruptionChecks(state, replication, set.alarms(), settings, writes.votes(), environment.faults())
                .schedule(this::every);
        new MemberMetrics(state, replication, settings, applier::isInstalling).register(environment.metrics());
    }

    /** Loads the verdicts, before Raft starts. See {@link WriteComparison#start}. */
    public void loadDifferences(WriteComparison.Storage differences, long logSnapshotIndex) {
        writes.start(differences, environment.pools().maintenance(), logSnapshotIndex);
    }

    public Quarantine quarantine() {
        return writes.quarantine();
    }

    /** Begins to compare the writes of this member with those of its peers. Called after {@link #join}. */
    public void compareWrites() {
        environment.problems().watch(quarantine()::problems);
        every(WriteComparison.INTERVAL_SECONDS, TimeUnit.SECONDS, writes::compare);
    }

    /** Returns the verdicts that this member knows, including the latest ones that have ended. */
    public List<Verdict> verdicts() {
        return writes.verdicts();
    }

    private Replication replication(Consensus log, RequestIds ids, Roster roster) {
        Connections connections = new Connections(peers.transport(), settings.memberId());
        TimeoutCauses causes =
                new TimeoutCauses(leaders, connections, state.membership(), environment.clock(), settings.memberId());
        return new Replication(
                log,
                new Proposals(log, ids, settings, causes::of, state.times(), environment),
                new LinearizableReads(log, waits, state.store(), environment),
                new ApplyCatchUp(log, waits, new AsyncDelays(environment.timer())),
                leaders,
                peers.calls(),
                connections,
                quarantine(),
                roster);
    }

    private void schedule(ServiceSet set) {
        Consensus log = set.replication.consensus();
        every(500, TimeUnit.MILLISECONDS, () -> {
            leaders.refresh(log::status);
            set.replication.proposals().expire();
            set.spaceAlarm.tick();
        });
        every(AppliedWaits.INTERVAL_MILLIS, TimeUnit.MILLISECONDS, waits::expire);
        FollowerLag followers = new FollowerLag(log, environment.metrics());
        lag = followers;
        every(FollowerLag.INTERVAL_MILLIS, TimeUnit.MILLISECONDS, followers::sample);
        set.schedule(settings, this::every);
        every(settings.electionMillis(), TimeUnit.MILLISECONDS, leaders::tick);
        stalledWorkers.tick(); // or a slow startup would count as a stalled timer
        every(StalledWorkers.INTERVAL_MILLIS, TimeUnit.MILLISECONDS, stalledWorkers::tick);
        every(
                Math.max(1, settings.watchProgressNanos() / 10),
                TimeUnit.NANOSECONDS,
                () -> watches.hub().tickProgress(environment.clock().monotonicNanos()));
        MemberConfig.Retention retention = settings.config().retention();
        if (retention.amount() > 0) {
            AutoCompaction auto = new AutoCompaction(
                    retention,
                    state.store()::revision,
                    state.store()::gaps,
                    () -> log.status().isLeader(),
                    revision -> set.kv().compact(new CompactionRequest(revision, false)),
                    environment.clock());
            auto.attempts.listWhileLeading(environment, set.replication::leadingTerm);
            every(auto.intervalNanos(), TimeUnit.NANOSECONDS, auto::tick);
        }
    }

    private void every(long interval, TimeUnit unit, Runnable task) {
        environment.timer().scheduleWithFixedDelay(task, interval, interval, unit);
    }

    /**
     * Returns the stall detector, with which the threads of this member are registered. Health checks report the
     * threads that it finds stalled.
     */
    public StallDetector stallDetector() {
        return stalledWorkers;
    }

    /**
     * The installation of a snapshot blocks the apply thread, the watch dispatcher and reads. They are not stalled, so
     * none is reported.
     */
    private List<String> stalledWorkers() {
        Consensus log = consensus;
        if (log == null || applier.isInstalling()) {
            return List.of();
        }
        List<String> names = new ArrayList<>(log.stalledWorkers());
        names.addAll(stalledWorkers.names());
        return List.copyOf(names);
    }

    /**
     * Publishes name and client URLs of this member through the log. Retries until it succeeds, since a cluster without
     * a quorum accepts no proposals. A new member may receive its own command inside a snapshot, so a snapshot with
     * these attributes also counts. The only member of a cluster also sets the cluster version. Each attempt first
     * passes the {@link PublicationGuard}, which may fail the member instead.
     *
     * @return completes when the attributes are applied and the lessor is promoted
     */
    public CompletableFuture<Void> publish() {
        ServiceSet set = set();
        Command<?> command =
                new Command.ClusterMemberAttrSet(settings.memberId(), settings.name(), publication.clientUrls());
        CompletableFuture<Object> outcome = publication.bySnapshot().thenApply(found -> true);
        var _ = propose(command, outcome).exceptionally(outcome::completeExceptionally);
        repeatIfLost(command, outcome);
        return outcome.handle((done, failure) -> {
                    if (failure == null || isStopped()) {
                        return CompletableFuture.<Void>completedFuture(null);
                    }
                    LOG.atLevel(repeats.levelOf("publish"))
                            .addKeyValue("local-member-id", Long.toHexString(settings.memberId()))
                            .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                            .log("failed to publish local member to cluster through raft");
                    return set.delays.afterMillis(100).thenCompose(later -> publish());
                })
                .thenCompose(later -> later)
                .thenCompose(published -> {
                    leaders.refresh(
                            set.replication.consensus()::status); // promotes the lessor before the first client request
                    boolean alone = state.membership().members().size() == 1;
                    return alone ? setInitialClusterVersion(set) : CompletableFuture.completedFuture(null);
                });
    }

    /** Makes one attempt, which completes the outcome if it succeeds. */
    private CompletableFuture<Boolean> propose(Command<?> command, CompletableFuture<Object> outcome) {
        return guard.check()
                .thenCompose(passed -> outcome.isDone() // a late proposal could overwrite newer client URLs
                        ? CompletableFuture.completedFuture(false)
                        : set().replication.proposals().propose(command).thenApply(outcome::complete));
    }

    /**
     * Proposes a command again twice per election timeout, until it has an outcome. Nothing reports a proposal that was
     * lost on the way to the leader. Without a leader, it is still queued.
     */
    private void repeatIfLost(Command<?> command, CompletableFuture<Object> outcome) {
        if (outcome.isDone()) {
            return;
        }
        boolean hadLeader = leaders.leaderId() != 0;
        set().delays.afterMillis(settings.electionMillis() / 2).thenRun(() -> {
            boolean alone = state.membership().members().size() == 1; // may change while the log is replayed
            if (hadLeader && !alone && leaders.leaderId() != 0 && !outcome.isDone()) {
                var _ = propose(command, outcome);
            }
            repeatIfLost(command, outcome);
        });
    }

    /** Publishes other client URLs than the configured ones, like {@link #publish()}. */
    public CompletableFuture<Void> publish(List<String> clientUrls) {
        publication = new Publication(clientUrls, new CompletableFuture<>());
        return publish();
    }

    private CompletableFuture<Void> setInitialClusterVersion(ServiceSet set) {
        return set.versions
                .update()
                .thenCompose(updated -> set.delays.until(() ->
                        isStopped() || !state.membership().clusterVersion().isEmpty()));
    }

    /**
     * Saves the remaining TTL of leases if that is enabled, and transfers leadership to another member before this one
     * shuts down. Each takes at most one election timeout. Does nothing unless this member is the leader.
     *
     * @return completes when the transfer has succeeded or was given up; never fails
     */
    public CompletableFuture<Void> handOver() {
        ServiceSet set = services;
        return set == null || isStopped() ? CompletableFuture.completedFuture(null) : set.transferOnShutdown();
    }

    /** Returns the revision of the local store, also after the member has stopped. */
    public long revision() {
        return state.store().revision();
    }

    /** See {@link ServiceSet#saveLeasesByDefault}. */
    public void saveLeasesByDefault() {
        set().saveLeasesByDefault();
    }

    /**
     * Waits for the requests that this member has accepted. Reads are not counted, so a further read stands for them.
     * It gets one heartbeat interval, or each stop without a quorum would be slow.
     *
     * @return completes when no proposal is pending, which without a quorum takes the request timeout
     */
    public CompletableFuture<Void> drain() {
        ServiceSet set = set();
        return CompletableFuture.anyOf(
                        set.replication.reads().confirm().exceptionally(unconfirmed -> null),
                        set.delays.afterMillis(settings.heartbeatMillis()))
                .thenCompose(read ->
                        set.delays.until(() -> set.replication.proposals().size() == 0));
    }

    /** Stops this member after a delay, so that it can still acknowledge its own removal to other members. */
    private void stopLater() {
        environment.timer().schedule(this::stopRemoved, REMOVED_LINGER_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void stopRemoved() {
        if (removed.compareAndSet(false, true)) {
            environment.faults().fail(new MemberRemovedException());
        }
    }

    private boolean isStopped() {
        return set().replication.proposals().isStopped();
    }

    private long term() {
        Consensus log = consensus;
        return log == null ? 0 : log.status().term();
    }

    private @Nullable CompletableFuture<?> activateNoSpace(long costBytes) {
        ServiceSet set = services;
        return set == null ? null : set.spaceAlarm.exceededByEntry(costBytes);
    }

    /**
     * Returns the services of this member.
     *
     * @throws IllegalStateException before {@link #join}
     */
    public Services services() {
        ServiceSet set = set();
        Audit audit = environment.audit();
        return audit == null ? set : audit.decorate(set, set.accessControl::userOf);
    }

    /**
     * Lets the checks of readiness fail until the client ports are open. Called after {@link #join}.
     *
     * @param clientPortsOpen returns whether the client ports accept connections
     */
    public void requireForReadiness(Supplier<CompletableFuture<Boolean>> clientPortsOpen) {
        set().requireForReadiness(clientPortsOpen);
    }

    public ClientCounts clientCounts() {
        return set().accessControl.clients();
    }

    public WatchHub watches() {
        return set().watches();
    }

    public MemberSettings settings() {
        return settings;
    }

    public MemberState state() {
        return state;
    }

    /** Returns the maintenance service, without an audit. Called after {@link #join}. */
    public MaintenanceService maintenance() {
        return set().alarms();
    }

    /** Returns the check that precedes the alarm {@code NOSPACE}. Called after {@link #join}. */
    public SpaceAlarm spaceAlarm() {
        return set().spaceAlarm;
    }

    public Membership membership() {
        return state.membership();
    }

    /** Returns the term in which this member manages the leases of a cluster of one; otherwise 0. */
    public long soleTerm() {
        return membership().members().size() == 1 ? replication().leaders().primaryTerm() : 0;
    }

    /** Returns the time that each lease has left, if this member manages the leases. */
    public Map<Long, Long> remainingLeaseNanos() {
        return state.lessor().remainingNanos(environment.clock().monotonicNanos());
    }

    /** Lets a lease expire after some time at the latest, unless it is renewed. */
    public void shortenLease(long id, long nanos) {
        state.lessor().shorten(id, environment.clock().monotonicNanos(), nanos);
    }

    /** Returns the access to the log. Called after {@link #join}. */
    public Replication replication() {
        return set().replication;
    }

    /** Returns the committed entries that a follower has not confirmed; NaN unless this member is its leader. */
    public double lagOf(long memberId) {
        FollowerLag followers = lag;
        return followers == null ? Double.NaN : followers.entries(memberId);
    }

    /** Returns the last entry that a follower has confirmed, in the same sample as {@link #lagOf}; 0 for none. */
    public long matchIndexOf(long memberId) {
        FollowerLag followers = lag;
        return followers == null ? 0 : followers.matchIndex(memberId);
    }

    public boolean isAuthEnabled() {
        return state.auth().state().enabled();
    }

    /** Runs a task that waits for the disk. */
    public void runMaintenance(Runnable task) {
        environment.pools().maintenance().execute(task);
    }

    private ServiceSet set() {
        ServiceSet set = services;
        if (set == null) {
            throw new IllegalStateException("the member has no log; call join first");
        }
        return set;
    }

    /** Saves the key index for the next start. Called after the log was closed, unless the member has failed. */
    public void saveIndex() {
        if (indexSaver != null && services != null) {
            indexSaver.finish();
        }
    }

    /** Rejects new requests and fails pending ones. */
    public void stop() {
        ServiceSet set = services;
        if (set != null) {
            set.stop();
        }
        watches.stop();
    }
}
