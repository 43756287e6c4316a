/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import java.util.List;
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

    private record Term(TaskThread task, ClaimHold hold) {}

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
        if (isClosing()) {
            return new CompletableFuture<>();
        }
        ClaimHold hold = new ClaimHold(claim, scope);
        Term next = new Term(new TaskThread("quorate-leader-" + name, loader, hold.guard(), () -> run(hold)), hold);
        Thread thread = next.task.thread;
        var _ = claim.lost().thenRun(thread::interrupt);
        scope.user = thread;
        thread.start(); // last, so that no lack of memory leaves a task that cannot be stopped
        term = next;
        return next.task.returned;
    }

    private void run(ClaimHold hold) {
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
            } else if (!TaskThread.isInterrupt(e)) {
                scope.log.warn("has ended a term, but its task has failed while it stopped", e);
            }
        } finally {
            hold.dismiss(); // for work that the task has left running
            scope.user = null;
        }
    }

    private synchronized boolean isClosing() {
        return closing || scope.context.isClosing();
    }

    /** Returns the latest term, unless its own task asks. */
    private synchronized @Nullable Term termOfOtherThread() {
        return term == null || term.task.thread.equals(Thread.currentThread()) ? null : term;
    }

    @Override
    public synchronized List<TaskThread> lastTasks() {
        closing = true;
        Term last = termOfOtherThread();
        return last == null ? List.of() : List.of(last.task);
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    /** Lets the task return while the leadership still holds, so that the next leader does not overlap with it. */
    @Override
    public void close() {
        if (!over.isDone()) {
            TaskThread.stop(lastTasks(), scope.context.scheduler(), scope.context.client().limitNanos);
            Term last = termOfOtherThread();
            if (last == null || last.task.returned.isDone()) {
                scope.closeAndWait();
            } else {
                scope.log.warn("is closed, but keeps the leadership until its task has returned");
                last.hold.dismiss(); // the task may have swallowed the interrupt
                var _ = last.task.returned.thenRun(() -> scope.close(0));
            }
        }
    }
}
