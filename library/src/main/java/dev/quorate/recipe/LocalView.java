/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a range that stays current. It lists the range in pages at one revision and then watches it. After a
 * compaction, or when the store has another history, it lists again and delivers the difference. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class LocalView implements AutoCloseable {
    private final Services services;
    private final Turns turns;
    private final Scheduler scheduler;
    private final KeyRange range;
    private final int pageSize;
    private final ChangeFeed.Listener listener;
    private final WorkLog log;
    private final Steps steps = new Steps(this::end);
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile State state = new State(0, KeyTree.EMPTY);
    private volatile boolean replaced; // the state is of a former history
    private volatile long listedKeys;
    private volatile Instant lastContact = Instant.EPOCH;
    private volatile boolean remote = true; // until a watch stream shows that the history cannot be replaced

    // Only steps use the fields below.
    private final NavigableMap<Long, List<CompletableFuture<Void>>> waiters = new TreeMap<>();
    private @Nullable ChangeFeed feed;
    private Future<?> pending = CompletableFuture.completedFuture(null); // a page, or the timer of its repetition
    private Future<?> probe = CompletableFuture.completedFuture(null); // of an embedded member's majority
    private Future<?> feedCheck = CompletableFuture.completedFuture(null);
    private CompletionStage<?> delivery = CompletableFuture.completedFuture(null); // the latest of the watch
    private HistoryMark mark = new HistoryMark(0, 0, null); // of the state
    private long lists; // that are complete; a check of an earlier one's state is outdated
    private int failures;

    /**
     * Content of the range at a revision.
     *
     * @param revision revision of the store; 0 before the first list
     * @param keys all keys of the range
     */
    public record State(long revision, KeyTree keys) {}

    private LocalView(
            Services services, Turns turns, KeyRange range, int pageSize, WorkLog log, ChangeFeed.Listener listener) {
        this.services = services;
        this.turns = turns;
        this.scheduler = turns.scheduler;
        this.range = range;
        this.pageSize = pageSize;
        this.listener = listener;
        this.log = log;
    }

    /**
     * Starts a view.
     *
     * @param pageSize largest number of keys in a page
     * @param listener called after each change of the keys, with the events that lead from the former state to the
     *     present one. The first list counts as a difference to no keys, also if it is empty. A difference is in the
     *     order of the keys, and its deletions have the revision of the list. Each event has the pair that it has
     *     replaced in this view, if any
     */
    public static LocalView start(
            Services services, Turns turns, KeyRange range, int pageSize, WorkLog log, ChangeFeed.Listener listener) {
        LocalView view = new LocalView(services, turns, range, pageSize, log, listener);
        view.steps.execute(view::list);
        return view;
    }

    /** Returns the present state. Its revision decreases only when the history is replaced. */
    public State state() {
        return state;
    }

    /** Returns when the store last sent a list or changes, or confirmed that there are none. */
    public Instant lastContact() {
        return lastContact;
    }

    /** Returns the most keys that one list has read so far, which shows whether a long first list advances. */
    public long listedKeys() {
        return listedKeys;
    }

    /** Completes after the first list, and fails if the view ends before. */
    public CompletionStage<Void> started() {
        return started.minimalCompletionStage();
    }

    /** Completes after {@link #close}. Fails with a refusal or the listener's failure, but never for a compaction. */
    public CompletionStage<Void> ended() {
        return ended.minimalCompletionStage();
    }

    /**
     * Completes when the state has reached a revision of the present history, which a remote store must confirm. Fails
     * if the view ends before. It may be canceled.
     */
    public CompletableFuture<Void> await(long revision) {
        CompletableFuture<Void> waiter = new CompletableFuture<>();
        if (state.revision >= revision && !remote) {
            waiter.complete(null);
            return waiter;
        }
        steps.execute(() -> enqueue(revision, waiter));
        var _ = waiter.whenComplete((done, failure) -> steps.execute(() -> forget(revision)));
        return waiter;
    }

    private void enqueue(long revision, CompletableFuture<Void> waiter) {
        if (!waiter.isDone()) {
            waiters.computeIfAbsent(revision, key -> new ArrayList<>()).add(waiter);
            releaseWaiters();
            requestProgress();
        }
    }

    private void forget(long revision) {
        List<CompletableFuture<Void>> same = waiters.get(revision);
        if (same != null && same.removeIf(Future::isDone) && same.isEmpty()) {
            waiters.remove(revision);
            requestProgress();
        }
    }

    private void requestProgress() {
        if (feed != null) {
            feed.want(waiters.isEmpty() ? 0 : waiters.lastKey());
        }
    }

    private void releaseWaiters() {
        while (!waiters.isEmpty() && (hasReached(waiters.firstKey()) || ended.isDone())) {
            Map.Entry<Long, List<CompletableFuture<Void>>> first = waiters.pollFirstEntry();
            for (CompletableFuture<Void> waiter : first.getValue()) {
                if (!hasReached(first.getKey())) {
                    failAtEnd(waiter);
                } else if (remote && !ended.isDone()) {
                    confirm(first.getKey(), waiter);
                } else {
                    waiter.complete(null);
                }
            }
        }
    }

    /** Returns whether the state has reached a revision, and is not known to be of a former history. */
    public boolean hasReached(long revision) {
        return !replaced && revision <= state.revision;
    }

    /** The caller may have its revision from a new history before the watch has noticed that. */
    private void confirm(long revision, CompletableFuture<Void> waiter) {
        long list = lists;
        CompletableFuture<Void> check = check();
        var _ = waiter.whenComplete((_, _) -> check.cancel(false));
        var _ = check.whenComplete((same, failure) -> steps.execute(() -> {
            Throwable cause = failure == null ? null : EtcdException.causeOf(failure);
            if (list != lists || ended.isDone()) {
                enqueue(revision, waiter);
            } else if (cause == null) {
                waiter.complete(null);
            } else if (cause instanceof HistoryReplaced) {
                onReplaced(cause);
                enqueue(revision, waiter);
            } else if (Transients.ofCheck(cause)) {
                var _ = scheduler.schedule(
                        () -> steps.execute(() -> enqueue(revision, waiter)), Transients.watchPauseNanos(3));
            } else {
                waiter.completeExceptionally(cause);
            }
        }));
    }

    private CompletableFuture<Void> check() {
        return mark.check(services.kv(), turns, range, state.keys);
    }

    /** Ends the watch, so that a list follows. */
    private void onReplaced(Throwable cause) {
        if (!replaced) {
            replaced = true;
            log.warn("lists again, because " + cause.getMessage());
        }
        if (feed != null) {
            feed.close();
        }
    }

    private void failAtEnd(CompletableFuture<Void> future) {
        var _ = ended.whenComplete((closed, cause) -> future.completeExceptionally(
                cause == null ? new EtcdException(StatusCode.CANCELED, "the view is closed") : cause));
    }

    private void list() {
        read(new Listing(state.keys, range.key()));
    }

    private void read(Listing listing) {
        if (ended.isDone()) {
            return;
        }
        RangeRequest request = RangeRequest.builder(new KeyRange(listing.nextKey, range.end()))
                .revision(listing.revision)
                .limit(Math.min(listing.limit, pageSize))
                .build();
        AtomicLong sentNanos = new AtomicLong();
        CompletableFuture<RangeResponse> call = turns.read(() -> {
            sentNanos.set(scheduler.nanos());
            return services.kv().range(request);
        });
        pending = call;
        steps.when(call, (page, failure) -> {
            if (ended.isDone()) {
                return;
            } else if (failure == null) {
                listing.add(page, scheduler.nanos() - sentNanos.get());
                onPage(listing, page);
            } else {
                onFailure(listing, EtcdException.causeOf(failure));
            }
        });
    }

    private void onFailure(Listing listing, Throwable failure) {
        log.failed(failure);
        if (failure instanceof EtcdException known
                && (known.is(EtcdError.COMPACTED) || known.is(EtcdError.FUTURE_REV))) {
            later(this::list);
        } else if (Transients.ofWatch(failure)) {
            listing.limit = Math.clamp(listing.limit / 4, 1, PageSizes.FIRST_KEYS); // the page may have been too large
            later(() -> read(listing));
        } else {
            end(failure);
        }
    }

    private void later(Runnable step) {
        pending = scheduler.schedule(() -> steps.execute(step), Transients.watchPauseNanos(failures++));
    }

    private void onPage(Listing listing, RangeResponse page) {
        listedKeys = Math.max(listedKeys, listing.count);
        if (page.more()) {
            read(listing);
            return;
        } else if (listing.revision < state.revision) {
            onReplaced(new HistoryReplaced("it no longer has revision " + state.revision));
        }
        failures = 0;
        log.succeeded();
        lists++;
        state = new State(listing.revision, listing.keys);
        replaced = false; // after the state, for other threads
        lastContact = scheduler.now();
        mark = new HistoryMark(listing.clusterId, listing.revision, listing.latest());
        steps.after(advance(state, listing.difference, lists == 1), this::watch);
    }

    private CompletionStage<?> advance(State next, List<Event> events, boolean first) {
        state = next;
        CompletionStage<?> delivered = events.isEmpty() && !first
                ? CompletableFuture.completedFuture(null)
                : listener.onChanges(events, next.revision);
        started.complete(null);
        releaseWaiters();
        return delivered;
    }

    private void watch() {
        if (ended.isDone()) {
            return;
        } else if (replaced) {
            list();
            return;
        }
        feed = ChangeFeed.after(mark, services, turns, range, this::onChanges, log, new FeedCopy());
        follow(feed);
        requestProgress();
    }

    private void follow(ChangeFeed followed) {
        FullHeap.whenDone(
                scheduler,
                followed::ended,
                (closed, failure) -> steps.execute(() -> {
                    if (feed != followed) {
                        return;
                    }
                    feed = null;
                    Throwable cause = failure == null ? null : EtcdException.causeOf(failure);
                    if (cause instanceof HistoryReplaced) {
                        onReplaced(cause);
                    }
                    if (replaced || cause instanceof HistoryCompacted) {
                        steps.after(delivery, this::list);
                    } else {
                        end(cause);
                    }
                }));
    }

    private CompletionStage<?> onChanges(List<Event> events, long revision) {
        CompletableFuture<Void> delivered = new CompletableFuture<>();
        steps.execute(() -> {
            if (!ended.isDone() && !replaced) {
                delivery = delivered;
                mark = mark.after(events, revision);
                lastContact = events.isEmpty() ? lastContact : scheduler.now();
                KeyTree keys = state.keys;
                List<Event> applied = new ArrayList<>(events.size());
                for (Event event : events) {
                    applied.add(new Event(
                            event.type(), event.kv(), keys.get(event.kv().key())));
                    keys = keys.apply(event);
                }
                steps.after(advance(new State(revision, keys), applied, false), () -> delivered.complete(null));
            }
        });
        return delivered;
    }

    private void end(@Nullable Throwable cause) {
        pending.cancel(false);
        probe.cancel(false);
        if (feed != null) {
            feed.close();
        }
        feedCheck.cancel(false);
        if (cause == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(cause);
        }
        failAtEnd(started);
        releaseWaiters();
    }

    @Override
    public void close() {
        steps.execute(() -> end(null));
    }

    /** The view as its watch sees it. The calls come from the steps of the watch. */
    private final class FeedCopy implements ChangeFeed.Copy {
        @Override
        public CompletableFuture<Void> check() {
            return CompletableFuture.supplyAsync(this::startCheck, steps).thenCompose(result -> result);
        }

        private CompletableFuture<Void> startCheck() {
            CompletableFuture<Void> result = LocalView.this.check();
            feedCheck = result;
            return result;
        }

        @Override
        public void onCurrent() {
            steps.execute(() -> {
                if (remote) { // a member without a leader ends the stream of a client
                    lastContact = scheduler.now();
                } else if (probe.isDone() && !ended.isDone()) {
                    CompletableFuture<?> read = turns.read(() -> services.kv()
                            .range(RangeRequest.builder(KeyRange.single(range.key()))
                                    .countOnly(true)
                                    .build()));
                    probe = read;
                    var _ = read.thenRun(() -> lastContact = scheduler.now());
                }
            });
        }

        @Override
        public void onEmbedded() {
            remote = false;
        }
    }

    /** A list in progress, which is merged with the former keys page by page. */
    private static final class Listing {
        private final KeyTree former;
        private int formerIndex;
        final List<Event> difference = new ArrayList<>();
        KeyTree keys;
        Bytes nextKey;
        private @Nullable KeyValue latest;
        long clusterId;
        long revision;
        long count;
        int limit = PageSizes.FIRST_KEYS;

        Listing(KeyTree former, Bytes firstKey) {
            this.former = former;
            this.keys = former;
            this.nextKey = firstKey;
        }

        @Nullable
        Event latest() {
            return latest == null ? null : new Event(EventType.PUT, latest, null);
        }

        void add(RangeResponse page, long tookNanos) {
            if (revision == 0) {
                revision = page.header().revision();
                clusterId = page.header().clusterId();
            }
            for (KeyValue pair : page.kvs()) {
                latest = latest == null || pair.modRevision() > latest.modRevision() ? pair : latest;
                deleteBefore(pair.key());
                KeyValue known = former.get(pair.key());
                if (known != null) {
                    formerIndex++;
                }
                if (!pair.equals(known)) {
                    change(EventType.PUT, pair);
                }
            }
            count += page.kvs().size();
            if (page.more()) {
                limit = PageSizes.after(page.kvs(), tookNanos);
                nextKey = page.kvs().getLast().key().concat(KeyRange.FROM_KEY);
            } else {
                deleteBefore(null);
            }
        }

        private void deleteBefore(@Nullable Bytes end) {
            for (; formerIndex < former.size(); formerIndex++) {
                Bytes key = former.at(formerIndex).key();
                if (end != null && key.compareTo(end) >= 0) {
                    return;
                }
                change(EventType.DELETE, new KeyValue(key, 0, revision, 0, Bytes.EMPTY, 0));
            }
        }

        private void change(EventType type, KeyValue pair) {
            Event event = new Event(type, pair, former.get(pair.key()));
            difference.add(event);
            keys = keys.apply(event);
        }
    }
}
