/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeRequest;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import dev.quorate.api.rpc.LeaseMethods;
import java.util.concurrent.CompletableFuture;

/** Lease service of a remote cluster. */
record RemoteLeases(Calls calls) implements Leases, HoldCalls {
    /** Does not require a leader, because a member without one can still report that the key is gone. */
    @Override
    public CompletableFuture<RangeResponse> release(ReleaseRequest request) {
        return calls.local(LeaseMethods.RELEASE, request);
    }

    @Override
    public CompletableFuture<GrantsResponse> grants(GrantsRequest request) {
        return calls.call(LeaseMethods.GRANTS, request);
    }

    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return calls.call(LeaseMethods.GRANT, request);
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        return calls.call(LeaseMethods.REVOKE, new LeaseRevokeRequest(id));
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        return calls.session().renewals(calls).renew(id, calls.timeLimitNanos());
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        return calls.call(LeaseMethods.TIME_TO_LIVE, new LeaseTimeToLiveRequest(id, keys));
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return calls.local(LeaseMethods.LEASES, new EmptyRequest());
    }
}
