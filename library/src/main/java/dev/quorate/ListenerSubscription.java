/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.text.FailureText;
import dev.quorate.guest.SerialCallbacks;
import dev.quorate.recipe.ChangeFeed;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.HistoryCompacted;
import dev.quorate.recipe.HistoryReplaced;
import dev.quorate.recipe.Retry;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The user's side of a subscription with a listener: calls that on the executor, and reports the end there.
 * Thread-safe.
 */
final class ListenerSubscription implements Subscription, Tracked {
    /** Is never called, so that a view without a listener does not depend on a free thread of the executor. */
    static final Consumer<List<Change>> NO_LISTENER = changes -> {};

    private static final String REMEDY = "remove the cause and open it again";
    private static final String GOES_ON = "goes on, although its listener has thrown an exception";

    /** How a listener gets its changes, and what follows if it throws an exception. */
    enum Mode {
        /** One call for each revision. An exception ends the watch, which must skip nothing. */
        WATCH,
        /** After an exception, the changes of that call come again singly. */
        VIEW,
        /** An exception is only logged, because the next call has the whole state. */
        FOLLOW
    }

    private final Context context;
    private final Consumer<List<Change>> listener;
    /** Completes first, on the thread that ends this, and stops the deliveries. Empty after a close. */
    private final CompletableFuture<Optional<Throwable>> endCause = new CompletableFuture<>();
    /** Completes afterwards, on the executor, since the user's code depends on it through {@link #ended}. */
    private final CompletableFuture<Void> announcedEnd = new CompletableFuture<>();

    private final WorkLog log;
    private final Mode mode;
    private final Executor posts;
    /** The events that {@link #callFirst} delivers. */
    private final CompletableFuture<List<Event>> firstEvents = new CompletableFuture<>();

    private final CompletableFuture<Void> firstReturned = new CompletableFuture<>();
    private final Retry announcement = new Retry(this::announceEnd);
    private final Retry listenerEnd = new Retry(this::endIfThrown);
    private volatile @Nullable Thread caller;
    private volatile @Nullable Throwable thrown; // by the listener

    ListenerSubscription(Context context, Consumer<List<Change>> listener, WorkLog log, Mode mode) {
        this.context = context;
        this.log = log;
        this.mode = mode;
        posts = new SerialCallbacks(context.executor(), this::endForListener);
        this.listener = Arguments.present(listener, "listener");
        context.track(this);
    }

    /** Returns a subscription whose listener gets no changes of keys, but is called through {@link #post}. */
    static ListenerSubscription ofPosts(Context context, WorkLog log) {
        return new ListenerSubscription(context, NO_LISTENER, log, Mode.FOLLOW);
    }

    /** Starts a watch, and returns when its watcher exists. */
    static Subscription watch(Context context, Bytes prefix, long fromRevision, Consumer<List<Change>> listener) {
        KeyRange range = KeyRange.prefix(Arguments.present(prefix, "prefix"));
        if (fromRevision < 0) {
            throw new IllegalArgumentException("the revision is negative: " + fromRevision);
        }
        WorkLog log = context.log("the watch of", prefix);
        ListenerSubscription subscription = new ListenerSubscription(context, listener, log, Mode.WATCH);
        ChangeFeed feed = ChangeFeed.start(
                context.services(),
                context.client().turns,
                range,
                fromRevision,
                log,
                (events, revision) -> subscription.deliver(events));
        subscription.attach(feed.started(), feed::ended, feed::close);
        subscription.awaitStart(feed.started(), () -> 0);
        return subscription;
    }

    /** Makes this subscription and its recipe end together. A failure to start is thrown instead of logged. */
    void attach(CompletionStage<Void> started, Supplier<CompletionStage<Void>> recipeEnded, Runnable closeRecipe) {
        FullHeap.whenDone(context.scheduler(), () -> endCause, (_, _) -> closeRecipe.run());
        FullHeap.whenDone(context.scheduler(), recipeEnded, (_, failure) -> {
            if (failure == null) {
                close();
            } else {
                endForRecipe(started, EtcdException.causeOf(failure));
            }
        });
    }

    private void endForRecipe(CompletionStage<Void> started, Throwable cause) {
        boolean history = cause instanceof HistoryCompacted || cause instanceof HistoryReplaced;
        String remedy = history ? "read the keys again and start a new watch, or use a view" : REMEDY;
        end(
                history ? new CompactedException(FailureText.of(cause)) : Context.failure(cause, false),
                () -> started.thenRun(() -> log.ended(cause, remedy)));
    }

    /** Waits for the start of the recipe, and closes it if that fails. The time limit applies to each advance. */
    void awaitStart(CompletionStage<Void> started, LongSupplier advance) {
        try {
            long before;
            do {
                before = advance.getAsLong();
                if (completesInTime(started.toCompletableFuture())) {
                    return;
                }
            } while (advance.getAsLong() > before);
            throw timeout();
        } catch (InterruptedException e) {
            close();
            throw Context.interrupted(e, false);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    boolean completesInTime(CompletableFuture<Void> future) throws InterruptedException {
        try {
            context.await(future, context.timeLimit().toNanos());
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    QuorateException timeout() {
        return context.timeout(false);
    }

    /** Passes events to the listener. Completes when it has returned. */
    CompletionStage<?> deliver(List<Event> events) {
        if (listener.equals(NO_LISTENER)) {
            return CompletableFuture.completedFuture(null);
        } else if (mode != Mode.WATCH && firstEvents.complete(events)) {
            return firstReturned;
        }
        return events.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(asListener(() -> call(events)), context.executor());
    }

    /** Makes the first call of a view on this thread, once the view has started. Throws if that has ended the view. */
    void callFirst() {
        if (!listener.equals(NO_LISTENER)) {
            asListener(() -> call(firstEvents.join())).run();
            firstReturned.complete(null);
        }
        if (thrown != null) {
            requireNotFailed();
        }
    }

    /** Calls a listener on the executor, after the earlier posts. An exception is only logged. */
    void post(Runnable call) {
        posts.execute(asListener(() -> {
            Exception failure = attempt(call);
            if (failure != null) {
                log.warn(GOES_ON, failure);
            }
        }));
    }

    private void call(List<Event> events) {
        List<Change> changes = events.stream()
                .map(event -> Change.of(event, mode == Mode.WATCH ? event.kv().version() == 1 : event.prevKv() == null))
                .toList();
        if (mode == Mode.WATCH) {
            callByRevision(changes);
        } else {
            callView(changes);
        }
    }

    /** The task allocates only within its guard, because a future that lacks memory cannot even fail. */
    private Runnable asListener(Runnable calls) {
        return () -> {
            caller = Thread.currentThread();
            boolean wasExempt = false;
            try {
                wasExempt = Turns.isExempt(); // this may run within another listener
                Turns.setExempt(true); // or the listener would fall behind by a whole queue of calls for each change
                calls.run();
            } catch (Throwable e) { // also a checked exception of another JVM language
                thrown = e;
                FullHeap.note(e);
                listenerEnd.run();
            } finally {
                caller = null;
                Turns.setExempt(wasExempt);
            }
        };
    }

    private void callByRevision(List<Change> changes) {
        int first = 0;
        for (int next = 1; next <= changes.size() && isListening(); next++) {
            if (next == changes.size()
                    || changes.get(next).revision() != changes.get(first).revision()) {
                listener.accept(changes.subList(first, next));
                first = next;
            }
        }
    }

    private void callView(List<Change> changes) {
        Exception failure = attempt(() -> listener.accept(changes));
        if (failure == null) {
            return;
        }
        boolean named = false;
        for (Change change : mode == Mode.VIEW ? changes : List.<Change>of()) {
            Exception again = attempt(() -> listener.accept(List.of(change)));
            if (again != null) {
                String key = WorkLog.quote(context.storedKey(change.keyBytes()).toUtf8());
                String text = GOES_ON + " for the key " + key;
                if (named) { // one stack trace is enough
                    log.warn(text + ": " + FailureText.of(again));
                } else {
                    log.warn(text, again);
                }
                named = true;
            }
        }
        if (!named) {
            log.warn(GOES_ON, failure);
        }
    }

    private @Nullable Exception attempt(Runnable call) {
        try {
            if (isListening()) {
                call.run();
            }
            return null;
        } catch (Exception e) {
            return e;
        }
    }

    /** A listener that has thrown gets no later change, also while a full heap delays the end. */
    private boolean isListening() {
        return thrown == null && !endCause.isDone();
    }

    private void endIfThrown() {
        Throwable cause = thrown;
        if (cause != null) {
            endForListener(cause);
        }
    }

    private void endForListener(Throwable cause) {
        end(cause, () -> log.warn("has ended, because its listener has thrown an exception", cause));
    }

    boolean isListenerThread() {
        return Thread.currentThread().equals(caller);
    }

    /** Throws if this has ended in another way than by a close. */
    void requireNotFailed() {
        Optional<Throwable> end = endCause.getNow(Optional.empty());
        if (end.isPresent()) {
            throw new QuorateException("the view has ended: " + FailureText.of(end.get()), end.get());
        }
    }

    private void end(@Nullable Throwable cause, Runnable report) {
        if (endCause.isDone()) {
            return;
        }
        try {
            if (endCause.complete(Optional.ofNullable(cause))) {
                report.run();
            }
        } finally {
            announcement.run();
        }
    }

    private void announceEnd() {
        if (!endCause.isDone()) {
            return;
        }
        Throwable cause = endCause.join().orElse(null);
        // A dependent stage that had to wrap the cause itself would be dropped if it lacked memory.
        Throwable failure =
                cause == null || cause instanceof CompletionException ? cause : new CompletionException(cause);
        context.executor().execute(() -> {
            try {
                context.untrack(this);
                var _ = failure == null ? announcedEnd.complete(null) : announcedEnd.completeExceptionally(failure);
            } catch (OutOfMemoryError _) {
                announcement.postpone();
            }
        });
    }

    @Override
    public CompletionStage<Void> ended() {
        return announcedEnd.minimalCompletionStage();
    }

    @Override
    public void stopUserCode() {
        close();
    }

    @Override
    public void close() {
        end(null, () -> {});
    }
}
