/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.auth.AuthState;
import dev.quorate.auth.Identity;
import dev.quorate.auth.RequestRules;
import dev.quorate.lease.Lessor;
import dev.quorate.member.access.Access;
import dev.quorate.member.service.lease.LeaseKeeping;
import dev.quorate.schema.Command;
import java.util.concurrent.CompletableFuture;

/**
 * Lease service with the permissions of a caller. Leases have no owner: the permissions for the keys of a lease decide.
 * Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/v3_server.go}.
 */
record CallerLeases(LeaseService service, Access access, Lessor lessor, LeaseKeeping keeping) implements Leases {
    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return access.inOrder(writer -> access.asUser(() -> service.grant(request, writer)));
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        // The keys are checked when the command is applied.
        return access.inOrder(writer -> access.asUser(() -> writer.propose(new Command.LeaseRevoke(id))));
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        if (access.isOpen()) {
            return service.keepAlive(id);
        }
        return keeping.awaitKeys(id)
                .thenCompose(reached -> access.checked(
                        (auth, caller) -> requireKeys(auth, caller, id, true), () -> service.keepAlive(id)));
    }

    private void requireKeys(AuthState auth, Identity caller, long id, boolean write) {
        Access.requireUser(caller);
        RequestRules.requireKeys(auth, caller, lessor.keysOf(id), write);
    }

    @Override
    public int renewalsAtOnce() {
        return service.renewalsAtOnce();
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        CompletableFuture<LeaseTimeToLiveResponse> response = access.asUser(() -> service.timeToLive(id, keys));
        if (!keys) {
            return response;
        }
        // The leader has answered, and may know more keys than this member.
        return response.thenCompose(time -> access.checked(
                (auth, caller) -> RequestRules.requireKeys(auth, caller, time.keys(), false),
                () -> CompletableFuture.completedFuture(time)));
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return service.copy.whenCurrent(this::permittedLeases); // the check must see the same leases as the list
    }

    private CompletableFuture<LeaseLeasesResponse> permittedLeases() {
        return access.checked(
                (auth, caller) -> {
                    Access.requireUser(caller);
                    if (!auth.isAdmin(caller)) {
                        lessor.list().forEach(id -> requireKeys(auth, caller, id, false));
                    }
                },
                service::localLeases);
    }
}
