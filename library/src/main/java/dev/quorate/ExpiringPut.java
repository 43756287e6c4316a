/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * A put with a TTL. Each has a lease of its own, which is never renewed.
 *
 * <p>A key that is written often would leave many leases behind. So the upper half of the lease id is a checksum of the
 * key, by which the next such put, of any client, recognizes the lease. {@link KeyLeases} revokes it, and also the
 * leases of keys that are deleted or made permanent. A lease that escapes this has no key, and expires.
 */
final class ExpiringPut {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Context context;
    private final Bytes storedKey;
    private final PutRequest request;

    /** The TTL of the put at an index of the operations for success or for failure. */
    record InTxn(boolean success, int index, long seconds) {}

    /** Makes the attempts of a grant, and waits for the response. */
    interface Grants {
        LeaseGrantResponse await(Supplier<CompletableFuture<LeaseGrantResponse>> attempt);
    }

    /** Grants the lease. */
    private ExpiringPut(Context context, PutRequest put, long seconds, Grants grants) {
        this.context = context;
        storedKey = context.storedKey(put.key());
        Leases leases = context.client().store.services().leases(); // a namespace would hide other keys of a lease
        AtomicBoolean checked = new AtomicBoolean();
        // A grant changes no key, so it is repeated and fails like a read.
        long lease = grants.await(() -> {
                    if (!checked.getAndSet(true)) { // not earlier, or all waiting calls would check at once
                        context.client().keyLeases.checkInTurn();
                    }
                    return leases.grant(new LeaseGrantRequest(seconds, newId(mark(storedKey))));
                })
                .id();
        request = put.withPrevKv().withLease(lease);
    }

    /** Rounds a TTL up. */
    static long seconds(Duration ttl) {
        long whole = Arguments.positive(ttl, "TTL").toSeconds();
        return ttl.toNanosPart() == 0 || whole == Long.MAX_VALUE ? whole : whole + 1;
    }

    /** Returns the revision of the change. */
    static long run(Context context, PutRequest put, long seconds) {
        Call call = new Call(context);
        ExpiringPut leased = new ExpiringPut(context, put, seconds, call::read);
        PutResponse response =
                discardIfRejected(List.of(leased), () -> (PutResponse) KeyWrite.execute(context, call, leased.request));
        leased.applied(response.prevKv());
        return response.header().revision();
    }

    /**
     * Executes a transaction that writes, with a lease for each of its puts that has a TTL.
     *
     * @param send returns no responses of the operations if it has read the outcome from a receipt
     */
    static TxnResponse run(
            Context context, TxnRequest txn, List<InTxn> ttls, Grants grants, Function<TxnRequest, TxnResponse> send) {
        List<ExpiringPut> leased = new ArrayList<>();
        TxnResponse response = discardIfRejected(leased, () -> {
            List<RequestOp> success = new ArrayList<>(txn.success());
            List<RequestOp> failure = new ArrayList<>(txn.failure());
            for (InTxn ttl : ttls) {
                List<RequestOp> branch = ttl.success ? success : failure;
                ExpiringPut put = new ExpiringPut(context, (PutRequest) branch.get(ttl.index), ttl.seconds, grants);
                leased.add(put);
                branch.set(ttl.index, put.request);
            }
            return send.apply(new TxnRequest(txn.compares(), success, failure));
        });
        for (int i = 0; i < ttls.size(); i++) {
            if (ttls.get(i).success == response.succeeded()) {
                List<ResponseOp> all = response.responses();
                leased.get(i).applied(all.isEmpty() ? null : ((PutResponse) all.get(ttls.get(i).index)).prevKv());
            } else {
                leased.get(i).discard();
            }
        }
        return response;
    }

    /** After an unknown outcome the leases stay, because a revocation could delete a key before its time. */
    private static <T> T discardIfRejected(List<ExpiringPut> leased, Supplier<T> write) {
        try {
            return write.get();
        } catch (QuorateException e) {
            if (!(e instanceof UnknownOutcomeException)) {
                leased.forEach(ExpiringPut::discard);
            }
            throw e;
        }
    }

    private void discard() {
        context.client().keyLeases.discard(storedKey, request.lease());
    }

    private void applied(@Nullable KeyValue before) {
        long replaced = before != null && (before.lease() >>> Integer.SIZE) == mark(storedKey) ? before.lease() : 0;
        context.client().keyLeases.attached(storedKey, request.lease(), replaced);
    }

    /** Returns a positive number of 31 bits. */
    private static long mark(Bytes key) {
        CRC32 checksum = new CRC32();
        checksum.update(key.toArray());
        return Math.max(1, checksum.getValue() >>> 1);
    }

    private static long newId(long mark) {
        return (mark << Integer.SIZE) | Integer.toUnsignedLong(RANDOM.nextInt());
    }
}
