/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A candidate that runs its task on a new thread for each term. Thread-safe. */
final class Leadership implements Subscription, Tracked {
    private final ClaimScope scope;
    private final String name;
    private final LeaderTask task;
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;
    private final AtomicBoolean hasReturned = new AtomicBoolean();
    private @Nullable Term term; // guarded by this, like the next field
    private boolean closing;

    private record Term(Thread thread, CompletableFuture<Void> returned, ClaimHold hold) {}

    private Leadership(Context context, Bytes name, LeaderTask task) {
        this.name = name.toUtf8();
        this.task = task;
        scope = new ClaimScope(context, "the candidate of", name);
        ended = scope.forUser(over);
    }

    static Subscription start(Context context, Bytes name, Bytes value, LeaderTask task) {
        Leadership leadership = new Leadership(context, name, task);
        ClaimScope scope = leadership.scope;
        context.track(leadership);
        var _ = leadership.over.whenComplete((done, failure) -> context.untrack(leadership));
        scope.begin();
        scope.closeAfter(scope.claims.lead(context.services(), name, value, leadership::begin), leadership.over);
        return leadership;
    }

    private synchronized CompletionStage<Void> begin(Claim claim) {
        CompletableFuture<Void> returned = new CompletableFuture<>();
        if (isClosing()) {
            return returned;
        }
        ClaimHold hold = new ClaimHold(claim, scope);
        // This is a thread of a member or a connection, of which the task must inherit nothing.
        Thread thread = new Thread(null, () -> run(hold, returned), "quorate-leader-" + name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
        Term next = new Term(thread, returned, hold);
        var _ = claim.lost().thenRun(thread::interrupt);
        scope.user = thread;
        thread.start(); // last, so that no lack of memory leaves a task that cannot be stopped
        term = next;
        return returned;
    }

    private void run(ClaimHold hold, CompletableFuture<Void> returned) {
        try {
            if (hold.isHeld()) {
                task.run(hold);
                if (hold.isHeld() && !isClosing() && !hasReturned.getAndSet(true)) {
                    scope.log.warn("gives up the leadership and campaigns again, because its task has returned."
                            + " To stay the leader, the task must run until it is interrupted");
                }
            }
        } catch (Exception e) {
            if (hold.isHeld() && !isClosing()) {
                scope.log.warn("gives up the leadership, because its task has failed", e);
            }
        } finally {
            hold.dismiss(); // for work that the task has left running
            scope.user = null;
            returned.complete(null);
        }
    }

    private synchronized boolean isClosing() {
        return closing || scope.context.isClosed();
    }

    /** Returns the latest term, unless its own task asks. */
    private synchronized @Nullable Term termOfOtherThread() {
        return term == null || term.thread.equals(Thread.currentThread()) ? null : term;
    }

    @Override
    public void stopUserCode() {
        Term last;
        synchronized (this) {
            last = closing ? null : termOfOtherThread();
            closing = true;
        }
        if (last != null) {
            last.thread.interrupt();
        }
    }

    @Override
    public void awaitUserCode() {
        // The other half of the time is for the revocations.
        awaitTask(scope.context.closingNanosLeft() - scope.context.client().limitNanos / 2);
    }

    /** Lets the task return while the leadership still holds, so that the next leader does not overlap with it. */
    private void awaitTask(long waitNanos) {
        Term last = termOfOtherThread();
        if (last != null) {
            ClaimScope.await(last.returned, waitNanos);
        }
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        if (!over.isDone()) {
            stopUserCode();
            awaitTask(scope.context.client().limitNanos);
            Term last = termOfOtherThread();
            if (last == null || last.returned.isDone()) {
                scope.closeAndWait();
            } else {
                scope.log.warn("is closed, but keeps the leadership until its task has returned");
                last.hold.dismiss(); // the task may have swallowed the interrupt
                var _ = last.returned.thenRun(() -> scope.close(0));
            }
        }
    }
}
