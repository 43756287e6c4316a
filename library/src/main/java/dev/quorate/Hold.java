/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A lock, a read lock, a permit, a claimed key or a leadership, from its acquisition until it is closed or lost.
 * Thread-safe; any thread may close it.
 *
 * <pre>{@code
 * try (Hold hold = store.lock("invoices")) {
 *     ledger.append(invoice, hold.token());
 *     store.fencedBy(hold).put("invoices-last", invoice.id());
 * }
 * }</pre>
 *
 * <p>A hold has a lease of its own, which the client renews. It is lost when nine tenths of the
 * {@linkplain QuorateBuilder#ttl TTL} have passed since the last successful renewal was sent, when its key is deleted
 * or its lease revoked, after its {@linkplain #expireAfter maximum hold time}, or when its client is closed. A lost
 * connection alone is no loss. A loss is final.
 *
 * <p>A lock, a permit or a leadership is also lost when a put takes its key from its lease. Its guard is then false,
 * but the key excludes other holders until the hold is closed or the TTL has passed, and the client deletes it.
 *
 * <p>A pause can come between any check and the action that follows it. So protect writes to this store with
 * {@link Quorate#fencedBy}, and writes to other systems with {@link #token}.
 */
@API(status = API.Status.STABLE)
public interface Hold extends AutoCloseable {
    /**
     * Acquires a hold, runs asynchronous work under it, and releases it when that work has ended. Never blocks.
     *
     * <p>Cancelling the result, or completing it in another way, such as {@code orTimeout}, ends the wait for the hold.
     * A hold that still arrives is released, and the work does not begin. Work that has begun is never cancelled or
     * interrupted, also not by a {@linkplain #lost loss}, and keeps the hold until its stage completes. If it fails or
     * loses the hold after a cancellation, that is logged.
     *
     * <p>Both functions run on a new virtual thread, and may block. That thread also completes the result.
     *
     * @param acquire such as {@code () -> store.lock("invoices")}; a cancellation interrupts it
     * @param work starts the work, and returns a stage that completes only when all of it has ended
     * @return completes after the {@linkplain #close release}, with the outcome of the stage or with what a function
     *     has thrown. If the hold was lost, it fails with {@link HoldLostException}, which is a suppressed exception if
     *     the work has failed too
     */
    static <T extends @Nullable Object> CompletableFuture<T> whileHeld(
            Callable<Hold> acquire, Function<Hold, ? extends CompletionStage<T>> work) {
        return new HeldWork<T>(acquire, work).start();
    }

    /**
     * Returns the fencing token, which is the create revision of the key. Each later holder of a lock, a leadership or
     * a claimed key has a greater one, so a resource can refuse a token below the highest that it has seen. After a
     * restore from a snapshot, that is true only if it has raised the revision, as {@code quoratectl} does by default.
     *
     * <p>Readers hold together, so compare a reader's token only with writers' tokens: refuse a read below the highest
     * token of a write, and a write below the highest token of a read or a write. The token of a permit fences nothing,
     * because an earlier permit can stay valid. Use its {@link #guard}.
     */
    long token();

    /**
     * Returns a condition for {@link Txn#when} that is true only while the key of this hold exists, and so while no
     * hold that it excludes can begin. It works in each namespace and client of the cluster, also through
     * {@link Quorate#services}. A false guard only selects the other branch, whereas {@link Quorate#fencedBy} throws.
     */
    Compare guard();

    /** Returns whether this is neither closed nor lost. It reads the clock, so it is right after a pause of the JVM. */
    boolean isHeld();

    /**
     * Completes on the executor of the client when this hold is lost. It never completes after a timely {@link #close}.
     * For a leader, it also completes when its task has ended.
     *
     * <p>Each callback and each {@code toCompletableFuture()} keeps some memory until the hold ends. To poll, call
     * {@link #isHeld}, or convert the stage once and keep the future.
     */
    CompletionStage<Void> lost();

    /**
     * Changes the value of the key, which {@link Quorate#leader(String)}, {@link Quorate#holder(String)} or, for a
     * claimed key, any read shows. The key keeps its lease and its token. A leader's next term begins with the value of
     * its campaign again.
     *
     * @throws HoldLostException if the hold is lost; nothing is written
     * @throws IllegalStateException if it is closed
     * @throws UnknownOutcomeException if the value may have been stored
     */
    default void publish(String value) {
        publish(Arguments.utf8(value, "value"));
    }

    /** Like {@link #publish(String)}, for bytes. */
    void publish(Bytes value);

    /**
     * Sets a maximum hold time, so that a stuck thread cannot keep a lock for ever. When the time has passed, this hold
     * is lost, and the client deletes its key. The thread of a lock is not interrupted.
     *
     * @param time counted from now; replaces an earlier one, unless that has passed
     * @return this hold
     * @throws IllegalArgumentException if the time is not positive; the hold is then given up
     */
    Hold expireAfter(Duration time);

    /**
     * Gives up the hold, and waits until its key is deleted, at most for the time limit. If the store does not answer,
     * this and all other releases of the client wait for 2.5 s together. After that the client goes on trying in the
     * background. Further calls do nothing.
     *
     * <p>A loss just before this call can go unreported if the connection breaks during the release, or if the member
     * lags or does not answer within 200 ms.
     *
     * @throws HoldLostException if the hold had been lost
     */
    @Override
    void close();
}
