/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Listener of a view that adds the state to the changes. The view does not advance during a call. */
final class Following implements Consumer<List<Change>> {
    private final Consumer<View.Update> listener;
    private final CompletableFuture<View> view = new CompletableFuture<>();
    private volatile View.@Nullable Snapshot former;

    private Following(Consumer<View.Update> listener) {
        this.listener = listener;
    }

    static View open(Quorate store, Bytes prefix, Consumer<View.Update> listener) {
        Following following = new Following(Arguments.present(listener, "listener"));
        try {
            following.view.complete(store.view(prefix, following));
            return following.view.join();
        } finally {
            following.view.cancel(false);
        }
    }

    @Override
    public void accept(List<Change> changes) {
        View.Update update = new View.Update(former, changes, view.join().snapshot());
        former = update.snapshot();
        listener.accept(update);
    }
}
