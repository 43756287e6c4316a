/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Write that takes effect only while none of its keys has a claim. Asks the owners to release their claims, and tries
 * again. The members check the condition, so it also holds for a request that arrives after its timeout.
 */
final class UnclaimedWrite<A> {
    /** Far below the time for which an owner does not claim a released key again. */
    private static final long PAUSE_MILLIS_MAX = 250;

    /** The claims of a failed proxy expire within this time. */
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(2L * Leasing.TTL_SECONDS);

    /** Limits the requests in flight when a large range is deleted. */
    private static final int CLAIMS_PER_ATTEMPT = 1000;

    private final Leasing leasing;
    private final Kv kv;
    private final TxnRequest txn;
    private final BiFunction<ResponseHeader, ResponseOp, A> unwrap;
    private final long startNanos;
    private final CompletableFuture<A> result = new CompletableFuture<>();

    private UnclaimedWrite(Leasing leasing, Kv kv, TxnRequest txn, BiFunction<ResponseHeader, ResponseOp, A> unwrap) {
        this.leasing = leasing;
        this.kv = kv;
        this.txn = txn;
        this.unwrap = unwrap;
        this.startNanos = leasing.nanos();
    }

    /**
     * Sends a write. Canceling the returned future ends the attempts.
     *
     * @param unwrap creates the response from the header of the enclosing transaction and the result of the write
     */
    static <A> CompletableFuture<A> send(
            Leasing leasing, Kv kv, RequestOp write, BiFunction<ResponseHeader, ResponseOp, A> unwrap) {
        List<Compare> unclaimed = new ArrayList<>();
        List<RequestOp> readClaims = new ArrayList<>();
        writtenRanges(write).distinct().map(leasing.claims()::add).forEach(claims -> {
            unclaimed.add(new Compare(CompareTarget.CREATE, CompareResult.EQUAL, claims, 0, Bytes.EMPTY));
            readClaims.add(
                    RangeRequest.builder(claims).limit(CLAIMS_PER_ATTEMPT).build());
        });
        UnclaimedWrite<A> pending =
                new UnclaimedWrite<>(leasing, kv, new TxnRequest(unclaimed, List.of(write), readClaims), unwrap);
        pending.attempt(0);
        return pending.result;
    }

    /** Returns the keys that an operation may change, in either branch of a transaction. */
    static Stream<KeyRange> writtenRanges(RequestOp operation) {
        return switch (operation) {
            case PutRequest put -> Stream.of(KeyRange.single(put.key()));
            case DeleteRangeRequest delete -> Stream.of(delete.range());
            case TxnRequest nested ->
                Stream.concat(nested.success().stream(), nested.failure().stream())
                        .flatMap(UnclaimedWrite::writtenRanges);
            case RangeRequest _, EmptyOp _ -> Stream.empty();
        };
    }

    private void attempt(long pauseMillis) {
        if (leasing.nanos() - startNanos > WAIT_NANOS_MAX) {
            result.completeExceptionally(EtcdError.TIMEOUT.exception());
        }
        if (!result.isDone()) {
            kv.txn(txn).thenCompose(this::handle).whenComplete((none, failure) -> {
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (!result.isDone()) {
                    leasing.timer()
                            .schedule(() -> attempt(Math.min(PAUSE_MILLIS_MAX, 2 * pauseMillis + 2)), pauseMillis);
                }
            });
        }
    }

    private CompletableFuture<Void> handle(TxnResponse response) {
        if (response.succeeded()) {
            result.complete(unwrap.apply(response.header(), response.responses().get(0)));
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.allOf(response.responses().stream()
                .flatMap(claims -> ((RangeResponse) claims).kvs().stream())
                .filter(claim -> !claim.value().equals(Leasing.REVOKE))
                .map(this::revoke)
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<TxnResponse> revoke(KeyValue claim) {
        LeasingSession session = leasing.session();
        if (session != null && session.owns(claim)) {
            return session.release(claim);
        }
        PutRequest request = PutRequest.of(claim.key(), Leasing.REVOKE).withLease(claim.lease());
        return kv.txn(Leasing.ifCreatedAt(claim.key(), claim.createRevision(), request));
    }
}
