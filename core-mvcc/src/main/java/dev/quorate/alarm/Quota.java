/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.alarm;

import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.schema.Command;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * Storage quota.
 *
 * <p>Reading the size from the engine costs more than a put. So the size is sampled, and the cost of the requests
 * admitted since the last sample is added to it. When that estimate reaches the quota, the size is read again.
 * Thread-safe. Source: etcd v3.7.1, {@code server/storage/quota.go}.
 */
@API(status = API.Status.INTERNAL)
public final class Quota {
    /** Quota if none is configured: 2 GiB. */
    public static final long DEFAULT_BYTES = 2L << 30;

    private static final int RECORD_OVERHEAD_BYTES = 256;
    private static final int LEASE_BYTES = 64;
    private static final long SAMPLE_EVERY_BYTES = 4 << 20;

    private volatile long limitBytes;
    private final LongSupplier sizeOnDisk;
    private final BooleanSupplier exempt;
    private final AtomicLong admitted = new AtomicLong();
    private volatile long sampled = Long.MAX_VALUE; // forces a sample at the first request

    /**
     * Creates the quota.
     *
     * @param configuredBytes configured quota: 0 for the default, negative for no limit
     * @param sizeOnDisk returns the size of the engine in bytes
     * @param exempt returns whether requests pass although they exceed the quota
     */
    public Quota(long configuredBytes, LongSupplier sizeOnDisk, BooleanSupplier exempt) {
        this.exempt = exempt;
        this.limitBytes = configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes;
        this.sizeOnDisk = sizeOnDisk;
    }

    /** Replaces the quota; a negative one is no limit. */
    public void setLimit(long bytes) {
        limitBytes = bytes;
    }

    /** Returns the effective quota in bytes; negative if there is no limit. */
    public long limitBytes() {
        return limitBytes;
    }

    /**
     * Returns whether a request fits into the quota, and counts its cost. Called before a proposal, and again when it
     * is applied, because a member also applies the writes that other members have admitted.
     */
    public boolean admits(long costBytes) {
        if (limitBytes < 0 || costBytes == 0) {
            return true;
        }
        long since = admitted.addAndGet(costBytes);
        return isFarFromLimit(since) || exempt.getAsBoolean() || sample() + costBytes < limitBytes;
    }

    /** Discards the sample. Called when a snapshot has replaced the content of storage. */
    public void discardSample() {
        sampled = Long.MAX_VALUE;
    }

    private boolean isFarFromLimit(long since) {
        return since < SAMPLE_EVERY_BYTES && sampled < limitBytes - since;
    }

    private long sample() {
        long size = sizeOnDisk.getAsLong();
        sampled = size;
        admitted.set(0);
        return size;
    }

    /** Returns the cost of a command; 0 if the quota does not cover it. */
    public static long costOf(Command<?> command) {
        if (command instanceof Command.Put put) {
            return costOf(put.request());
        } else if (command instanceof Command.Txn txn) {
            return costOf(txn.request());
        }
        return command instanceof Command.LeaseGrant ? LEASE_BYTES : 0;
    }

    public static long costOfLease() {
        return LEASE_BYTES;
    }

    public static long costOf(PutRequest put) {
        return (long) RECORD_OVERHEAD_BYTES + put.key().length() + put.value().length();
    }

    public static long costOf(TxnRequest txn) {
        return Math.max(costOf(txn.success()), costOf(txn.failure()));
    }

    private static long costOf(List<RequestOp> ops) {
        long cost = 0;
        for (RequestOp op : ops) {
            cost += switch (op) {
                case PutRequest put -> costOf(put);
                case TxnRequest nested -> costOf(nested);
                case RangeRequest _, DeleteRangeRequest _, EmptyOp _ -> 0;
            };
        }
        return cost;
    }
}
