/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.alarm.Quota;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.lease.Lessor;
import dev.quorate.member.access.Access;
import dev.quorate.member.apply.KeyMemory;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.apply.PrefixQuotas;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Headers;
import dev.quorate.member.service.lease.LeaseKeeping;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.schema.Command;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Serves requests on leases. Grants and revokes are proposals. {@link LeaseKeeping} does the rest. Thread-safe. */
final class LeaseService implements Leases {
    private final Lessor lessor;
    private final Proposals proposals;
    private final Access access;
    private final LeaseKeeping keeping;
    private final Headers headers;
    private final MvccStore store;
    private final KvService.QuotaAlarmer quota;
    private final KeyMemory keyMemory;
    private final PrefixQuotas prefixQuotas;
    private final Replication replication;
    final LocalCopy copy;

    LeaseService(
            MemberState state,
            Replication replication,
            LeaseKeeping keeping,
            KvService.QuotaAlarmer quota,
            Headers headers,
            Access access,
            LocalCopy copy) {
        this.copy = copy;
        this.access = access;
        this.store = state.store();
        this.lessor = state.lessor();
        this.proposals = replication.proposals();
        this.headers = headers;
        this.keeping = keeping;
        this.quota = quota;
        this.keyMemory = state.keyMemory();
        this.prefixQuotas = state.prefixQuotas();
        this.replication = replication;
    }

    /** Returns the same service with the permissions of a caller. */
    Leases as(Access caller) {
        return new CallerLeases(this, caller, lessor, keeping);
    }

    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return access.inOrder(writer -> grant(request, writer));
    }

    CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request, Access caller) {
        return quota.admit(Quota.costOfLease(), () -> admittedGrant(request, caller));
    }

    private CompletableFuture<LeaseGrantResponse> admittedGrant(LeaseGrantRequest request, Access caller) {
        caller.countGrant();
        long id = request.id() == 0 ? proposals.nextId() : request.id();
        // Raised before the proposal, since a leader with a shorter election timeout would grant less than reported.
        long ttlSeconds = Math.max(request.ttlSeconds(), lessor.minTtlSeconds());
        Command.LeaseGrant grant = new Command.LeaseGrant(new LeaseGrantRequest(ttlSeconds, id));
        return prefixQuotas.admitLease(
                id, caller::tenant, () -> keyMemory.admitLease(caller, replication, () -> caller.propose(grant)));
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        return access.inOrder(writer -> writer.propose(new Command.LeaseRevoke(id)));
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        // Read before the renewal: at a later revision the lease may be revoked already.
        ResponseHeader header = header();
        return access.unlessOutvoted(() -> keeping.renew(id))
                .thenApply(ttl -> new LeaseKeepAliveResponse(header, id, ttl));
    }

    @Override
    public int renewalsAtOnce() {
        return keeping.renewalsAtOnce();
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        return access.unlessOutvoted(() -> keeping.timeToLive(id, keys))
                .thenApply(time -> time.map(known -> new LeaseTimeToLiveResponse(
                                header(), id, known.ttlSeconds(), known.grantedTtlSeconds(), known.keys()))
                        .orElseGet(() -> new LeaseTimeToLiveResponse(header(), id, -1, 0, List.of())));
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return copy.whenCurrent(this::localLeases);
    }

    CompletableFuture<LeaseLeasesResponse> localLeases() {
        return access.unlessOutvoted(
                () -> CompletableFuture.completedFuture(new LeaseLeasesResponse(header(), lessor.list())));
    }

    private ResponseHeader header() {
        return headers.at(store.revision());
    }
}
