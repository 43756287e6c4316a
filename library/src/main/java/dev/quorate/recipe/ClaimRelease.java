/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The requests that end the lease and the key of a {@link Claim}. Each may be repeated, and none takes a turn.
 *
 * @param revoked completes when the key is gone
 * @param onMissing called if the key was gone before the release
 * @param onOverwritten called if the key has outlasted its lease
 */
record ClaimRelease(
        Services services,
        ClaimPool pool,
        Attempts calls,
        WorkLog log,
        CompletableFuture<Void> revoked,
        Runnable onMissing,
        Runnable onOverwritten) {
    /** Timeout of the last read, also in a combined call. The retried revocation then takes over. */
    private static final long LAST_READ_NANOS = 200_000_000;

    /** Lets the member do {@link #checkAndRevoke} in one call, if it can. */
    void releaseHeld(LeaseKeeper lease, KeyValue key, boolean embedded) {
        HoldCalls remote = pool.combined.available();
        HoldCalls member = remote == null && embedded ? HoldCalls.servedBy(services) : remote;
        if (member == null) {
            checkAndRevoke(lease, key);
            return;
        }
        Bytes name = remote == null ? key.key() : pool.stored(key.key()); // the services add the namespace themselves
        ReleaseRequest request = new ReleaseRequest(name, key.createRevision(), lease.id());
        var _ = calls.once(() -> member.release(request), LAST_READ_NANOS)
                .handle((found, failure) -> {
                    if (failure == null ? Claim.contains(found, key) : isLeaseGone(failure)) {
                        lease.close();
                        delete(failure == null ? check(found, lease, key) : key);
                    } else if (failure == null) {
                        revoke(lease, check(found, lease, key));
                    } else {
                        onCallFailed(EtcdException.causeOf(failure), lease, key);
                    }
                    return true;
                })
                .exceptionally(FullHeap::note);
    }

    private void onCallFailed(Throwable cause, LeaseKeeper lease, KeyValue key) {
        pool.combined.failed(cause);
        if (cause instanceof EtcdException known && !known.isOutcomeUnknown()) {
            checkAndRevoke(lease, key);
        } else {
            revoke(lease, key); // another read could mistake the claim's own revocation for a loss
        }
    }

    /**
     * Reports a deletion that no watcher has delivered yet, which the response to a revocation would not show. The read
     * is linearizable, because a member that lags would hide an overwrite.
     */
    private void checkAndRevoke(LeaseKeeper lease, KeyValue key) {
        var _ = calls.once(() -> services.kv().range(RangeRequest.of(key.key())), LAST_READ_NANOS)
                .thenApply(found -> check(found, lease, key))
                .whenComplete((left, failure) -> revoke(lease, failure == null ? left : key));
    }

    /** Reports a loss if the last read proves one. Returns the key if it may outlast the lease. */
    private @Nullable KeyValue check(RangeResponse found, LeaseKeeper lease, KeyValue key) {
        if (Claim.contains(found, key)) {
            return found.kvs().get(0).version() == 1 ? null : key;
        } else if (found.header().revision() < key.createRevision()) {
            return key;
        } else if (lease.isHeld()) {
            onMissing.run();
        }
        return null;
    }

    static boolean isLeaseGone(Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.LEASE_NOT_FOUND);
    }

    /**
     * Has no time limit, because each new leader of the cluster extends all leases.
     *
     * @param key to delete afterwards, since it may have been overwritten
     */
    void revoke(LeaseKeeper lease, @Nullable KeyValue key) {
        revokeAndThen(lease, () -> delete(key));
    }

    /** For a key in a queue whose create revision is unknown. Its name shows that it is the claim's own. */
    void revokeUnanswered(LeaseKeeper lease, Bytes key) {
        revokeAndThen(lease, () -> {
            var _ = calls.repeat(() -> services.kv().range(RangeRequest.of(key)))
                    .whenComplete((found, failure) -> delete(
                            failure != null // a key that is left blocks nothing
                                    ? null
                                    : found.kvs().stream()
                                            .filter(left -> left.version() > 1)
                                            .findFirst()
                                            .orElse(null)));
        });
    }

    private void revokeAndThen(LeaseKeeper lease, Runnable next) {
        lease.close();
        var _ = endLease(lease.id(), calls).whenComplete((_, failure) -> {
            if (failure == null) {
                next.run();
            } else {
                fail(EtcdException.causeOf(failure));
            }
        });
    }

    /** Revokes a lease, unless it is gone. */
    CompletableFuture<?> endLease(long id, Attempts work) {
        return work.repeat(() -> services.leases().revoke(id))
                .exceptionallyCompose(failure -> isLeaseGone(failure)
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(failure));
    }

    private void delete(@Nullable KeyValue key) {
        log.succeeded();
        if (key == null) {
            revoked.complete(null);
            return;
        }
        TxnRequest deletion = new TxnRequest(
                List.of(Claim.exists(key)), List.of(DeleteRangeRequest.of(KeyRange.single(key.key()))), List.of());
        var _ = calls.repeat(() -> services.kv().txn(deletion)).whenComplete((response, failure) -> {
            if (failure != null) {
                fail(failure);
                return;
            } else if (response.succeeded()) {
                onOverwritten.run();
            }
            revoked.complete(null);
        });
    }

    /** After a full heap, the claim starts its release again. */
    private void fail(Throwable failure) {
        if (!FullHeap.note(failure)) {
            revoked.completeExceptionally(failure);
            WorkLog.logIfError(failure);
        }
    }

    /** Gives the key its lease again if it was overwritten, because it would otherwise never expire. */
    void leaveToExpiry(LeaseKeeper lease, KeyValue key) {
        lease.close();
        log.warn("keeps its key until the TTL has passed, because it was closed while its holder may still work");
        TxnRequest repair = new TxnRequest(
                List.of(Claim.exists(key), Compare.number(key.key(), CompareTarget.VERSION, CompareResult.GREATER, 1)),
                List.of(new PutRequest(key.key(), Bytes.EMPTY, lease.id(), false, /* ignoreValue= */ true, false)),
                List.of());
        var _ = calls.repeat(() -> services.kv().txn(repair)).whenComplete((_, _) -> revoked.cancel(false));
    }
}
