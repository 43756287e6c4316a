/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.ListenerSubscription.Mode;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SortOrder;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
import dev.quorate.recipe.Participants;
import dev.quorate.recipe.WorkLog;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** The leader of an election, read once or followed with a view of the candidates. Thread-safe. */
final class Leaders {
    private final Participants candidates;
    private final ListenerSubscription subscription;
    private @Nullable Event reported; // guarded by this, like the next field
    private CompletionStage<?> delivery = CompletableFuture.completedFuture(null);

    private Leaders(Participants candidates, ListenerSubscription subscription) {
        this.candidates = candidates;
        this.subscription = subscription;
    }

    static Optional<Entry> read(Context context, Bytes name) {
        Participants candidates = new Participants(name);
        RangeRequest first = candidates.request(SortOrder.ASCEND, 0, 1);
        context.requireOpen();
        return Entry.first(new Call(context)
                .read(() -> candidates.read(context.kv(), first))
                .kvs());
    }

    /** Returns after the first call of the listener. */
    static Subscription follow(Context context, Bytes name, Consumer<Optional<Entry>> listener) {
        Participants candidates = new Participants(name);
        WorkLog log = context.log("the follower of", name);
        Consumer<List<Change>> leader = changes -> listener.accept(
                Optional.of(changes.get(0)).filter(change -> !change.deleted()).map(Change::entry));
        ListenerSubscription subscription = new ListenerSubscription(context, leader, log, Mode.FOLLOW);
        Leaders leaders = new Leaders(candidates, subscription);
        CompletableFuture<LocalView> started = new CompletableFuture<>();
        LocalView queue = LocalView.start(
                context.services(),
                context.client().turns,
                candidates.range(),
                PageSizes.KEYS_MAX,
                log,
                (events, revision) -> started.thenCompose(leaders::report));
        subscription.attach(queue.started(), queue::ended, queue::close);
        subscription.awaitStart(queue.started(), queue::listedKeys);
        started.complete(queue);
        subscription.callFirst();
        return subscription;
    }

    /** Delivers a new leader as a put, and the lack of one as a deletion. */
    private synchronized CompletionStage<?> report(LocalView queue) {
        Event now = StreamSupport.stream(queue.state().keys().spliterator(), false)
                .filter(candidates::includes)
                .min(Comparator.comparingLong(KeyValue::createRevision))
                .map(key -> new Event(EventType.PUT, key, null))
                .orElseGet(() ->
                        new Event(EventType.DELETE, new KeyValue(candidates.name(), 0, 0, 0, Bytes.EMPTY, 0), null));
        if (!now.equals(reported)) {
            reported = now;
            delivery = delivery.thenCompose(earlier -> subscription.deliver(List.of(now)));
        }
        return delivery;
    }
}
