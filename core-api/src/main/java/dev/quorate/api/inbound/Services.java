/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Services of a member. Thread-safe. */
@API(status = API.Status.STABLE)
public interface Services {
    /**
     * Returns the services with the permissions of a caller, for one request. A transport calls this once per request
     * and uses only the result.
     *
     * @return the services; by default this object, which suits only services without users
     */
    default Services as(Caller caller) {
        return this;
    }

    /**
     * Returns the services with the permissions of a caller, for any number of requests. Each request is checked with
     * the permissions that the caller has at that time, also if authentication is enabled later.
     */
    default Services asStream(Caller caller) {
        return as(caller);
    }

    /** Returns the key-value service. */
    Kv kv();

    /** Returns the watch service. */
    Watches watches();

    /** Returns the lease service. */
    Leases leases();

    /** Returns the lock service. */
    Locks locks();

    /** Returns the election service. */
    Elections elections();

    /** Returns the cluster service. */
    Cluster cluster();

    /** Returns the maintenance service. */
    Maintenance maintenance();

    /**
     * Returns the service for users, roles and permissions.
     *
     * @throws UnsupportedOperationException by default, which suits only services without users
     */
    default Auth auth() {
        throw new UnsupportedOperationException(getClass().getName() + " has no users");
    }

    /** Returns the health service. */
    Health health();

    /**
     * Returns {@link Health#problems}, with their details if the caller has the role {@code root} or authentication is
     * disabled. A token is invalid until this member has applied its login.
     */
    default List<Problem> problems() {
        return health().problems();
    }

    /** Asks all members for their state; by default, none. Fails only if the caller is no valid user. */
    @API(status = API.Status.INTERNAL)
    default CompletableFuture<List<MemberReport>> memberReports() {
        return CompletableFuture.completedFuture(List.of());
    }

    /**
     * Returns the memory budget that all transports of these services share. A transport asks once.
     *
     * @return the budget; by default a new one for the whole JVM
     */
    @API(status = API.Status.INTERNAL)
    default MemoryBudget memory() {
        return MemoryBudget.ofJvm();
    }
}
