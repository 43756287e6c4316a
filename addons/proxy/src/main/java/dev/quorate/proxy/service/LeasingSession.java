/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.namespace.Namespace;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Claims of this proxy that are attached to one lease. Thread-safe.
 *
 * <p>Invariant: a value is served only while its claim exists. The value is dropped before the claim is deleted, and
 * the TTL of the lease is counted from the moment at which its renewal was sent.
 */
final class LeasingSession implements Upstream.Responses {
    private static final long RENEW_MILLIS = 10_000;

    private final Leasing leasing;
    private final Namespace claims;
    private final Kv kv;
    private final ClaimCache cache;
    private final long lease;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** Overlapping renewals would share the response to the first one, and so overestimate the TTL. */
    private final AtomicBoolean renewing = new AtomicBoolean();

    private volatile long expiryNanos;
    private volatile long watchedRevision;
    private volatile Runnable cancelWatch = () -> {};

    LeasingSession(Leasing leasing, ClaimCache cache, LeaseGrantResponse granted, long requestedAtNanos) {
        this.leasing = leasing;
        this.claims = leasing.claims();
        this.kv = leasing.upstream().kv(Leasing.ANONYMOUS);
        this.cache = cache;
        this.lease = granted.id();
        this.expiryNanos = requestedAtNanos + TimeUnit.SECONDS.toNanos(granted.ttlSeconds());
        this.watchedRevision = granted.header().revision();
    }

    void start() {
        watch();
        leasing.timer().schedule(this::renew, RENEW_MILLIS);
    }

    /** Stops serving values, and revokes the lease with all claims. */
    CompletableFuture<LeaseRevokeResponse> end() {
        if (ended.compareAndSet(false, true)) {
            cancelWatch.run();
            leasing.sessionEnded();
        }
        return leasing.upstream().leases(Leasing.ANONYMOUS).revoke(lease);
    }

    private boolean isValid() {
        return !ended.get() && leasing.nanos() - expiryNanos < 0;
    }

    private void renew() {
        if (!isValid()) {
            end();
            return;
        }
        long sentAtNanos = leasing.nanos();
        leasing.timer().schedule(this::renew, RENEW_MILLIS);
        if (renewing.compareAndSet(false, true)) {
            leasing.upstream().leases(Leasing.ANONYMOUS).keepAlive(lease).whenComplete((response, failure) -> {
                if (failure == null) { // an expired lease has the TTL 0
                    expiryNanos = sentAtNanos + TimeUnit.SECONDS.toNanos(response.ttlSeconds());
                }
                renewing.set(false);
            });
        }
    }

    /** Returns the current value of a claimed key; null for other keys. */
    @Nullable
    RangeResponse cached(Bytes key) {
        return isValid() ? cache.get(key) : null;
    }

    /** Reads the current value of a key from a member, and tries to claim the key. The reservation counts the value. */
    CompletableFuture<RangeResponse> claim(Bytes key, ResponseMemory memory) {
        Kv counted = kv.within(memory);
        RangeRequest read = RangeRequest.of(key);
        ClaimCache.Slot slot = cache.reserve(key);
        if (slot == null) {
            return counted.range(read);
        }
        Bytes claim = claims.prefix().concat(key);
        TxnRequest txn = new TxnRequest(
                List.of(
                        Compare.number(claim, CompareTarget.CREATE, CompareResult.EQUAL, 0),
                        // The expiry of a lease deletes its keys without regard to claims.
                        Compare.number(key, CompareTarget.LEASE, CompareResult.EQUAL, 0)),
                List.of(read, PutRequest.of(claim, Bytes.EMPTY).withLease(lease)),
                List.of(read, RangeRequest.of(claim)));
        return counted.txn(txn)
                .thenApply(response -> handleClaim(key, slot, response))
                .exceptionallyCompose(
                        failure -> { // for example during a NOSPACE alarm, when reads are still served
                            cache.drop(key);
                            return counted.range(read);
                        })
                .whenComplete((response, failure) -> cache.evict().forEach(this::release))
                .copy();
    }

    private RangeResponse handleClaim(Bytes key, ClaimCache.Slot slot, TxnResponse response) {
        RangeResponse found = (RangeResponse) response.responses().get(0);
        RangeResponse value = new RangeResponse(response.header(), found.kvs(), false, found.count());
        if (!response.succeeded()) {
            cache.drop(key);
            // A claim of this session remains if the response to its request was lost.
            ((RangeResponse) response.responses().get(1))
                    .kvs().stream().filter(this::owns).forEach(this::release);
        } else if (!cache.fill(slot, value)) {
            release(key, response.header().revision());
        }
        return value;
    }

    boolean owns(KeyValue claim) {
        return claim.lease() == lease;
    }

    /** Deletes a claim of this session. The future is that of the first attempt; failed attempts are repeated. */
    CompletableFuture<TxnResponse> release(KeyValue claim) {
        return release(claims.remove(claim.key()), claim.createRevision());
    }

    private CompletableFuture<TxnResponse> release(Bytes key, long createRevision) {
        cache.drop(key);
        Bytes claim = claims.prefix().concat(key);
        return kv.txn(Leasing.ifCreatedAt(claim, createRevision, DeleteRangeRequest.of(KeyRange.single(claim))))
                .whenComplete((response, failure) -> {
                    if (failure != null && !ended.get()) {
                        leasing.timer().schedule(() -> release(key, createRevision), Leasing.RETRY_MILLIS);
                    }
                });
    }

    private void watch() {
        WatchCreateRequest request =
                WatchCreateRequest.of(KeyRange.prefix(claims.prefix())).from(watchedRevision + 1);
        cancelWatch = leasing.upstream().watch(Leasing.ANONYMOUS, request, this);
        if (ended.get()) {
            cancelWatch.run();
        }
    }

    @Override
    public void onResponse(WatchResponse response) {
        if (response.canceled()) { // by a compaction, which may hide requests of writers
            end();
        }
        for (Event event : response.events()) {
            KeyValue claim = event.kv();
            if (event.type() == EventType.DELETE) {
                cache.drop(claims.remove(claim.key()));
            } else if (owns(claim) && claim.value().equals(Leasing.REVOKE)) {
                release(claim);
            }
            watchedRevision = claim.modRevision();
        }
    }

    @Override
    public void onEnd(Throwable cause) {
        if (!ended.get()) {
            leasing.timer().schedule(this::watch, Leasing.RETRY_MILLIS);
        }
    }
}
