/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A watch that delivers each change of a range once and in order, or ends with the reason why it cannot. Thread-safe.
 *
 * <p>A remote {@link WatchStream} resumes across connections by itself. This class creates the watcher again only if
 * the stream cancels it for a transient reason.
 */
@API(status = API.Status.INTERNAL)
public final class ChangeFeed implements AutoCloseable {
    /** Progress moves the resumption of an idle watcher ahead of compactions. */
    private static final long IDLE_PROGRESS_NANOS = 5_000_000_000L;

    private final Watches watches;
    private final Scheduler scheduler;
    private final KeyRange range;
    private final Listener listener;
    private final Steps steps = new Steps(this::end);
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // Only steps use the fields below.
    private @Nullable WatchStream stream;
    private boolean created;
    private boolean delivering;
    private long nextRevision; // 0 until the first creation, for changes from now on
    private long wantedRevision;
    private int failures;
    private int progressRequests;
    private Future<?> timer = CompletableFuture.completedFuture(null); // of the next creation or progress request

    /** Receiver of changes. It is called on threads of the services and must not block. */
    @FunctionalInterface
    public interface Listener {
        /**
         * Called with all changes after the previous call, up to a revision.
         *
         * @param events whole revisions, in order; empty if these revisions have changed nothing in the range
         * @param revision the last revision that the call covers
         * @return the next response is pulled when this completes; its failure ends the watch
         */
        CompletionStage<?> onChanges(List<Event> events, long revision);
    }

    private ChangeFeed(Watches watches, Scheduler scheduler, KeyRange range, long fromRevision, Listener listener) {
        this.watches = watches;
        this.scheduler = scheduler;
        this.range = range;
        this.nextRevision = fromRevision;
        this.listener = listener;
    }

    /** Starts a watch at a revision, inclusive, or with 0 at the creation of the watcher. */
    public static ChangeFeed start(
            Watches watches, Scheduler scheduler, KeyRange range, long fromRevision, Listener listener) {
        ChangeFeed feed = new ChangeFeed(watches, scheduler, range, fromRevision, listener);
        feed.steps.execute(feed::open);
        return feed;
    }

    /** Completes when the watcher exists, and fails if the watch ends before. */
    public CompletionStage<Void> started() {
        return started.minimalCompletionStage();
    }

    /** Completes after {@link #close}. Fails with {@link HistoryCompacted}, a refusal or the listener's failure. */
    public CompletionStage<Void> ended() {
        return ended.minimalCompletionStage();
    }

    /** Requests progress until the listener has been called for a revision. Replaces an earlier request. */
    void want(long revision) {
        steps.execute(() -> {
            wantedRevision = revision;
            progressRequests = 0;
            if (created && nextRevision <= wantedRevision) {
                requestProgress();
            }
        });
    }

    private void open() {
        if (stream == null && !ended.isDone()) {
            WatchStream opened = watches.open(() -> steps.execute(this::pull));
            stream = opened;
            opened.create(new WatchCreateRequest(range, nextRevision, false, List.of(), false, 0, false));
            pull();
        }
    }

    private void pull() {
        while (stream != null && !delivering) {
            WatchResponse response = stream.poll();
            if (response == null) {
                return;
            } else if (response.canceled()) {
                onCanceled(response);
            } else if (response.created()) {
                onCreated(response.header().revision());
            } else {
                deliver(response);
            }
        }
    }

    private void onCreated(long revision) {
        created = true;
        if (nextRevision == 0) {
            nextRevision = revision + 1;
        }
        if (nextRevision <= wantedRevision) {
            requestProgress();
        } else {
            later(this::requestProgress, IDLE_PROGRESS_NANOS);
        }
        started.complete(null);
    }

    private void deliver(WatchResponse response) {
        failures = 0;
        List<Event> events = response.events();
        // The header of a response with events can be ahead of them.
        long revision = events.isEmpty()
                ? response.header().revision()
                : events.get(events.size() - 1).kv().modRevision();
        if (events.isEmpty() && revision < nextRevision) {
            return;
        }
        nextRevision = revision + 1;
        delivering = true;
        steps.after(listener.onChanges(events, revision), () -> {
            delivering = false;
            pull();
        });
    }

    /** A member drops the request while the watcher lags, and may lag itself, so a timer repeats it. */
    private void requestProgress() {
        if (stream == null || !created) {
            return;
        }
        if (!delivering) {
            stream.requestProgress();
        }
        later(
                this::requestProgress,
                nextRevision <= wantedRevision ? Transients.watchPauseNanos(progressRequests++) : IDLE_PROGRESS_NANOS);
    }

    private void onCanceled(WatchResponse response) {
        if (response.compactRevision() != 0) {
            end(new HistoryCompacted(nextRevision, response.compactRevision()));
            return;
        }
        EtcdException failure = Transients.ofCancelReason(response.cancelReason());
        // Another member may follow one that stops. If there is none, the next creation is refused.
        if (Transients.ofWatch(failure) || (created && failure.is(EtcdError.STOPPED))) {
            closeStream();
            later(this::open, Transients.watchPauseNanos(failures++));
        } else {
            end(failure);
        }
    }

    private void later(Runnable step, long delayNanos) {
        timer.cancel(false);
        timer = scheduler.schedule(() -> steps.execute(step), delayNanos);
    }

    private void closeStream() {
        WatchStream open = stream;
        stream = null;
        created = false;
        timer.cancel(false);
        if (open != null) {
            open.close();
        }
    }

    private void end(@Nullable Throwable cause) {
        closeStream();
        started.completeExceptionally(cause == null ? EtcdError.WATCH_CANCELED.exception() : cause);
        if (cause == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(cause);
        }
    }

    @Override
    public void close() {
        steps.execute(() -> end(null));
    }
}
