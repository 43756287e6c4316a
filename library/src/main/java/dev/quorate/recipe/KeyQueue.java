/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.problem.QuotaReport;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Queue of participants, the base of locks and elections. Each participant creates a key under a common prefix. The
 * participant with the lowest create revision is first; each other one waits until all keys with a lower create
 * revision are deleted. Unlike in etcd, a participant keeps waiting after a compacted watch or a read that timed out.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/concurrency/key.go}.
 */
@API(status = API.Status.INTERNAL)
public final class KeyQueue {
    private static final long ANONYMOUS_LEASE_TTL_SECONDS = 60;

    private final Kv kv;
    private final Watches watches;
    private final Leases leases;
    private final Recipes.Delays delays;
    private final WaiterKey.Created created;

    KeyQueue(Kv kv, Watches watches, Leases leases, Recipes.Delays delays, WaiterKey.Created created) {
        this.kv = kv;
        this.watches = watches;
        this.leases = leases;
        this.delays = delays;
        this.created = created;
    }

    /** Returns the place of a call, from the transaction that has either created its key or read it. */
    WaiterKey placeOf(Bytes name, Bytes key, TxnResponse entered) {
        return new WaiterKey(
                kv, created, name, key, existingKey(entered), entered.header().revision());
    }

    static @Nullable KeyValue existingKey(TxnResponse entered) {
        return entered.succeeded()
                ? null
                : ((RangeResponse) entered.responses().get(0)).kvs().get(0);
    }

    static Bytes prefix(Bytes name) {
        return name.concat(Bytes.utf8("/"));
    }

    /**
     * Returns the key of a participant: the prefix and its lease id as a signed hexadecimal number, as Go formats it.
     */
    static Bytes key(Bytes name, long lease) {
        String hex = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
        return prefix(name).concat(Bytes.utf8(hex));
    }

    /** Returns the request for the key of the first participant. */
    public static RangeRequest first(Bytes name) {
        return RangeRequest.builder(KeyRange.prefix(prefix(name)))
                .sort(SortTarget.CREATE, SortOrder.ASCEND)
                .limit(1)
                .build();
    }

    /** Returns the given lease. If it is 0, grants a lease that is never renewed. */
    CompletableFuture<Long> leaseOrNew(long lease) {
        return lease != 0
                ? CompletableFuture.completedFuture(lease)
                : leases.grant(new LeaseGrantRequest(ANONYMOUS_LEASE_TTL_SECONDS, 0))
                        .thenApply(LeaseGrantResponse::id);
    }

    /**
     * Waits until all keys up to a create revision are deleted. Fails with a {@link CancellationException} when
     * {@code until} completes before.
     */
    CompletableFuture<Void> awaitTurn(Bytes name, long createRevisionMax, CompletableFuture<?> until) {
        return awaitTurn(name, createRevisionMax, until, new Steps(until::completeExceptionally));
    }

    /** Waits until all earlier keys are deleted. Recursing through {@code steps} keeps the stack from growing. */
    private CompletableFuture<Void> awaitTurn(
            Bytes name, long createRevisionMax, CompletableFuture<?> until, Steps steps) {
        RangeRequest request = RangeRequest.builder(KeyRange.prefix(prefix(name)))
                .sort(SortTarget.CREATE, SortOrder.DESCEND)
                .createRevisions(0, createRevisionMax)
                .limit(1)
                .build();
        return read(request, until).thenCompose(last -> {
            if (last.kvs().isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            Bytes predecessor = last.kvs().get(0).key();
            return awaitDeletion(predecessor, last.header().revision(), until)
                    .thenComposeAsync(gone -> awaitTurn(name, createRevisionMax, until, steps), steps);
        });
    }

    /** Fails with {@code lost} unless a key still has its create revision, which is its place in the queue. */
    CompletableFuture<ResponseHeader> requireKey(
            Bytes key, long createRevision, EtcdError lost, CompletableFuture<?> until) {
        return read(RangeRequest.of(key), until).thenApply(own -> {
            if (own.kvs().isEmpty() || own.kvs().get(0).createRevision() != createRevision) {
                throw lost.exception();
            }
            return own.header();
        });
    }

    /**
     * Retries a read while the member is unavailable, as after a loss in the database. Fails at once when {@code until}
     * completes, so that a cancelled call leaves the queue at once.
     */
    private CompletableFuture<RangeResponse> read(RangeRequest request, CompletableFuture<?> until) {
        CompletableFuture<RangeResponse> result = new CompletableFuture<>();
        until.whenComplete((done, failure) -> result.cancel(false));
        attempt(request, result, 0);
        return result;
    }

    /** Retries a read until its result is complete, which the caller may cancel. */
    void attempt(RangeRequest request, CompletableFuture<RangeResponse> result, int failures) {
        if (result.isDone()) {
            return;
        }
        Attempts.start(() -> kv.range(request)).whenComplete((found, failure) -> {
            if (failure == null) {
                result.complete(found);
            } else if (Transients.ofQueue(EtcdException.causeOf(failure))) {
                afterPause(failures, result, () -> attempt(request, result, failures + 1));
            } else {
                result.completeExceptionally(failure);
            }
        });
    }

    /** Runs a step after a pause that grows with the number of failures. Fails the result if the member stops. */
    void afterPause(int failures, CompletableFuture<?> result, Runnable step) {
        delays.afterMillis(TimeUnit.NANOSECONDS.toMillis(Transients.recipePauseNanos(failures)))
                .thenRun(step)
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    }
                });
    }

    /** Waits until a key is deleted, or a compaction may hide that. Fails if the watch ends for another reason. */
    private CompletableFuture<Void> awaitDeletion(Bytes key, long fromRevision, CompletableFuture<?> until) {
        CompletableFuture<Void> gone = new CompletableFuture<>();
        SingleWatch.open(
                watches,
                WatchCreateRequest.of(KeyRange.single(key)).from(fromRevision),
                response -> onResponse(response, gone),
                subscription -> {
                    gone.whenComplete((done, failure) -> subscription.close());
                    until.whenComplete((done, failure) -> gone.completeExceptionally(new CancellationException()));
                });
        return gone;
    }

    private void onResponse(WatchResponse response, CompletableFuture<Void> gone) {
        if (response.compactRevision() != 0) {
            afterPause(0, gone, () -> gone.complete(null));
        } else if (response.canceled()) {
            gone.completeExceptionally(watchFailure(response));
        } else if (response.events().stream().anyMatch(event -> event.type() == EventType.DELETE)) {
            gone.complete(null);
        }
    }

    static EtcdException watchFailure(WatchResponse response) {
        return response.compactRevision() != 0
                ? EtcdError.COMPACTED.exception()
                : new EtcdException(StatusCode.UNKNOWN, response.cancelReason());
    }

    /**
     * Converts a failure to the error that etcd returns. In etcd, these services call the store through a client that
     * drops the status code and keeps only the text. The error of a prefix quota keeps its code, which shows that the
     * request had no effect.
     */
    static Throwable toClientError(Throwable failure) {
        Throwable cause = EtcdException.causeOf(failure);
        if (cause instanceof EtcdException known && known.isOutvoted()) {
            return EtcdException.outvoted(); // so that the client continues on another member
        }
        return cause instanceof EtcdException known && known.getMessage() != null && !QuotaReport.isExceeded(known)
                ? new EtcdException(StatusCode.UNKNOWN, known.getMessage())
                : cause;
    }
}
