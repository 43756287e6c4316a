/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.rpc.LeaseMethods;
import java.util.concurrent.CompletableFuture;

/** Lease service that records calls. A renewal is recorded only if it is denied. */
record AuditedLeases(Leases service, CallAudit audit) implements Leases {

    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return audit.change(
                Subject.ofId(LeaseMethods.GRANT, request.id()), service.grant(request), LeaseGrantResponse::header);
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        return audit.change(Subject.ofId(LeaseMethods.REVOKE, id), service.revoke(id), LeaseRevokeResponse::header);
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        return audit.read(Subject.ofId(LeaseMethods.KEEP_ALIVE, id), service.keepAlive(id));
    }

    @Override
    public int renewalsAtOnce() {
        return service.renewalsAtOnce();
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        return audit.read(Subject.ofId(LeaseMethods.TIME_TO_LIVE, id), service.timeToLive(id, keys));
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return audit.read(Subject.ofNames(LeaseMethods.LEASES), service.leases());
    }
}
