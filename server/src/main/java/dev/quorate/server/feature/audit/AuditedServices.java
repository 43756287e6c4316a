/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * Services that record calls in the audit log: those that change something, logins, and those that are denied.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class AuditedServices implements Services, Delegate.Source {
    private final Services services;
    private final CallAudit audit;

    private AuditedServices(Services services, CallAudit audit) {
        this.services = services;
        this.audit = audit;
    }

    /**
     * Decorates the services of a member.
     *
     * @param services services for the program that embeds the member
     * @param log receives the lines
     * @param users returns the user of a caller; empty if there is none or its token is not valid
     */
    public static Services of(Services services, AuditLog log, Function<Caller, String> users) {
        return new AuditedServices(services, new CallAudit(log, Caller.TRUSTED, users));
    }

    private CallAudit auditOf(Caller caller) {
        return new CallAudit(audit.log(), caller, audit.users());
    }

    @Override
    public Services as(Caller caller) {
        return new AuditedServices(services.as(caller), auditOf(caller));
    }

    @Override
    public Services asStream(Caller caller) {
        return new AuditedServices(services.asStream(caller), auditOf(caller));
    }

    @Override
    public Delegate delegateOf(Caller caller) {
        return new AuditedDelegate(((Delegate.Source) services).delegateOf(caller), auditOf(caller));
    }

    @Override
    public Kv kv() {
        return new AuditedKv(services.kv(), audit);
    }

    @Override
    public Watches watches() {
        return services.watches(); // a denied watcher is only a response of its stream; see AuditLog.addDeniedWatch
    }

    @Override
    public Leases leases() {
        return new AuditedLeases(services.leases(), audit);
    }

    @Override
    public Locks locks() {
        return new AuditedLocks(services.locks(), audit);
    }

    @Override
    public Elections elections() {
        return new AuditedElections(services.elections(), audit);
    }

    @Override
    public Cluster cluster() {
        return new AuditedCluster(services.cluster(), audit);
    }

    @Override
    public Maintenance maintenance() {
        return new AuditedMaintenance(services.maintenance(), audit);
    }

    @Override
    public Auth auth() {
        return new AuditedAuth(services.auth(), audit);
    }

    @Override
    public Health health() {
        return services.health();
    }

    @Override
    public List<Problem> problems() {
        return services.problems();
    }

    @Override
    public CompletableFuture<List<MemberReport>> memberReports() {
        return services.memberReports();
    }

    @Override
    public MemoryBudget memory() {
        return services.memory();
    }
}
