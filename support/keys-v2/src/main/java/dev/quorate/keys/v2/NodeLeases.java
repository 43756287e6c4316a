/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.V2Layout;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * TTLs as leases. Each write with a TTL grants a lease. Its id contains the time at which it expires, so that all
 * members can show this time without asking the leader:
 *
 * <pre>
 * 0x7632 (15 bits) | sixteenths of a second since 1970 (36 bits) | counter (12 bits)
 * </pre>
 *
 * <p>Leases of directories start with {@code 0x7664}. The files below a directory with a TTL are attached to its lease
 * too, but have no TTL of their own.
 *
 * <p>The lease of a replaced or deleted file is revoked if it has no other keys and over a minute left. The leases of
 * directories, and of the files in a deleted directory, stay until they expire.
 */
final class NodeLeases {
    private static final long FILE = 0x7632;
    private static final long DIRECTORY = V2Layout.DIRECTORY_LEASE;
    private static final int TYPE_SHIFT = V2Layout.TYPE_SHIFT;
    private static final int TIME_SHIFT = 12;
    private static final long TIME_MAX = (1L << 36) - 1;
    private static final int COUNTER_MASK = (1 << TIME_SHIFT) - 1;
    private static final long TTL_SECONDS_MAX = 9_000_000_000L;
    private static final long MILLIS = 1000;
    private static final long SIXTEENTHS = 16;
    private static final long SOON_SECONDS = 60;

    private final Leases leases;
    private final LongSupplier wallMillis;
    private final AtomicInteger counter;

    NodeLeases(Leases leases, LongSupplier wallMillis, AtomicInteger counter) {
        this.leases = leases;
        this.wallMillis = wallMillis;
        this.counter = counter;
    }

    long nowMillis() {
        return wallMillis.getAsLong();
    }

    /** Grants a lease. Another member can choose the same id in the same moment; then the next one is used. */
    CompletableFuture<Long> grant(long ttlSeconds, boolean directory) {
        long seconds = Long.compareUnsigned(ttlSeconds, TTL_SECONDS_MAX) > 0 ? TTL_SECONDS_MAX : ttlSeconds;
        long time = Math.min(TIME_MAX, (nowMillis() + seconds * MILLIS) * SIXTEENTHS / MILLIS);
        long id = (directory ? DIRECTORY : FILE) << TYPE_SHIFT
                | time << TIME_SHIFT
                | (counter.getAndIncrement() & COUNTER_MASK);
        return leases.grant(new LeaseGrantRequest(seconds, id))
                .thenApply(LeaseGrantResponse::id)
                .exceptionallyCompose(failure ->
                        EtcdException.causeOf(failure) instanceof EtcdException known && known.is(EtcdError.LEASE_EXIST)
                                ? grant(ttlSeconds, directory)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Revokes a lease that is not needed. If that fails, the lease expires. */
    void revoke(long lease) {
        leases.revoke(lease);
    }

    /**
     * Revokes the leases of files that a successful write has made unused, in the background. A lease that expires
     * within a minute is not worth a proposal.
     *
     * <p>A revocation deletes keys. It is safe because the list of keys is linearizable, and no later v2 write uses the
     * lease of an earlier one. It is never retried, because the id of a revoked lease can be granted again.
     */
    void revokeUnused(TxnResponse write) {
        Set<Long> detached = new HashSet<>();
        collectDetached(write, detached);
        for (long lease : detached) {
            if (isOfFile(lease) && expiration(lease).toEpochMilli() - nowMillis() > SOON_SECONDS * MILLIS) {
                var _ = leases.timeToLive(lease, true).thenAccept(left -> {
                    if (left.ttlSeconds() > SOON_SECONDS && left.keys().isEmpty()) {
                        revoke(lease);
                    }
                });
            }
        }
    }

    /**
     * Collects the leases of a replaced or deleted file and of its {@link NodePath#replacement}. An update keeps that
     * key, and reads it last. Its lease is left to the write that detaches it, so that no lease is revoked twice. The
     * deletion of a directory returns no keys.
     */
    private static void collectDetached(ResponseOp response, Set<Long> detached) {
        switch (response) {
            case TxnResponse txn -> txn.responses().forEach(each -> collectDetached(each, detached));
            case PutResponse put
            when put.prevKv() != null -> detached.add(put.prevKv().lease());
            case PutResponse _ -> {}
            case DeleteRangeResponse delete -> delete.prevKvs().forEach(key -> detached.add(key.lease()));
            case RangeResponse kept -> kept.kvs().forEach(key -> detached.remove(key.lease()));
        }
    }

    /** Renews a lease for its granted TTL. Returns whether it still exists. */
    CompletableFuture<Boolean> renew(long lease) {
        return leases.keepAlive(lease).thenApply(renewed -> renewed.ttlSeconds() > 0);
    }

    /** Returns whether a lease has expired or was revoked. */
    CompletableFuture<Boolean> isGone(long lease) {
        return leases.timeToLive(lease, false).thenApply(left -> left.ttlSeconds() < 0);
    }

    /**
     * Returns the time at which each lease expires. Asks the leader only for leases of v3 clients and migrated files.
     */
    CompletableFuture<Map<Long, Instant>> expirations(Iterable<KeyValue> files) {
        Map<Long, Instant> times = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> pending = new ArrayList<>();
        for (KeyValue file : files) {
            long lease = file.lease();
            if (lease == 0 || times.containsKey(lease) || lease >>> TYPE_SHIFT == DIRECTORY) {
                continue;
            }
            times.put(lease, expiration(lease));
            if (lease >>> TYPE_SHIFT != FILE) {
                pending.add(leases.timeToLive(lease, false)
                        .thenAccept(left -> times.put(
                                lease, Instant.ofEpochMilli(nowMillis() + Math.max(0, left.ttlSeconds()) * MILLIS))));
            }
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> times);
    }

    /** Returns the time at which a lease of a v2 file expires. */
    static Instant expiration(long lease) {
        return Instant.ofEpochMilli((lease >>> TIME_SHIFT & TIME_MAX) * MILLIS / SIXTEENTHS);
    }

    /** Returns whether a lease is the TTL of a file or directory, and not that of a v3 client. */
    static boolean isOfNode(long lease) {
        return isOfFile(lease) || isOfDirectory(lease) || lease >>> TYPE_SHIFT == V2Layout.MIGRATED_FILE_LEASE;
    }

    static boolean isOfDirectory(long lease) {
        return lease >>> TYPE_SHIFT == DIRECTORY;
    }

    static boolean isOfFile(long lease) {
        return lease >>> TYPE_SHIFT == FILE;
    }
}
