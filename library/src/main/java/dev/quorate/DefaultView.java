/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** The blocking form of {@link LocalView}. */
final class DefaultView implements View {
    private final LocalView copy;
    private final Listening listening;

    private DefaultView(LocalView copy, Listening listening) {
        this.copy = copy;
        this.listening = listening;
    }

    /** Starts a view, and returns after its first list. */
    static View open(Context context, Bytes prefix, Consumer<List<Change>> listener) {
        KeyRange range = KeyRange.prefix(Arguments.present(prefix, "prefix"));
        Listening listening = new Listening(context, listener);
        LocalView copy = LocalView.start(
                context.services(),
                context.scheduler(),
                range,
                PageSizes.KEYS_MAX,
                (events, revision) -> listening.deliver(events, false));
        listening.attach(copy.ended(), copy::close);
        listening.awaitStart(copy.started(), copy::listedKeys);
        return new DefaultView(copy, listening);
    }

    @Override
    public Snapshot snapshot() {
        return new Snapshot(copy.state());
    }

    @Override
    public Snapshot await(long revision) throws InterruptedException {
        if (copy.state().revision() < revision) {
            if (listening.isListenerThread()) {
                throw new IllegalStateException("the listener of a view cannot wait for a later revision of that view");
            } else if (!listening.completesInTime(copy.await(revision))) {
                throw Listening.timeout();
            }
        }
        return snapshot();
    }

    @Override
    public CompletionStage<Void> ended() {
        return listening.ended();
    }

    @Override
    public void close() {
        listening.close();
    }
}
