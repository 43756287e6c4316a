/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.logging.Logs;
import dev.quorate.namespace.Namespace;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Lets the proxy answer linearizable reads from memory ({@code --experimental-leasing-prefix}). Keeps a
 * {@link LeasingSession} alive. Thread-safe.
 *
 * <p>A reader <em>claims</em> key {@code K} by creating {@code PREFIX + K} with its lease. Writers change {@code K}
 * only while it has no claim. They set the value of a claim to {@code REVOKE}, upon which its owner deletes it.
 *
 * <p>Source: etcd v3.7.1, {@code client/v3/leasing}. Its clients and proxies can share a prefix with this class.
 */
final class Leasing {
    static final Caller ANONYMOUS = Caller.client("", "", "");
    static final Bytes REVOKE = Bytes.utf8("REVOKE");
    static final int TTL_SECONDS = 60;
    static final long RETRY_MILLIS = 1000;

    private static final Logger LOG = Logs.of(Leasing.class);

    private final Upstream upstream;
    private final Timer timer;
    private final LongSupplier nanos;
    private final Namespace claims;
    private final long cacheBytesMax;
    private final MemoryShare.Reservation reservation;
    private volatile @Nullable LeasingSession session;

    /**
     * Creates the protocol, without a session yet.
     *
     * @param upstream the members
     * @param timer for renewals and retries
     * @param nanos monotonic clock
     * @param prefix prefix of the claims; not empty
     * @param cacheBytesMax limit of the cached values
     * @param reservation counts the cached values
     */
    Leasing(
            Upstream upstream,
            Timer timer,
            LongSupplier nanos,
            Bytes prefix,
            long cacheBytesMax,
            MemoryShare.Reservation reservation) {
        this.reservation = reservation;
        this.upstream = upstream;
        this.timer = timer;
        this.nanos = nanos;
        this.claims = new Namespace(prefix);
        this.cacheBytesMax = cacheBytesMax;
    }

    /** Returns a transaction that changes a claim, but not a later claim of the same key. */
    static TxnRequest ifCreatedAt(Bytes claim, long revision, RequestOp change) {
        return new TxnRequest(
                List.of(Compare.number(claim, CompareTarget.CREATE, CompareResult.EQUAL, revision)),
                List.of(change),
                List.of());
    }

    /** Starts a session. Until it runs, members answer all reads. */
    void start() {
        grant(true);
    }

    private void grant(boolean firstAttempt) {
        long sentAtNanos = nanos();
        upstream.leases(ANONYMOUS).grant(new LeaseGrantRequest(TTL_SECONDS, 0)).whenComplete((lease, failure) -> {
            if (failure == null) {
                LeasingSession next =
                        new LeasingSession(this, new ClaimCache(nanos, cacheBytesMax, reservation), lease, sentAtNanos);
                session = next;
                next.start();
                LOG.atInfo()
                        .addKeyValue("lease-id", Long.toHexString(lease.id()))
                        .log("started leasing session");
                return;
            }
            if (firstAttempt) {
                LOG.atWarn()
                        .addKeyValue("error", failure.getMessage())
                        .log("failed to start leasing session; retrying");
            }
            timer.schedule(() -> grant(false), RETRY_MILLIS);
        });
    }

    /** Called once by each session. */
    void sessionEnded() {
        session = null;
        timer.schedule(this::start, RETRY_MILLIS);
    }

    /** Deletes all claims, so that writers need not wait for their expiry. The timer must have stopped. */
    CompletableFuture<?> stop() {
        LeasingSession running = session;
        return running == null ? CompletableFuture.completedFuture(null) : running.end();
    }

    /** Adds the protocol to the service of a caller. Reads with a token go to a member, which knows the permissions. */
    Kv wrap(Kv kv, Caller caller) {
        return new LeasingKv(this, kv, ResponseMemory.UNLIMITED, caller.token().isEmpty());
    }

    @Nullable
    LeasingSession session() {
        return session;
    }

    Namespace claims() {
        return claims;
    }

    Upstream upstream() {
        return upstream;
    }

    Timer timer() {
        return timer;
    }

    long nanos() {
        return nanos.getAsLong();
    }
}
