/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.lease.Lessor;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Replication;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.mvcc.index.IndexSize;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Keeps the key index and the leases within their share of the memory budget.
 *
 * <p>Requests are refused before they are proposed: members differ in their heaps, and all must apply an entry alike.
 * No alarm is raised, because it would also stop the writes to existing keys, on all members.
 *
 * <p>The keys of a lagging member say nothing about those of the cluster. So the deletion of a range waits for a read
 * index. Other writes add no more than their own size, and wait for one only after a proposal has timed out.
 * Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class KeyMemory {
    private static final Logger LOG = Logs.of(KeyMemory.class);

    private static final String CAUSE = "keys and leases fill their share of the memory";
    private static final String REMEDY = "raise the heap size, or save a snapshot, then delete and compact keys";
    private static final int EXPIRING_KEYS_MIN = 1000;
    private static final String FULL = CAUSE + "; " + REMEDY;

    /** Memory of a key in the index, beside the key itself. */
    private static final int KEY_BYTES = 24;

    /** Requests that add more stop at seven eighths of the share, so that short keys and leases still have room. */
    private static final int SMALL_BYTES = 1024;

    /** Deletions that need less memory are not counted. */
    private static final int SMALL_DELETION_BYTES = 256 << 10;

    private final MvccStore store;
    private final Lessor lessor;
    private final LongSupplier rowBytes;
    private final boolean enforced;
    private final MemoryShare share;
    private final MemoryShare.Reservation stored;
    private final MemoryShare deletions;
    private final AtomicBoolean reported = new AtomicBoolean();
    private volatile long historyBytes;
    private volatile long refusedBytes; // need of the last refused request, until the share is far from its limit

    /**
     * Counts the restored store, even if it exceeds the share.
     *
     * @param rowBytes returns the size of the rows that the engine keeps on the heap
     * @param enforced false if nothing is refused
     */
    KeyMemory(MvccStore store, Lessor lessor, LongSupplier rowBytes, boolean enforced, MemoryBudget budget) {
        this.store = store;
        this.lessor = lessor;
        this.rowBytes = rowBytes;
        this.enforced = enforced;
        share = budget.share(MemoryBudget.Use.KEYS);
        stored = share.reservation();
        deletions = new MemoryShare(budget.heapBytes() / 5 * 2);
        measure();
    }

    /** Returns the part of the share for the rows of an engine in memory. A larger quota is beyond the budget. */
    public static long rowBytesMax(MemoryShare keys) {
        return keys.limitBytes() / 4 * 3;
    }

    /** Called by the writer of the store after it has changed keys or leases. */
    void measure() {
        IndexSize index = store.writer().indexSize();
        historyBytes = index.historyBytes();
        stored.set(index.totalBytes() + lessor.sizeBytes() + Math.min(rowBytes.getAsLong(), rowBytesMax(share)));
        if (isFarFromLimit() && reported.get()) {
            reported.set(false);
            refusedBytes = 0;
            LOG.info("keys and leases use less than half of their share of the memory again");
        }
    }

    /** Returns the cause and the remedy while the share refuses some or all new keys. */
    public Optional<String> problem() {
        boolean full = share.usedBytes() + Math.max(SMALL_BYTES, refusedBytes) > largeBytesMax();
        return enforced && full
                ? Optional.of(remedyForExpiringKeys("the heap size")
                        .map(remedy -> CAUSE + "; " + remedy)
                        .orElse(FULL))
                : Optional.empty();
    }

    /** Returns the remedy for a full store if most keys have a lease of their own. The usual one deletes keys. */
    public Optional<String> remedyForExpiringKeys(String limit) {
        int empty = lessor.emptyCount();
        long used = (long) lessor.size() - empty;
        try {
            return used > Math.max(EXPIRING_KEYS_MIN, empty)
                            && 2 * used > store.count(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY))
                    ? Optional.of(
                            "most keys are receipts or other keys with a TTL, so let them expire, and shorten that TTL or raise "
                                    + limit + ". Delete no receipt, because its write could then be repeated")
                    : Optional.empty();
        } catch (StoreReplacedException e) {
            return Optional.empty();
        }
    }

    /** Returns whether a key was overwritten or deleted after the compact revision. */
    public boolean hasSupersededVersions() {
        return historyBytes > 0;
    }

    private long largeBytesMax() {
        return share.limitBytes() / 8 * 7;
    }

    private boolean isFarFromLimit() {
        return share.usedBytes() < share.limitBytes() / 2;
    }

    /** Runs an action only for a caller who may make the request; otherwise the result fails. */
    public interface Permissions {
        <R> CompletableFuture<R> asUser(Supplier<CompletableFuture<R>> action);

        <R> CompletableFuture<R> permitted(RequestOp request, Supplier<CompletableFuture<R>> action);
    }

    /** Proposes the grant of a lease if it has room. */
    public <R> CompletableFuture<R> admitLease(
            Permissions access, Replication replication, Supplier<CompletableFuture<R>> proposal) {
        return enforced && replication.proposals().mayLag()
                ? replication.reads().confirm().thenCompose(current -> admitLease(access, proposal))
                : admitLease(access, proposal);
    }

    private <R> CompletableFuture<R> admitLease(Permissions access, Supplier<CompletableFuture<R>> proposal) {
        if (!enforced || isFarFromLimit()) {
            return proposal.get();
        }
        return share.tryTake(Lessor.LEASE_BYTES)
                ? holding(share, Lessor.LEASE_BYTES, proposal)
                : access.asUser(() -> noSpace(Lessor.LEASE_BYTES));
    }

    /** Proposes a write if it has room. Only a caller with the permissions for it learns that it has none. */
    public <R> CompletableFuture<R> admit(
            RequestOp request, Permissions access, Replication replication, Supplier<CompletableFuture<R>> proposal) {
        if (!enforced) {
            return proposal.get();
        }
        if (!deletesRange(request) && !replication.proposals().mayLag()) {
            return admitPuts(request, access, proposal);
        }
        LinearizableReads reads = replication.reads();
        Supplier<CompletableFuture<R>> puts = () -> admitPuts(request, access, proposal);
        Supplier<CompletableFuture<R>> large =
                () -> reads.readOnPool(() -> deletionBytes(request, deletions.limitBytes()))
                        .thenCompose(bytes -> admitDeletion(bytes, puts));
        return reads.read(true, () -> deletionBytes(request, SMALL_DELETION_BYTES), () -> true)
                .thenCompose(bytes -> bytes <= SMALL_DELETION_BYTES ? puts.get() : access.permitted(request, large));
    }

    private static boolean deletesRange(RequestOp request) {
        if (request instanceof TxnRequest txn) {
            return deletesRange(txn.success()) || deletesRange(txn.failure());
        }
        return request instanceof DeleteRangeRequest delete && !delete.range().isSingle();
    }

    private static boolean deletesRange(List<RequestOp> requests) {
        for (RequestOp request : requests) {
            if (deletesRange(request)) {
                return true;
            }
        }
        return false;
    }

    private <R> CompletableFuture<R> admitPuts(
            RequestOp request, Permissions access, Supplier<CompletableFuture<R>> proposal) {
        long bytesMax = addedBytes(request, false);
        if (bytesMax == 0 || (bytesMax <= SMALL_BYTES && isFarFromLimit())) {
            return proposal.get();
        }
        long bytes = addedBytes(request, true);
        if (bytes == 0 && historyBytes < share.limitBytes() / 4) {
            return proposal.get(); // existing keys stay writable in a full share, if they are compacted
        }
        return share.tryTake(bytes, bytes <= SMALL_BYTES ? share.limitBytes() : largeBytesMax())
                ? holding(share, bytes, proposal)
                : access.permitted(request, () -> noSpace(bytes));
    }

    /** A deletion that exhausts the heap would do so again at every start, and on every member. */
    private <R> CompletableFuture<R> admitDeletion(long bytes, Supplier<CompletableFuture<R>> proposal) {
        if (deletions.tryTake(bytes)) {
            return holding(deletions, bytes, proposal);
        }
        share.countRefusal();
        if (bytes <= deletions.limitBytes()) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        }
        LOG.atWarn()
                .addKeyValue("limit-bytes", deletions.limitBytes())
                .log("refused a deletion that needs too much memory; delete the keys in smaller ranges");
        return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
    }

    private static <R> CompletableFuture<R> holding(
            MemoryShare from, long bytes, Supplier<CompletableFuture<R>> proposal) {
        CompletableFuture<R> response;
        try {
            response = proposal.get();
        } catch (RuntimeException e) {
            from.release(bytes);
            throw e;
        }
        // A caller that cancels its future must not end the count of a command that is still pending.
        CompletableFuture<R> released = new CompletableFuture<>();
        response.whenComplete((result, failure) -> {
            from.release(bytes);
            if (failure == null) {
                released.complete(result);
            } else {
                released.completeExceptionally(failure);
            }
        });
        return released;
    }

    private <R> CompletableFuture<R> noSpace(long bytes) {
        refusedBytes = bytes;
        String reason = describeFull();
        if (!reported.getAndSet(true)) {
            LOG.atWarn()
                    .addKeyValue("used-bytes", share.usedBytes())
                    .addKeyValue("limit-bytes", share.limitBytes())
                    .log(reason);
        }
        return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception().refused(reason));
    }

    private String describeFull() {
        try {
            long keys = store.count(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY));
            int leases = lessor.size();
            return CAUSE + " (" + keys + " keys, " + leases + " leases); "
                    + remedyForExpiringKeys("the heap size")
                            .orElse((leases > keys ? "revoke unused leases, " : "") + REMEDY);
        } catch (StoreReplacedException e) {
            return FULL;
        }
    }

    /** Returns the memory that the puts of a request can add. Without a lookup, all keys count as new. */
    private long addedBytes(RequestOp request, boolean lookUp) {
        if (request instanceof PutRequest put) {
            if (lookUp && store.contains(put.key())) {
                return put.lease() != 0 && !lessor.holds(put.key()) ? Lessor.attachmentBytes(put.key()) : 0;
            }
            int length = put.key().length();
            return KEY_BYTES
                    + length
                    + IndexSize.reserveFor(length)
                    + (put.lease() == 0 ? 0 : Lessor.attachmentBytes(put.key()));
        }
        return request instanceof TxnRequest txn
                ? Math.max(addedBytes(txn.success(), lookUp), addedBytes(txn.failure(), lookUp))
                : 0;
    }

    private long addedBytes(List<RequestOp> requests, boolean lookUp) {
        long bytes = 0;
        for (RequestOp request : requests) {
            bytes += addedBytes(request, lookUp);
        }
        return bytes;
    }

    /** Returns the memory that the deletions of ranges in a request need, or any number above the maximum. */
    private long deletionBytes(RequestOp request, long bytesMax) {
        return switch (request) {
            case DeleteRangeRequest delete ->
                delete.range().isSingle() ? 0 : store.deletionBytes(delete.range(), bytesMax);
            case TxnRequest txn ->
                Math.max(deletionBytes(txn.success(), bytesMax), deletionBytes(txn.failure(), bytesMax));
            case RangeRequest _, PutRequest _, EmptyOp _ -> 0;
        };
    }

    private long deletionBytes(List<RequestOp> requests, long bytesMax) {
        long bytes = 0;
        for (int i = 0; i < requests.size() && bytes <= bytesMax; i++) {
            bytes += deletionBytes(requests.get(i), bytesMax - bytes);
        }
        return bytes;
    }
}
