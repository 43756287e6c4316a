/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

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

/** Keys, watches, leases, locks and elections of a namespace. The other services concern the whole cluster. */
record NamespacedServices(Services all, Namespace namespace) implements Services {
    @Override
    public Services as(Caller caller) {
        return new NamespacedServices(all.as(caller), namespace);
    }

    @Override
    public Services asStream(Caller caller) {
        return new NamespacedServices(all.asStream(caller), namespace);
    }

    @Override
    public Kv kv() {
        return new NamespacedKv(all.kv(), namespace, true);
    }

    @Override
    public Watches watches() {
        return onAvailable -> new NamespacedWatchStream(all.watches().open(onAvailable), namespace);
    }

    @Override
    public Leases leases() {
        return namespace.of(all.leases());
    }

    @Override
    public Locks locks() {
        return new NamespacedLocks(all.locks(), namespace);
    }

    @Override
    public Elections elections() {
        return new NamespacedElections(all.elections(), namespace);
    }

    @Override
    public Cluster cluster() {
        return all.cluster();
    }

    @Override
    public Maintenance maintenance() {
        return all.maintenance();
    }

    @Override
    public Auth auth() {
        return all.auth();
    }

    @Override
    public Health health() {
        return all.health();
    }

    @Override
    public MemoryBudget memory() {
        return all.memory();
    }
}
