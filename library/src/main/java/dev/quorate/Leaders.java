/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.recipe.KeyQueue;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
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
    private final Bytes prefix;
    private final ListenerSubscription subscription;
    private @Nullable Event reported; // guarded by this, like the next field
    private CompletionStage<?> delivery = CompletableFuture.completedFuture(null);

    private Leaders(Bytes prefix, ListenerSubscription subscription) {
        this.prefix = prefix;
        this.subscription = subscription;
    }

    static Optional<Entry> read(Context context, Bytes name) {
        RangeRequest first = KeyQueue.first(name);
        context.requireOpen();
        return leader(
                        first.range().key(),
                        new Call(context).read(() -> context.kv().range(first)).kvs())
                .map(Entry::of);
    }

    /** The oldest key keeps all candidates waiting, also if it is an ordinary key or belongs to a longer name. */
    private static Optional<KeyValue> leader(Bytes prefix, Iterable<KeyValue> queue) {
        return StreamSupport.stream(queue.spliterator(), false)
                .min(Comparator.comparingLong(KeyValue::createRevision))
                .filter(first -> first.lease() != 0
                        && !first.key()
                                .slice(prefix.length(), first.key().length())
                                .toUtf8()
                                .contains("/"));
    }

    /** Returns after the first list of the candidates. */
    static Subscription follow(Context context, Bytes name, Consumer<Optional<Entry>> listener) {
        KeyRange range = KeyQueue.first(name).range();
        WorkLog log = context.log("the follower of", name);
        ListenerSubscription subscription = new ListenerSubscription(
                context,
                changes -> listener.accept(Optional.of(changes.get(0))
                        .filter(change -> !change.deleted())
                        .map(change -> new Entry(change.keyBytes(), change.bytes(), change.revision()))),
                log,
                CompletableFuture.completedFuture(true));
        Leaders leaders = new Leaders(range.key(), subscription);
        CompletableFuture<LocalView> started = new CompletableFuture<>();
        LocalView queue = LocalView.start(
                context.services(),
                context.scheduler(),
                range,
                PageSizes.KEYS_MAX,
                log,
                (events, revision) -> started.thenCompose(leaders::report));
        subscription.attach(queue.started(), queue::ended, queue::close, queue::recover);
        subscription.awaitStart(queue.started(), queue::listedKeys);
        started.complete(queue);
        leaders.report(queue); // a first list without keys has no events
        return subscription;
    }

    /** Delivers a new leader as a put, and the lack of one as a deletion. */
    private synchronized CompletionStage<?> report(LocalView queue) {
        Event now = leader(prefix, queue.state().keys())
                .map(key -> new Event(EventType.PUT, key, null))
                .orElseGet(() -> new Event(EventType.DELETE, new KeyValue(prefix, 0, 0, 0, Bytes.EMPTY, 0), null));
        if (!now.equals(reported)) {
            reported = now;
            delivery = delivery.thenCompose(earlier -> subscription.deliver(List.of(now), false));
        }
        return delivery;
    }
}
