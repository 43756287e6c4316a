/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.ListenerSubscription.Mode;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SortOrder;
import dev.quorate.recipe.KeyTree;
import dev.quorate.recipe.LocalView;
import dev.quorate.recipe.PageSizes;
import dev.quorate.recipe.Participants;
import dev.quorate.recipe.WorkLog;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** The leader of an election, read once or followed with a view of the candidates. Thread-safe. */
final class Leaders {
    /** Time between two requests for the lease of a leader whose key is overwritten. Its end makes no event. */
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Context context;
    private final Participants candidates;
    private final ListenerSubscription subscription;
    private final WorkLog log;
    private final CompletableFuture<Void> firstReport = new CompletableFuture<>();
    private CompletionStage<?> delivery = CompletableFuture.completedFuture(null); // guarded by this

    // Only the stages of the delivery use the fields below, one after the other.
    private @Nullable Event reported;
    private Set<Bytes> passed = Set.of(); // overwritten keys whose lease has ended
    private Future<?> check = CompletableFuture.completedFuture(null);

    private Leaders(Context context, Participants candidates, ListenerSubscription subscription, WorkLog log) {
        this.context = context;
        this.candidates = candidates;
        this.subscription = subscription;
        this.log = log;
    }

    static Optional<Entry> read(Context context, Bytes name) {
        Participants candidates = new Participants(name);
        RangeRequest first = candidates.request(SortOrder.ASCEND, 0, 1);
        context.requireOpen();
        return Entry.first(new Call(context)
                .read(() -> candidates.read(context.services(), first))
                .kvs());
    }

    /** Returns after the first call of the listener. */
    static Subscription follow(Context context, Bytes name, Consumer<Optional<Entry>> listener) {
        Participants candidates = new Participants(name);
        WorkLog log = context.log("the follower of", name);
        Consumer<List<Change>> leader = changes -> listener.accept(
                Optional.of(changes.get(0)).filter(change -> !change.deleted()).map(Change::entry));
        ListenerSubscription subscription = new ListenerSubscription(context, leader, log, Mode.FOLLOW);
        Leaders leaders = new Leaders(context, candidates, subscription, log);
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
        subscription.awaitStart(leaders.firstReport, () -> 0);
        subscription.callFirst();
        return subscription;
    }

    private synchronized CompletionStage<?> report(LocalView queue) {
        KeyTree keys = queue.state().keys();
        delivery = delivery.thenCompose(_ -> choose(queue, keys));
        return delivery;
    }

    private CompletionStage<?> choose(LocalView queue, KeyTree keys) {
        check.cancel(false);
        List<KeyValue> byAge = StreamSupport.stream(keys.spliterator(), false)
                .filter(candidates::mayInclude)
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .toList();
        List<KeyValue> open = byAge.stream()
                .filter(key -> !passed.contains(key.key()) || candidates.hasItsLease(key))
                .toList();
        return candidates
                .select(context.services().leases(), open, 1)
                .<CompletionStage<?>>handle((leader, failure) -> {
                    boolean certain = failure == null && leader.stream().allMatch(candidates::hasItsLease);
                    if (!certain && !queue.ended().toCompletableFuture().isDone()) {
                        check = context.scheduler().schedule(() -> report(queue), CHECK_NANOS);
                    }
                    if (failure != null) {
                        log.failed(failure);
                        return CompletableFuture.completedFuture(null);
                    }
                    log.succeeded();
                    passed = byAge.stream()
                            .takeWhile(key -> !leader.contains(key))
                            .map(KeyValue::key)
                            .collect(Collectors.toSet());
                    return deliver(leader);
                })
                .thenCompose(delivered -> delivered);
    }

    /** Delivers a new leader as a put, and the lack of one as a deletion. */
    private CompletionStage<?> deliver(List<KeyValue> leader) {
        Event now = leader.isEmpty()
                ? new Event(EventType.DELETE, new KeyValue(candidates.name(), 0, 0, 0, Bytes.EMPTY, 0), null)
                : new Event(EventType.PUT, leader.getFirst(), null);
        if (now.equals(reported)) {
            return CompletableFuture.completedFuture(null);
        }
        reported = now;
        CompletionStage<?> returned = subscription.deliver(List.of(now));
        firstReport.complete(null);
        return returned;
    }
}
