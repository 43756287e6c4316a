/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.member.access.Access;
import dev.quorate.member.access.AccessControl;
import dev.quorate.member.access.Logins;
import dev.quorate.member.access.PasswordChecks;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.apply.SpaceAlarm;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.LeaderCalls;
import dev.quorate.member.replication.LeaderTransfers;
import dev.quorate.member.replication.PeerReports;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Credentials;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Headers;
import dev.quorate.member.runtime.LogKind;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Schedule;
import dev.quorate.member.service.lease.LeaseKeeping;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.recipe.Recipes;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.watch.WatchHub;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * The services of a member, and the periodic tasks that belong to them.
 *
 * <p>Used directly, the services have all permissions. That is how the member itself and programs that embed it use
 * them. Transports use {@link #as} and {@link #asStream}.
 */
@API(status = API.Status.INTERNAL)
public final class ServiceSet implements Services, Delegate.Source {
    public final Replication replication;
    public final AsyncDelays delays;
    private final LeaseKeeping keeping;
    public final VersionMonitor versions;
    public final SpaceAlarm spaceAlarm;
    private final LeaderTransfers transfers;
    private final WatchHub watches;
    final LocalCopy localCopy;
    private final KvService kv;
    final MaintenanceService maintenance;
    private final LeaseService leases;
    final Recipes recipes;
    private final Promotions promotions;
    private final ClusterService cluster;
    private final HealthService health;
    private final AuthService auth;
    private final PasswordChecks passwords;
    public final AccessControl accessControl;
    private final long electionMillis;
    private final FaultHandler faults;
    private final MemoryBudget memory;
    private final ProblemList problems;
    final PeerReports reports;

    /** The parts that the member has created. */
    public record Parts(WatchHub watches, LeaseKeeping leases, Supplier<List<String>> stalledWorkers) {}

    public ServiceSet(
            MemberState state,
            Replication replication,
            Headers headers,
            MemberSettings settings,
            Environment environment,
            Parts parts) {
        Clock clock = environment.clock();
        accessControl = AccessControl.of(state, replication, settings, environment);
        faults = environment.faults();
        electionMillis = settings.electionMillis();
        memory = environment.memory();
        problems = environment.problems();
        Access all = accessControl.of(Caller.TRUSTED);
        Membership membership = state.membership();
        this.replication = replication;
        watches = parts.watches();
        watches.refuseWhile(replication.quarantine()::isOutvotedAlone);
        keeping = parts.leases();
        delays = new AsyncDelays(environment.timer());
        localCopy = new LocalCopy(settings.log().has(LogKind.Trait.DELAYS_COPIES), state.store(), replication, delays);
        versions = new VersionMonitor(membership, replication, environment.faults(), settings);
        transfers = new LeaderTransfers(membership, replication, delays, clock, settings);
        LeaderCalls leader = new LeaderCalls(membership, replication, delays, clock, settings);
        Defragmentations defragmentations =
                new Defragmentations(settings.config().isEnabled(FeatureGate.STOP_GRPC_SERVICE_ON_DEFRAG));
        maintenance = new MaintenanceService(
                state, replication, transfers, headers, defragmentations, environment, localCopy);
        spaceAlarm = new SpaceAlarm(
                state, replication, settings, delays, clock, maintenance::defragment, maintenance::isDefragmenting);
        KvService.QuotaAlarmer quota = new KvService.QuotaAlarmer(state.quota(), maintenance, spaceAlarm);
        state.store().whenDeferredReadFails(faults::fail);
        state.store().cacheRecords(memory.share(MemoryBudget.Use.CACHES));
        kv = new KvService(state, replication, headers, quota, settings, all, localCopy);
        leases = new LeaseService(state, replication, keeping, quota, headers, all, localCopy);
        recipes = Recipes.of(kv, watches, leases, delays::afterMillis, environment.faults());
        MembershipChanges changes = new MembershipChanges(membership, replication, delays, settings);
        promotions = new Promotions(changes, leader, accessControl, environment.metrics());
        cluster = new ClusterService(membership, changes, replication, promotions, headers, clock);
        health = new HealthService(
                kv, state, replication, settings, defragmentations, parts.stalledWorkers(), problems::poll);
        reports = new PeerReports(
                replication.roster(), replication.calls(), settings, environment, state.engine()::sizeOnDisk);
        passwords = PasswordChecks.of(environment.credentials(), settings.bcryptCost(), environment.metrics());
        auth = authService(state, headers, environment, all);
        if (state.auth().state().enabled()) {
            passwords.warmUp();
        }
    }

    private AuthService authService(MemberState state, Headers headers, Environment environment, Access access) {
        Credentials credentials = environment.credentials();
        TokenSigner signer = credentials == null ? null : credentials.signer();
        Logins logins = new Logins(state.auth(), replication, passwords, signer, environment.clock(), delays);
        MvccStore store = state.store();
        return new AuthService(
                state.auth(), replication.reads(), passwords, logins, () -> headers.at(store.revision()), access);
    }

    public void schedule(MemberSettings settings, Schedule schedule) {
        keeping.schedule(schedule);
        schedule.every(VersionMonitor.INTERVAL_MILLIS, TimeUnit.MILLISECONDS, versions::update);
        long downgradeNanos = settings.config().get(Flags.DOWNGRADE_CHECK_TIME).toNanos();
        if (downgradeNanos > 0) {
            schedule.every(downgradeNanos, TimeUnit.NANOSECONDS, versions::endDowngrade);
        }
        schedule.every(settings.heartbeatMillis(), TimeUnit.MILLISECONDS, () -> {
            keeping.heartbeat();
            transfers.yieldIfOutvoted();
            watches.cancelIfOutvoted();
            health.updateServing();
        });
    }

    public void requireForReadiness(Supplier<CompletableFuture<Boolean>> condition) {
        health.require(condition);
    }

    public CompletableFuture<Void> transferOnShutdown() {
        CompletableFuture<Void> saving = keeping.saveAll();
        return (saving.isDone() ? saving : CompletableFuture.anyOf(saving, delays.afterMillis(electionMillis)))
                .thenCompose(saved -> replication
                        .roster()
                        .administer(transfers::transferOnShutdown)
                        .exceptionally(notNeeded -> null));
    }

    /** See {@link LeaseKeeping#saveByDefault}. */
    public void saveLeasesByDefault() {
        keeping.saveByDefault();
    }

    /** Rejects new requests and fails pending ones. */
    public void stop() {
        spaceAlarm.stop();
        replication.proposals().stop();
        passwords.stop();
    }

    /** Returns the services that handle calls from other members. */
    public PeerCallHandlers.HandlerServices handlerServices() {
        return new PeerCallHandlers.HandlerServices(
                promotions, keeping, replication.catchUp(), maintenance, replication.reads(), reports);
    }

    @Override
    public Services as(Caller caller) {
        boolean identified = caller.trusted() || !accessControl.isDisabled();
        return asStream(identified ? caller : Caller.client("", "", caller.address())); // the address orders its writes
    }

    @Override
    public Services asStream(Caller caller) {
        boolean unrestricted = caller.trusted() && caller.equals(Caller.TRUSTED); // equals is slow until compiled
        return unrestricted ? this : new CallerServices(this, accessControl.of(caller));
    }

    @Override
    public Delegate delegateOf(Caller caller) {
        return new CallerDelegate(this, caller);
    }

    FaultHandler faults() {
        return faults;
    }

    @Override
    public KvService kv() {
        return kv;
    }

    @Override
    public WatchHub watches() {
        return watches;
    }

    @Override
    public LeaseService leases() {
        return leases;
    }

    @Override
    public Locks locks() {
        return recipes.locks();
    }

    @Override
    public Elections elections() {
        return recipes.elections();
    }

    @Override
    public ClusterService cluster() {
        return cluster;
    }

    @Override
    public Maintenance maintenance() {
        return maintenance;
    }

    /** Returns the maintenance service, with the methods that are not part of its API. */
    public MaintenanceService alarms() {
        return maintenance;
    }

    @Override
    public AuthService auth() {
        return auth;
    }

    @Override
    public Health health() {
        return health;
    }

    @Override
    public List<Problem> problems() {
        return problems.pollWithDetails();
    }

    @Override
    public CompletableFuture<List<MemberReport>> memberReports() {
        return reports.collect(true);
    }

    @Override
    public MemoryBudget memory() {
        return memory;
    }
}
