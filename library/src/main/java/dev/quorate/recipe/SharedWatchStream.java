/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Watchers of deletions on one stream, which stays open for some time after the last of them. Thread-safe. */
final class SharedWatchStream {
    private static final long NO_ID = -1;

    /** A remote stream creates one watcher per round trip, also those that are no longer wanted. */
    private static final int UNANSWERED_MAX = 16;

    private record Watcher(Predicate<WatchResponse> isLast, CompletableFuture<Void> ended) {}

    private final Watches watches;
    private final Scheduler scheduler;
    private final Steps steps = new Steps(this::crash);
    private long idleNanos; // confined to the steps, like all fields below and the state of a stream
    private long lastId;
    private @Nullable Stream current;

    SharedWatchStream(Watches watches, Scheduler scheduler, long idleNanos) {
        this.watches = watches;
        this.scheduler = scheduler;
        this.idleNanos = idleNanos;
    }

    /**
     * Watches the deletions in a range.
     *
     * @param isLast gets each response with events, and returns whether to stop; must not block
     * @return completes after the last response, and stops the watcher if it is canceled. It fails if the store ends
     *     the watcher, and also when the watcher resumes: a store that was restored meanwhile may never send a deletion
     */
    CompletableFuture<Void> watch(KeyRange range, long fromRevision, Predicate<WatchResponse> isLast) {
        return watch(range, fromRevision, List.of(WatchFilter.NO_PUT), isLast);
    }

    /** Like the other form, for the events that pass some filters. */
    CompletableFuture<Void> watch(
            KeyRange range, long fromRevision, List<WatchFilter> filters, Predicate<WatchResponse> isLast) {
        Watcher watcher = new Watcher(isLast, new CompletableFuture<>());
        steps.execute(() -> {
            try {
                Stream stream = current == null ? new Stream() : current;
                current = stream;
                stream.add(
                        watcher, new WatchCreateRequest(range, fromRevision, false, filters, false, ++lastId, false));
            } catch (RuntimeException e) {
                current = null;
                watcher.ended.completeExceptionally(e);
            }
        });
        return watcher.ended;
    }

    /** Closes the stream as soon as it has no watcher, from now on. */
    void close() {
        steps.execute(() -> {
            idleNanos = 0;
            if (current != null) {
                current.closeIfUnused();
            }
        });
    }

    /** The watchers may have missed a response, so none may go on. */
    private void crash(Throwable cause) {
        if (current != null) {
            current.fail(cause);
        }
    }

    private final class Stream {
        private final Map<Long, Watcher> watchers = new LinkedHashMap<>();
        private final Queue<Long> unanswered = new ArrayDeque<>(); // a refusal does not name its request
        private final WatchStream source = watches.open(() -> steps.execute(this::drain));
        private final CompletableFuture<Void> closed = new CompletableFuture<>();
        private @Nullable Future<?> timer;

        Stream() {
            scheduler.afterFullHeap(() -> steps.execute(() -> fail(FullHeap.failure())), closed);
        }

        void fail(Throwable cause) {
            retire();
            List.copyOf(watchers.values()).forEach(watcher -> watcher.ended.completeExceptionally(cause));
        }

        void add(Watcher watcher, WatchCreateRequest request) {
            long id = request.watchId();
            cancelTimer();
            watchers.put(id, watcher);
            unanswered.add(id);
            var _ = watcher.ended.whenComplete((done, failure) -> steps.execute(() -> remove(id)));
            source.reportResumptions();
            source.create(request);
            drain();
            if (unanswered.size() >= UNANSWERED_MAX) {
                retire();
            }
        }

        private void remove(long id) {
            watchers.remove(id);
            closeIfUnused();
            source.cancel(id);
        }

        private void closeIfUnused() {
            if (!watchers.isEmpty()) {
                return;
            }
            cancelTimer();
            if (current == this && idleNanos > 0) {
                timer = scheduler.schedule(() -> steps.execute(this::retire), idleNanos);
            } else {
                current = current == this ? null : current;
                source.close();
                closed.complete(null);
            }
        }

        private void cancelTimer() {
            if (timer != null) {
                timer.cancel(false);
            }
        }

        /** Leaves later watchers to a new stream. */
        private void retire() {
            current = current == this ? null : current;
            closeIfUnused();
        }

        private void drain() {
            for (WatchResponse response = source.poll(); response != null; response = source.poll()) {
                dispatch(response);
            }
        }

        private void dispatch(WatchResponse response) {
            Long awaited = unanswered.peek();
            boolean answers = response.created()
                    && awaited != null
                    && (response.watchId() == NO_ID || response.watchId() == awaited);
            long id = answers ? unanswered.remove() : response.watchId();
            Watcher watcher = watchers.get(id);
            if (response.canceled() && (watcher != null || response.watchId() == NO_ID)) {
                retire(); // its member may have stopped
            }
            if (watcher == null || watcher.ended.isDone()) {
                return;
            } else if (response.canceled()) {
                watcher.ended.completeExceptionally(KeyQueue.watchFailure(response));
            } else if (response.created() && !answers) {
                watcher.ended.completeExceptionally(
                        new EtcdException(StatusCode.UNAVAILABLE, "the connection was interrupted"));
            } else if (!response.events().isEmpty() && watcher.isLast.test(response)) {
                watcher.ended.complete(null);
            }
        }
    }
}
