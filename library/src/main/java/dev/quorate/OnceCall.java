/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.recipe.Receipt;
import dev.quorate.recipe.Transients;
import dev.quorate.recipe.Turns;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One blocking call with a {@link Receipt}. */
final class OnceCall implements AutoCloseable {
    private final Context context;
    private final Turns.Place place;
    private final Receipt receipt;
    private volatile String lastFailure = "";
    private volatile Receipt.@Nullable Outcome earlier;

    OnceCall(Context context, Bytes receiptKey, Duration ttl) {
        context.requireOpen();
        Context.requireNoInterrupt(false);
        this.context = context;
        place = context.place();
        receipt = new Receipt(
                context.services(),
                context.scheduler(),
                place,
                Arguments.notEmpty(receiptKey, "receipt key"),
                ExpiringPut.seconds(ttl),
                this::retries);
    }

    /** @param write grants the leases of the transaction's puts, and then sends it */
    TxnResponse commit(BiFunction<ExpiringPut.Grants, Function<TxnRequest, TxnResponse>, TxnResponse> write) {
        try {
            return write.apply(
                    grant -> await(() -> receipt.retry(grant).exceptionallyCompose(this::findEarlier)),
                    txn -> responseOf(write(txn, () -> receipt.commit(txn))));
        } catch (QuorateException e) {
            return responseOf(Optional.ofNullable(earlier).orElseThrow(() -> e));
        }
    }

    /** Looks for an earlier call's receipt after a rejected grant, as on a full store. The grant still fails. */
    private <T> CompletableFuture<T> findEarlier(Throwable rejection) {
        return receipt.findCommit(rejection).thenCompose(found -> {
            earlier = found;
            return CompletableFuture.failedFuture(rejection);
        });
    }

    private static TxnResponse responseOf(Receipt.Outcome done) {
        return new TxnResponse(ResponseHeader.ofRevision(done.revision()), done.succeeded(), done.responses());
    }

    Entry update(Bytes key, Function<Optional<Entry>, Bytes> change) {
        Bytes storedKey = context.storedKey(key);
        return KeyUpdate.run(
                context,
                key,
                change,
                () -> await(() -> receipt.read(key, storedKey)),
                (put, revision) -> write(
                        new TxnRequest(List.of(), List.of(put), List.of()),
                        () -> receipt.swap(put, revision, storedKey)),
                receipt::end);
    }

    /** @param txn has the user's operations of the request */
    private Receipt.Outcome write(TxnRequest txn, Supplier<CompletableFuture<Receipt.Outcome>> request) {
        return KeyWrite.run(context, txn, write -> {
            receipt.writeThrough(sent -> write.sendOnce(context.kv(), sent));
            Receipt.Outcome outcome = await(request);
            if (receipt.mayHaveWritten()) { // otherwise the receipt is that of an earlier call
                write.executed(txn, responseOf(outcome));
            }
            return outcome;
        });
    }

    private <T> T await(Supplier<CompletableFuture<T>> request) {
        try {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            } else if (context.isClosed()) {
                throw Context.failure(EtcdError.CONTEXT_CANCELED.exception(), false);
            }
            place.limitWaits(context.client().limitNanos / 2);
            T outcome = context.await(request.get(), context.client().limitNanos);
            context.client().cleanup.answered();
            return outcome;
        } catch (InterruptedException e) {
            throw Context.interrupted(e, receipt.end());
        } catch (TimeoutException e) {
            receipt.end();
            throw failure(context.timeout(false), lastFailure);
        } catch (QuorateException e) {
            if (e.is(EtcdError.NO_SPACE)) {
                throw failure(e, "; each receipt takes space until its TTL expires");
            }
            throw failure(e, e.is(EtcdError.LEASE_NOT_FOUND) ? "; choose TTLs that are longer than all retries" : "");
        }
    }

    private boolean retries(Throwable failure) {
        lastFailure = "; the last failed attempt got: " + FailureText.of(EtcdException.causeOf(failure));
        return !context.isClosed()
                && Transients.mayPass(failure, context.client().store.remote());
    }

    /** Even if the last attempt was rejected, an earlier one may have written. */
    private QuorateException failure(QuorateException last, String detail) {
        String text = last.getMessage() + detail;
        return receipt.mayHaveWritten()
                ? new UnknownOutcomeException(Context.IN_DOUBT + text, last.getCause())
                : new QuorateException(text, last.getCause());
    }

    @Override
    public void close() {
        receipt.end();
    }
}
