/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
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
                outcome = RegisteredKey.update(
                        context,
                        found,
                        next,
                        put -> swap.ifUnchanged(put, found.modRevision()),
                        done -> done.succeeded() && done.value().equals(next));
                if (!outcome.succeeded() && turn.await()) {
                    outcome = read.get();
                }
            }
            turn.stored();
            return new Entry(key, outcome.value(), outcome.revision());
        }
    }
}
