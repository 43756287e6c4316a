/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Serves each combined call by making its parts. A proxy rejects it, since it would forward each part. */
record ServedHoldCalls(Services services) implements HoldCalls {
    @Override
    public CompletableFuture<RangeResponse> release(ReleaseRequest request) {
        if (services instanceof ProxyServices) {
            return declined();
        }
        RangeRequest read = RangeRequest.builder(KeyRange.single(request.key()))
                .serializable(true)
                .keysOnly(true)
                .build();
        return services.kv().range(read).thenCompose(found -> {
            if (found.kvs().isEmpty() || found.kvs().get(0).createRevision() != request.createRevision()) {
                return CompletableFuture.completedFuture(found);
            }
            return services.leases().revoke(request.lease()).thenCompose(_ -> readAgain(read, found));
        });
    }

    /** The first read may have missed a put that took the key from its lease. After the revocation, none can. */
    private CompletableFuture<RangeResponse> readAgain(RangeRequest read, RangeResponse before) {
        long created = before.kvs().getFirst().createRevision();
        return services.kv().range(read).handle((after, failure) -> {
            if (failure != null) {
                throw new EtcdException(
                        StatusCode.INTERNAL,
                        "the lease is revoked, but its key could not be read: "
                                + EtcdException.causeOf(failure).getMessage());
            }
            return after.kvs().stream().anyMatch(key -> key.createRevision() == created) ? after : before;
        });
    }

    @Override
    public CompletableFuture<GrantsResponse> grants(GrantsRequest request) {
        if (services instanceof ProxyServices) {
            return declined();
        } else if (request.count() < 1 || request.count() > GRANTS_MAX) {
            return CompletableFuture.failedFuture(new EtcdException(
                    StatusCode.INVALID_ARGUMENT, "the count of leases must be from 1 to " + GRANTS_MAX));
        }
        LeaseGrantRequest one = new LeaseGrantRequest(request.ttlSeconds(), 0);
        List<CompletableFuture<LeaseGrantResponse>> all = Stream.generate(
                        () -> services.leases().grant(one))
                .limit(request.count())
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
                .handle((done, failure) -> all.stream()
                        .filter(grant -> !grant.isCompletedExceptionally())
                        .map(CompletableFuture::join)
                        .toList())
                .thenCompose(granted ->
                        granted.isEmpty() ? all.get(0).thenApply(List::of) : CompletableFuture.completedFuture(granted))
                .thenApply(GrantsResponse::new);
    }

    private static <T> CompletableFuture<T> declined() {
        return CompletableFuture.failedFuture(
                new EtcdException(StatusCode.UNIMPLEMENTED, "a proxy does not serve quoratepb.Holds"));
    }
}
