/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A watch that delivers each change of a range once and in order, or ends with the reason why it cannot. Thread-safe.
 *
 * <p>A remote {@link WatchStream} resumes across connections by itself. This class creates the watcher again only if
 * the stream cancels it for a transient reason. After either, it delivers nothing until it has checked that the store
 * still has the {@linkplain HistoryMark history}. A proxy hides its own resumptions, so silence and progress to an
 * earlier revision start that check too.
 */
@API(status = API.Status.INTERNAL)
public final class ChangeFeed implements AutoCloseable {
    /** Progress moves the resumption of an idle watcher ahead of compactions. */
    private static final long IDLE_PROGRESS_NANOS = 5_000_000_000L;

    private final Services services;
    private final Turns turns;
    private final Scheduler scheduler;
    private final KeyRange range;
    private final Listener listener;
    private final WorkLog log;
    private final @Nullable Copy copy;
    private final Steps steps = new Steps(this::crash);
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // Only steps use the fields below.
    private @Nullable WatchStream stream;
    private boolean created;
    private boolean remote;
    private boolean delivering; // the listener has yet to take the changes before the next revision
    private boolean checking;
    private long checks; // the outcome of an earlier one is outdated
    private boolean silent; // since the last idle progress request
    private @Nullable HistoryMark mark; // null until the first creation, unless a list came before
    private long nextRevision; // 0 until the first creation, for changes from now on
    private long wantedRevision;
    private int failures;
    private int progressRequests;
    private Future<?> timer = CompletableFuture.completedFuture(null); // of the next creation or progress request
    private Future<?> retry = CompletableFuture.completedFuture(null); // a check, or the timer of its next attempt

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

    /** Copy of the range that the listener keeps. */
    interface Copy {
        /** Like {@link HistoryMark#check}, with all that the copy knows. */
        CompletableFuture<Void> check();

        /** Called when the member has confirmed that it has no further change. */
        void onCurrent();

        /** Called if the store is a member of this program, whose history cannot be replaced under an open watcher. */
        void onEmbedded();
    }

    private ChangeFeed(
            Services services, Turns turns, KeyRange range, Listener listener, WorkLog log, @Nullable Copy copy) {
        this.services = services;
        this.log = log;
        this.copy = copy;
        this.turns = turns;
        this.scheduler = turns.scheduler;
        this.range = range;
        this.listener = listener;
        scheduler.afterFullHeap(() -> steps.execute(() -> reopenAfter(0)), ended);
    }

    /** Starts a watch at a revision, inclusive, or with 0 at the creation of the watcher. */
    public static ChangeFeed start(
            Services services, Turns turns, KeyRange range, long fromRevision, WorkLog log, Listener listener) {
        ChangeFeed feed = new ChangeFeed(services, turns, range, listener, log, null);
        feed.nextRevision = fromRevision;
        feed.steps.execute(feed::open);
        return feed;
    }

    /** Starts a watch that continues a list. */
    static ChangeFeed after(
            HistoryMark list,
            Services services,
            Turns turns,
            KeyRange range,
            Listener listener,
            WorkLog log,
            Copy copy) {
        ChangeFeed feed = new ChangeFeed(services, turns, range, listener, log, copy);
        feed.nextRevision = list.revision() + 1;
        feed.mark = list;
        feed.steps.execute(feed::open);
        return feed;
    }

    /** Completes when the watcher exists, and fails if the watch ends before. */
    public CompletionStage<Void> started() {
        return started.minimalCompletionStage();
    }

    /**
     * Completes after {@link #close}. Fails with {@link HistoryCompacted}, {@link HistoryReplaced}, a refusal or the
     * listener's failure.
     */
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
            WatchStream opened = services.watches().open(() -> steps.execute(this::pull));
            stream = opened;
            remote = opened.reportResumptions();
            if (!remote && copy != null) {
                copy.onEmbedded();
            }
            // The gRPC proxy of etcd ignores progress requests, but passes on the periodic notifications.
            opened.create(new WatchCreateRequest(range, nextRevision, remote, List.of(), false, 0, false));
            pull();
        }
    }

    private void pull() {
        while (stream != null && !isPaused()) {
            WatchResponse response = stream.poll();
            if (response == null) {
                return;
            } else if (mark != null) {
                mark.requireCluster(response.header());
            }
            silent = false;
            if (response.canceled()) {
                onCanceled(response);
            } else if (response.created()) {
                onCreated(response.header());
            } else {
                deliver(response);
            }
        }
    }

    private void onCreated(ResponseHeader header) {
        created = true;
        if (nextRevision == 0) {
            nextRevision = header.revision() + 1;
        }
        if (mark == null) {
            mark = new HistoryMark(header.clusterId(), Math.min(header.revision(), nextRevision - 1), null);
        } else if (remote || failures > 0) { // an embedded member may have joined a restored cluster meanwhile
            check(0);
        }
        if (nextRevision <= wantedRevision) {
            requestProgress();
        } else {
            later(this::requestProgress, IDLE_PROGRESS_NANOS);
        }
        started.complete(null);
    }

    /** Pauses until the store has confirmed the history. */
    private void check(int attempts) {
        checking = true;
        if (ended.isDone()) {
            return;
        }
        long check = ++checks;
        CompletableFuture<Void> result =
                copy == null ? Objects.requireNonNull(mark).check(services.kv(), turns, range, null) : copy.check();
        retry = result;
        steps.when(result, (same, failure) -> {
            if (!ended.isDone() && check == checks) {
                onChecked(failure, attempts);
            }
        });
    }

    private void onChecked(@Nullable Throwable failure, int attempts) {
        if (failure == null) {
            log.succeeded();
            checking = false;
            pull();
        } else if (remote ? Transients.ofCheck(failure) : Transients.ofWatch(EtcdException.causeOf(failure))) {
            log.failed(failure);
            retry = scheduler.schedule(
                    () -> steps.execute(() -> check(attempts + 1)), Transients.watchPauseNanos(attempts));
        } else {
            crash(EtcdException.causeOf(failure));
        }
    }

    private boolean isPaused() {
        return delivering || checking;
    }

    private void onDelivered() {
        delivering = false;
        pull();
    }

    /** Drops the watcher and its check. The next watcher starts at the next revision, and checks the history. */
    private void reopenAfter(long pauseNanos) {
        closeStream();
        retry.cancel(false);
        checks++;
        checking = false;
        failures++;
        later(this::open, pauseNanos);
    }

    /** After a lack of memory, the watch continues, unless its listener may have missed a change. */
    private void crash(Throwable cause) {
        if (FullHeap.note(cause) && !delivering) {
            reopenAfter(IDLE_PROGRESS_NANOS);
        } else {
            end(cause);
        }
    }

    private void deliver(WatchResponse response) {
        HistoryMark seen = Objects.requireNonNull(mark);
        failures = 0;
        log.succeeded();
        List<Event> events = response.events();
        // The header of a response with events can be ahead of them.
        long revision = events.isEmpty()
                ? response.header().revision()
                : events.getLast().kv().modRevision();
        if (events.isEmpty() && revision < seen.revision()) {
            if (remote) {
                check(0);
            }
            return;
        } else if (events.isEmpty() && copy != null) {
            copy.onCurrent();
        }
        if (revision >= nextRevision) {
            mark = seen.after(events, revision);
            nextRevision = revision + 1;
            delivering = true;
            steps.after(listener.onChanges(events, revision), this::onDelivered);
        }
    }

    /** A member drops the request while the watcher lags, and may lag itself, so a timer repeats it. */
    private void requestProgress() {
        if (stream == null || !created) {
            return;
        }
        boolean idle = nextRevision > wantedRevision;
        if (remote && stream.isResuming()) {
            silent = false; // a check follows the resumption
        } else if (!isPaused()) {
            stream.requestProgress();
            if (idle && silent && remote) {
                check(0);
            }
            silent = idle;
        }
        later(this::requestProgress, idle ? IDLE_PROGRESS_NANOS : Transients.watchPauseNanos(progressRequests++));
    }

    private void onCanceled(WatchResponse response) {
        if (response.compactRevision() != 0) {
            end(new HistoryCompacted(nextRevision, response.compactRevision()));
            return;
        }
        EtcdException failure = Transients.ofCancelReason(response.cancelReason());
        // Another member may follow one that stops. If there is none, the next creation is refused.
        if (Transients.ofWatch(failure) || (created && failure.is(EtcdError.STOPPED))) {
            log.failed(failure);
            reopenAfter(Transients.watchPauseNanos(failures));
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
        retry.cancel(false);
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
