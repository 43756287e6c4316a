/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Leases, with only those of their keys that are in a namespace.
 *
 * @param all the leases of the cluster
 */
record NamespacedLeases(Leases all, Namespace namespace) implements Leases {
    @Override
    public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return all.grant(request);
    }

    @Override
    public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
        return all.revoke(id);
    }

    @Override
    public CompletableFuture<LeaseKeepAliveResponse> keepAlive(long id) {
        return all.keepAlive(id);
    }

    @Override
    public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
        return all.timeToLive(id, keys)
                .thenApply(response -> new LeaseTimeToLiveResponse(
                        response.header(),
                        response.id(),
                        response.ttlSeconds(),
                        response.grantedTtlSeconds(),
                        response.keys().stream()
                                .filter(key -> key.startsWith(namespace.prefix()))
                                .map(namespace::remove)
                                .toList()));
    }

    @Override
    public CompletableFuture<LeaseLeasesResponse> leases() {
        return all.leases();
    }
}
