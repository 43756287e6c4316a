/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.inbound.Leases;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeRequest;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lease service of the members.
 *
 * @param calls calls of the caller
 * @param renewals returns the renewals of the caller
 */
record RemoteLeases(Calls calls, Supplier<Renewals> renewals) implements Leases {
    private static final String SERVICE = "etcdserverpb.Lease/";

    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return calls.unary(
                SERVICE + "LeaseGrant", writer -> LeaseMessages.write(writer, request), LeaseMessages::grantResponse);
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        return calls.unary(
                SERVICE + "LeaseRevoke",
                writer -> LeaseMessages.write(writer, new LeaseRevokeRequest(id)),
                LeaseMessages::revokeResponse);
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        return renewals.get().renew(id);
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        return calls.unary(
                SERVICE + "LeaseTimeToLive",
                writer -> LeaseMessages.write(writer, new LeaseTimeToLiveRequest(id, keys)),
                LeaseMessages::timeToLiveResponse);
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return calls.unary(SERVICE + "LeaseLeases", writer -> {}, LeaseMessages::leasesResponse);
    }
}
