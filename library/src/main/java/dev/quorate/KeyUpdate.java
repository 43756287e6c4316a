/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.recipe.Receipt.Outcome;
import dev.quorate.recipe.WorkLog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** The loop of each form of {@link Quorate#update}: read, call the function, and write if the key is unchanged. */
final class KeyUpdate {
    private KeyUpdate() {}

    /** Executes a put if its key still has a mod revision. Otherwise the outcome has the current entry. */
    interface Swap {
        Outcome ifUnchanged(PutRequest put, long revision);
    }

    /** Returns the entry that a successful put has made of the former one, unless the transaction has read it. */
    private static Entry stored(Context context, KeyValue former, PutRequest put, Outcome outcome) {
        if (outcome.responses().getLast() instanceof RangeResponse read) {
            return Entry.of(read.kvs().get(0));
        }
        long created = former.version() == 0 ? outcome.revision() : former.createRevision();
        OwnKeys.Owner owner =
                put.ignoreLease() ? null : context.client().ownKeys.of(context.storedKey(put.key()), put);
        long lease = owner == null ? former.lease() : owner.lease();
        return new Entry(put.key(), put.value(), outcome.revision(), created, former.version() + 1, lease);
    }

    /**
     * Runs the loop.
     *
     * @param read returns the current entry, or the success of an earlier call with the same receipt
     * @param giveUp stops the call, and returns whether a write of it may still take effect
     */
    static Entry run(
            Context context,
            Bytes key,
            Function<Optional<Entry>, Bytes> change,
            Supplier<Outcome> read,
            Swap swap,
            BooleanSupplier giveUp) {
        Arguments.present(change, "function");
        context.requireOpen();
        Context.requireNoInterrupt(false);
        try (UpdateTurns.Turn turn = context.client().updateTurns.begin(context.storedKey(Arguments.key(key)))) {
            turn.await();
            Outcome outcome = read.get();
            while (!outcome.succeeded()) {
                if (turn.await()) {
                    outcome = read.get();
                    continue;
                }
                List<KeyValue> current = outcome.current();
                Bytes next = Arguments.present(
                        turn.compute(() -> change.apply(Entry.first(current))), "result of the function");
                KeyValue found = current.isEmpty() ? new KeyValue(key, 0, 0, 0, Bytes.EMPTY, 0) : current.get(0);
                PutRequest put = new PutRequest(key, next, 0, false, false, /* ignoreLease= */ found.lease() != 0);
                outcome = swap.ifUnchanged(put, found.modRevision());
                if (outcome.succeeded() && !outcome.responses().isEmpty()) {
                    turn.succeeded();
                    return stored(context, found, put, outcome);
                } else if (!outcome.succeeded()) {
                    turn.lost();
                }
            }
            turn.succeeded();
            return new Entry(key, outcome.value(), outcome.revision(), 0, 0, 0); // a receipt has no more
        } catch (InterruptedException e) {
            throw Context.interrupted(e, giveUp.getAsBoolean());
        } catch (TimeoutException _) {
            String text = "the update has given up because of contention: no update of "
                    + WorkLog.quote(context.storedKey(key).toUtf8())
                    + " by this client has succeeded within the time limit; try again, write the key less often, or take a lock";
            throw context.failureInOutage(new EtcdException(StatusCode.ABORTED, text), giveUp.getAsBoolean());
        }
    }
}
