/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.recipe.Receipt.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** The loop of each form of {@link Quorate#update}: read, call the function, and write if the key is unchanged. */
final class KeyUpdate {
    private KeyUpdate() {}

    /** Executes a put if its key still has a mod revision. Otherwise the outcome has the current entry. */
    interface Swap {
        Outcome ifUnchanged(PutRequest put, long revision);
    }

    /** A put as it was sent, with its outcome. */
    private record Attempt(PutRequest put, Outcome outcome) {
        /** Returns the entry that a successful put has made of the former one, unless the transaction has read it. */
        Entry stored(KeyValue former) {
            if (outcome.responses().getLast() instanceof RangeResponse read) {
                return Entry.of(read.kvs().get(0));
            }
            long created = former.version() == 0 ? outcome.revision() : former.createRevision();
            long lease = put.ignoreLease() ? former.lease() : put.lease();
            return new Entry(put.key(), put.value(), outcome.revision(), created, former.version() + 1, lease);
        }
    }

    /** @param read returns the current entry, or the success of an earlier call with the same receipt */
    static Entry run(
            Context context, Bytes key, Function<Optional<Entry>, Bytes> change, Supplier<Outcome> read, Swap swap) {
        Arguments.present(change, "function");
        context.requireOpen();
        try (UpdateTurns.Turn turn = context.client().updateTurns.begin(context.storedKey(Arguments.key(key)))) {
            Outcome outcome = read.get();
            while (!outcome.succeeded()) {
                List<KeyValue> current = outcome.current();
                Bytes next = Arguments.present(change.apply(Entry.first(current)), "result of the function");
                KeyValue found = current.isEmpty() ? new KeyValue(key, 0, 0, 0, Bytes.EMPTY, 0) : current.get(0);
                Attempt attempt = RegisteredKey.update(
                        context,
                        found,
                        next,
                        put -> new Attempt(put, swap.ifUnchanged(put, found.modRevision())),
                        done -> done.outcome.succeeded() && done.outcome.value().equals(next));
                outcome = attempt.outcome;
                if (outcome.succeeded() && !outcome.responses().isEmpty()) {
                    turn.stored();
                    return attempt.stored(found);
                } else if (!outcome.succeeded() && turn.await()) {
                    outcome = read.get();
                }
            }
            turn.stored();
            return new Entry(key, outcome.value(), outcome.revision(), 0, 0, 0); // a receipt has no more
        }
    }
}
