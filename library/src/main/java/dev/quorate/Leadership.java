/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A candidate that runs its task on a new thread for each term. Thread-safe. */
final class Leadership implements Subscription {
    private final Tenure tenure;
    private final String name;
    private final LeaderTask task;
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletionStage<Void> ended;
    private @Nullable Term term; // guarded by this, like the next field
    private boolean closing;

    private record Term(Thread thread, CompletableFuture<Void> returned) {}

    private Leadership(Context context, String name, LeaderTask task) {
        this.name = name;
        this.task = task;
        // The other half of the time is for the revocations.
        tenure = new Tenure(context, () -> stopTask(context.closingNanosLeft() - context.client().limitNanos / 2));
        ended = tenure.forUser(over);
    }

    static Subscription start(Context context, Bytes name, Bytes value, LeaderTask task) {
        Leadership leadership = new Leadership(context, name.toUtf8(), task);
        Tenure tenure = leadership.tenure;
        tenure.begin();
        tenure.endWith(tenure.claims.lead(context.services(), name, value, leadership::begin), leadership.over);
        return leadership;
    }

    private synchronized CompletionStage<Void> begin(Claim claim) {
        CompletableFuture<Void> returned = new CompletableFuture<>();
        if (isClosing()) {
            return returned;
        }
        // This is a thread of a member or a connection, of which the task must inherit nothing.
        Thread thread = new Thread(null, () -> run(claim, returned), "quorate-leader-" + name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
        thread.start();
        term = new Term(thread, returned);
        var unused = claim.lost().thenRun(thread::interrupt);
        return returned;
    }

    private void run(Claim claim, CompletableFuture<Void> returned) {
        try {
            if (claim.isHeld()) {
                task.run(new ClaimHold(claim, tenure));
            }
        } catch (Exception e) {
            if (claim.isHeld() && !isClosing()) {
                System.getLogger(Quorate.class.getName())
                        .log(System.Logger.Level.WARNING, "the task of the leader of " + name + " has failed", e);
            }
        } finally {
            returned.complete(null);
        }
    }

    private synchronized boolean isClosing() {
        return closing || tenure.context.isClosed();
    }

    /** Lets the task return while the leadership still holds, so that the next leader does not overlap with it. */
    private void stopTask(long waitNanos) {
        Term last;
        boolean first;
        synchronized (this) {
            first = !closing;
            closing = true;
            last = term;
        }
        if (last != null && !last.thread.equals(Thread.currentThread())) {
            if (first) {
                last.thread.interrupt();
            }
            Tenure.await(last.returned, waitNanos);
        }
    }

    @Override
    public CompletionStage<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        if (!over.isDone()) {
            stopTask(tenure.context.client().limitNanos);
            tenure.end();
        }
    }
}
