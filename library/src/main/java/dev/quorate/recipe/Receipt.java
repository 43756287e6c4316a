/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * One call that writes at most once, however often it is sent. Each attempt is the transaction {@code if
 * absent(receipt) then [the write, put(receipt)] else get(receipt)}. Thread-safe, with one request at a time.
 *
 * <p>All attempts share one lease, which is never granted again. So a late attempt either finds the call's receipt, or
 * fails because the lease has expired with it.
 *
 * <p>Clients of different releases read each other's receipts, so these values must not change:
 *
 * <pre>
 * quorate:then                       a transaction whose conditions held
 * quorate:otherwise                  any other transaction
 * quorate:update:LENGTH:KEY=VALUE    an update; the key includes its namespace, and LENGTH is its size in bytes
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class Receipt {
    private static final Bytes THEN = Bytes.utf8("quorate:then");
    private static final Bytes OTHERWISE = Bytes.utf8("quorate:otherwise");

    /**
     * The result of a request.
     *
     * @param value the value that a successful update has stored
     * @param responses empty if the result was read from the receipt
     */
    public record Outcome(boolean succeeded, long revision, Bytes value, List<ResponseOp> responses) {
        /** Returns the key of an update that has not succeeded yet, if that key exists. */
        public List<KeyValue> current() {
            return firstRange(responses);
        }
    }

    private final Services services;
    private final Turns.Place place;
    private final Bytes key;
    private final long ttlSeconds;
    private final Predicate<Throwable> retried;
    private final Attempts attempts;
    private final AtomicInteger writes = new AtomicInteger(); // attempts that have written, or may do so
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile Function<TxnRequest, CompletableFuture<TxnResponse>> writer;
    private volatile long lease; // 0 before the grant

    public Receipt(
            Services services,
            Scheduler scheduler,
            Turns.Place place,
            Bytes key,
            long ttlSeconds,
            Predicate<Throwable> retried) {
        this.services = services;
        this.place = place;
        this.key = key;
        this.ttlSeconds = ttlSeconds;
        this.retried = retried;
        attempts = new Attempts(scheduler, false, new WorkLog(scheduler, null));
        writer = request -> services.kv().txn(request);
    }

    /** Sets how the attempts of the next writes are sent. */
    public void writeThrough(Function<TxnRequest, CompletableFuture<TxnResponse>> sender) {
        writer = sender;
    }

    /** Returns whether the attempts so far have written, or may do so. */
    public boolean mayHaveWritten() {
        return writes.get() > 0;
    }

    /** Executes a transaction. Both branches write the receipt, or a late attempt could take the other branch. */
    public CompletableFuture<Outcome> commit(TxnRequest txn) {
        return write(
                id -> new TxnRequest(
                        txn.compares(),
                        withReceipt(txn.success(), THEN, id),
                        withReceipt(txn.failure(), OTHERWISE, id)),
                Bytes.EMPTY,
                this::ofTransaction);
    }

    /** Returns the first outcome of a transaction that cannot be sent. Without a receipt, it fails with the cause. */
    public CompletableFuture<Outcome> findCommit(Throwable rejection) {
        return findAfter(rejection)
                .thenApply(response ->
                        ofTransaction(firstRange(response.responses()).get(0)));
    }

    /** Begins an update, which has already succeeded if the receipt exists. */
    public CompletableFuture<Outcome> read(Bytes target, Bytes storedTarget) {
        return retry(() -> services.kv().txn(guarded(RangeRequest.of(target))))
                .thenApply(response -> response.succeeded()
                        ? new Outcome(false, response.header().revision(), Bytes.EMPTY, response.responses())
                        : ofUpdate(firstRange(response.responses()).get(0), storedTarget));
    }

    /** Completes an update if its key still has a mod revision. A conflict writes no receipt. */
    public CompletableFuture<Outcome> swap(PutRequest put, long revision, Bytes storedTarget) {
        return write(
                id -> new TxnRequest(
                        revisionIs(put.key(), revision),
                        withReceipt(List.of(put), updateOf(storedTarget).concat(put.value()), id),
                        List.of(RangeRequest.of(put.key()))),
                put.value(),
                found -> ofUpdate(found, storedTarget));
    }

    /** Stops the retries, and revokes an unused lease. Returns whether the call has written, or may do so. */
    public boolean end() {
        boolean first = !ended.getAndSet(true);
        attempts.cancel();
        boolean written = mayHaveWritten();
        if (first && !written && lease != 0) {
            var _ = services.leases().revoke(lease); // if this fails, the lease expires
        }
        return written;
    }

    private CompletableFuture<Outcome> write(
            LongFunction<TxnRequest> txn, Bytes value, Function<KeyValue, Outcome> decoder) {
        return lease().thenCompose(id -> {
                    TxnRequest request = guarded(txn.apply(id));
                    return retry(Turns.countOf(request), () -> send(request));
                })
                .exceptionallyCompose(this::findAfter)
                .thenCompose(response -> {
                    if (response.responses().get(0) instanceof TxnResponse done) {
                        return CompletableFuture.completedFuture(
                                new Outcome(done.succeeded(), response.header().revision(), value, done.responses()));
                    }
                    KeyValue found = firstRange(response.responses()).get(0);
                    if (found.lease() == lease && lease != 0) {
                        writes.incrementAndGet(); // the writer may be a copy that a proxy has sent
                    }
                    return stopLateAttempts(found).thenApply(stopped -> decoder.apply(found));
                });
    }

    private CompletableFuture<Long> lease() {
        if (lease != 0) {
            return CompletableFuture.completedFuture(lease);
        }
        return retry(() -> services.leases().grant(new LeaseGrantRequest(ttlSeconds, 0)))
                .thenApply(granted -> {
                    lease = granted.id();
                    return granted.id();
                });
    }

    private CompletableFuture<TxnResponse> send(TxnRequest request) {
        writes.incrementAndGet(); // before the next check, so that end() misses no attempt
        if (ended.get()) {
            return CompletableFuture.failedFuture(EtcdError.CONTEXT_CANCELED.exception());
        }
        return attempts.track(writer.apply(request)).whenComplete((response, failure) -> {
            boolean nothing = failure == null
                    ? !hasWritten(response)
                    : EtcdException.causeOf(failure) instanceof EtcdException known && !known.isOutcomeUnknown();
            if (nothing) {
                writes.decrementAndGet();
            }
        });
    }

    private static boolean hasWritten(TxnResponse response) {
        return response.responses().get(0) instanceof TxnResponse done
                && !done.responses().stream().allMatch(RangeResponse.class::isInstance);
    }

    /** A store that rejects writes, such as a full one, may still have the receipt. */
    private CompletableFuture<TxnResponse> findAfter(Throwable rejection) {
        if (Turns.isOverdue(rejection)) {
            return CompletableFuture.failedFuture(rejection);
        }
        return retry(() -> services.kv().txn(guarded(RangeRequest.of(key))))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(rejection))
                .thenCompose(response -> response.succeeded()
                        ? CompletableFuture.failedFuture(rejection)
                        : CompletableFuture.completedFuture(response));
    }

    /**
     * Revokes this call's lease if another call wrote the receipt. Otherwise a delayed attempt of this call could write
     * again after that receipt has expired.
     */
    private CompletableFuture<Boolean> stopLateAttempts(KeyValue found) {
        if (found.lease() == lease || writes.get() == 0) {
            return CompletableFuture.completedFuture(true);
        }
        // Like any release, this takes no turn.
        return attempts.repeat(() -> services.leases().revoke(lease), retried).handle((revoked, failure) -> true);
    }

    /** Retries a request of this call, until the call ends. Each attempt takes a turn. */
    public <T> CompletableFuture<T> retry(Supplier<CompletableFuture<T>> call) {
        return retry(1, call);
    }

    private <T> CompletableFuture<T> retry(int turns, Supplier<CompletableFuture<T>> call) {
        return attempts.repeat(() -> place.send(turns, call), retried);
    }

    private TxnRequest guarded(RequestOp operation) {
        return new TxnRequest(revisionIs(key, 0), List.of(operation), List.of(RangeRequest.of(key)));
    }

    private List<RequestOp> withReceipt(List<RequestOp> branch, Bytes value, long id) {
        List<RequestOp> all = new ArrayList<>(branch);
        all.add(PutRequest.of(key, value).withLease(id));
        return all;
    }

    private Outcome ofTransaction(KeyValue found) {
        requireReceipt(found.value().equals(THEN) || found.value().equals(OTHERWISE), "a transaction");
        return new Outcome(found.value().equals(THEN), found.modRevision(), Bytes.EMPTY, List.of());
    }

    private Outcome ofUpdate(KeyValue found, Bytes storedTarget) {
        Bytes start = updateOf(storedTarget);
        Bytes value = found.value();
        requireReceipt(value.startsWith(start), "an update of " + WorkLog.quote(storedTarget.toUtf8()));
        return new Outcome(true, found.modRevision(), value.slice(start.length(), value.length()), List.of());
    }

    private void requireReceipt(boolean matches, String kind) {
        if (!matches) {
            throw new EtcdException(
                    StatusCode.FAILED_PRECONDITION,
                    "the key " + WorkLog.quote(key.toUtf8()) + " exists, but is not the receipt of " + kind
                            + "; give each write a receipt key of its own");
        }
    }

    private static Bytes updateOf(Bytes target) {
        return Bytes.utf8("quorate:update:" + target.length() + ":")
                .concat(target)
                .concat(Bytes.utf8("="));
    }

    private static List<Compare> revisionIs(Bytes target, long revision) {
        return List.of(Compare.number(target, CompareTarget.MOD, CompareResult.EQUAL, revision));
    }

    private static List<KeyValue> firstRange(List<ResponseOp> responses) {
        return ((RangeResponse) responses.get(0)).kvs();
    }
}
