/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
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
import dev.quorate.member.access.Access;
import dev.quorate.recipe.Recipes;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The services of a member with the permissions of one caller. Thread-safe. */
final class CallerServices implements Services {
    private final ServiceSet all;
    private final Access access;
    private final KvService kv;

    CallerServices(ServiceSet all, Access access) {
        this.all = all;
        this.access = access;
        kv = all.kv().as(access);
    }

    @Override
    public Services as(Caller caller) {
        return all.as(caller);
    }

    @Override
    public Services asStream(Caller caller) {
        return all.asStream(caller);
    }

    @Override
    public Kv kv() {
        return kv;
    }

    @Override
    public Watches watches() {
        Watches checked = new CallerWatches(all.watches(), access, all.faults());
        // With the log in a database, this member's store may lack acknowledged writes, so a new watcher waits for it
        // to catch up. An embedded (trusted) caller does not: its watcher must be registered when its call returns.
        return all.localCopy.lags() && !access.caller().trusted()
                ? onAvailable -> new CurrentWatchStream(checked.open(onAvailable), all.localCopy, access, all.faults())
                : checked;
    }

    @Override
    public Leases leases() {
        return all.leases().as(access);
    }

    private Recipes recipes() {
        return all.recipes.on(kv, watches(), leases());
    }

    @Override
    public Locks locks() {
        return recipes().locks();
    }

    @Override
    public Elections elections() {
        return recipes().elections();
    }

    @Override
    public Cluster cluster() {
        return new CallerCluster(all.cluster(), access);
    }

    @Override
    public Maintenance maintenance() {
        return new CallerMaintenance(all.alarms(), all.localCopy, access);
    }

    @Override
    public Auth auth() {
        return all.auth().as(access);
    }

    @Override
    public Health health() {
        return all.health();
    }

    @Override
    public List<Problem> problems() {
        return access.isAdmin() ? all.problems() : health().problems();
    }

    @Override
    public CompletableFuture<List<MemberReport>> memberReports() {
        return access.asUser(() -> all.reports.collect(access.isAdmin()));
    }

    @Override
    public MemoryBudget memory() {
        return all.memory();
    }
}
