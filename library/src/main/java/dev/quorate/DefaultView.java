/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.ListenerSubscription.Mode;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
import dev.quorate.recipe.WorkLog;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The blocking form of {@link LocalView}. */
final class DefaultView implements View {
    private final Bytes prefix;
    private final LocalView copy;
    private final ListenerSubscription subscription;

    private DefaultView(Bytes prefix, LocalView copy, ListenerSubscription subscription) {
        this.prefix = prefix;
        this.copy = copy;
        this.subscription = subscription;
    }

    /** Starts a view, and returns after the first call of its listener. */
    static View open(Context context, Bytes prefix, Consumer<List<Change>> listener) {
        return start(context, prefix, listener, Mode.VIEW).called();
    }

    /** Like {@link #open}, but adds the state to the changes. The view does not advance during a call. */
    static View follow(Context context, Bytes prefix, Consumer<Update> listener) {
        Arguments.present(listener, "listener");
        CompletableFuture<DefaultView> view = new CompletableFuture<>();
        AtomicReference<@Nullable Snapshot> former = new AtomicReference<>();
        Consumer<List<Change>> following = changes -> {
            Snapshot now = view.join().snapshot();
            listener.accept(new Update(former.getAndSet(now), changes, now));
        };
        view.complete(start(context, prefix, following, Mode.FOLLOW));
        return view.join().called();
    }

    private static DefaultView start(Context context, Bytes prefix, Consumer<List<Change>> listener, Mode mode) {
        KeyRange range = KeyRange.prefix(Arguments.present(prefix, "prefix"));
        WorkLog log = context.log("the view of", prefix);
        ListenerSubscription subscription = new ListenerSubscription(context, listener, log, mode);
        LocalView copy = LocalView.start(
                context.services(),
                context.client().turns,
                range,
                PageSizes.KEYS_MAX,
                log,
                (events, revision) -> subscription.deliver(events));
        subscription.attach(copy.started(), copy::ended, copy::close);
        subscription.awaitStart(copy.started(), copy::listedKeys);
        return new DefaultView(prefix, copy, subscription);
    }

    private View called() {
        subscription.callFirst();
        return this;
    }

    @Override
    public Snapshot snapshot() {
        subscription.requireNotFailed();
        return new Snapshot(prefix, copy.state());
    }

    @Override
    public Instant lastContact() {
        subscription.requireNotFailed();
        return copy.lastContact();
    }

    @Override
    public Snapshot await(long revision) throws InterruptedException {
        subscription.requireNotFailed();
        if (subscription.isListenerThread()) {
            if (copy.state().revision() < revision) {
                throw new IllegalStateException("the listener of a view cannot wait for a later revision of that view");
            }
            return snapshot();
        }
        try {
            // A store that does not answer cannot contradict the state.
            if (!subscription.completesInTime(copy.await(revision)) && !copy.hasReached(revision)) {
                throw subscription.timeout();
            }
        } catch (QuorateException e) {
            subscription.requireNotFailed(); // the copy reports the listener's failure as a close
            throw e;
        }
        return snapshot();
    }

    @Override
    public CompletionStage<Void> ended() {
        return subscription.ended();
    }

    @Override
    public void close() {
        subscription.close();
    }
}
