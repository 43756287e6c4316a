/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
import dev.quorate.recipe.WorkLog;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** The blocking form of {@link LocalView}. */
final class DefaultView implements View {
    /**
     * Time for the caller to store the view in the variable that its listener reads, unless it uses the view before.
     */
    private static final long ASSIGNMENT_NANOS = 100_000_000;

    private final LocalView copy;
    private final ListenerSubscription subscription;
    private final CompletableFuture<Boolean> assigned;

    private DefaultView(LocalView copy, ListenerSubscription subscription, CompletableFuture<Boolean> assigned) {
        this.assigned = assigned;
        this.copy = copy;
        this.subscription = subscription;
    }

    /** Starts a view, and returns after its first list. */
    static View open(Context context, Bytes prefix, Consumer<List<Change>> listener) {
        KeyRange range = KeyRange.prefix(Arguments.present(prefix, "prefix"));
        CompletableFuture<Boolean> assigned = new CompletableFuture<>();
        WorkLog log = context.log("the view of", prefix);
        ListenerSubscription subscription = new ListenerSubscription(context, listener, log, assigned);
        LocalView copy = LocalView.start(
                context.services(),
                context.scheduler(),
                range,
                PageSizes.KEYS_MAX,
                log,
                (events, revision) -> subscription.deliver(events, false));
        subscription.attach(copy.started(), copy::ended, copy::close, copy::recover);
        subscription.awaitStart(copy.started(), copy::listedKeys);
        View view = new DefaultView(copy, subscription, assigned);
        if (!listener.equals(ListenerSubscription.NO_LISTENER)) {
            var _ = context.scheduler().schedule(() -> assigned.complete(true), ASSIGNMENT_NANOS);
        }
        return view;
    }

    @Override
    public Snapshot snapshot() {
        use();
        return new Snapshot(copy.state());
    }

    @Override
    public Instant lastContact() {
        use();
        return copy.lastContact();
    }

    private void use() {
        if (!assigned.isDone()) {
            assigned.complete(true);
        }
        subscription.requireNotFailed();
    }

    @Override
    public Snapshot await(long revision) throws InterruptedException {
        use();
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
