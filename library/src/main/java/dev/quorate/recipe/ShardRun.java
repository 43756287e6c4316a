/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The ownership of a shard, for one run of its task. The key has the lease of its instance. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ShardRun implements HeldKey {
    static final String DELETED = "its key was deleted or overwritten";

    public final int shard;
    private final KeyValue key;
    private final Claim instance;
    private final Shards owner;
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final CompletableFuture<Void> revoked = new CompletableFuture<>();
    private volatile boolean released;
    private volatile @Nullable Long deadlineNanos;
    private volatile Future<?> timer = CompletableFuture.completedFuture(null);

    ShardRun(int shard, KeyValue key, Claim instance, Shards owner) {
        this.shard = shard;
        this.key = key;
        this.instance = instance;
        this.owner = owner;
    }

    /** Completes when the task must stop, for a hand-over or after a loss. */
    public CompletableFuture<Void> stopping() {
        return stopping.copy();
    }

    public boolean isStopping() {
        return stopping.isDone() || lost.isDone(); // a loss interrupts the task before the stop is announced
    }

    void stop() {
        stopping.complete(null);
    }

    /** Returns whether the key may be deleted although the task still runs. */
    boolean isSurrendered() {
        return released || lost.isDone();
    }

    /** Called when the key is gone, or another run has it. A reason is logged. */
    void end(@Nullable String reason) {
        lose(reason);
        timer.cancel(false);
        revoked.complete(null);
    }

    private void lose(@Nullable String reason) {
        if (!released && lost.complete(null) && reason != null && instance.isHeld()) { // an instance logs its own loss
            owner.log.warn("has lost shard " + shard + ": " + reason);
        }
        stop();
        owner.wake();
    }

    @Override
    public KeyValue key() {
        return key;
    }

    /** Compares the token, because the lease stays the same when the shard returns to an instance. */
    @Override
    public Compare guard() {
        return Claim.exists(key);
    }

    @Override
    public PutRequest put(Bytes value) {
        return PutRequest.of(key.key(), value).withLease(key.lease());
    }

    @Override
    public boolean isHeld() {
        Long deadline = deadlineNanos;
        return !isSurrendered() && instance.isHeld() && (deadline == null || owner.scheduler.nanos() - deadline < 0);
    }

    @Override
    public boolean wasLost() {
        return lost.isDone();
    }

    @Override
    public CompletableFuture<Void> lost() {
        return lost.copy();
    }

    @Override
    public CompletableFuture<Void> revoked() {
        return revoked.copy();
    }

    @Override
    public void deleted() {
        lose(DELETED);
    }

    @Override
    public synchronized void expireAfter(long nanos) {
        if (isHeld()) {
            long bounded = Math.min(nanos, Long.MAX_VALUE / 4);
            deadlineNanos = owner.scheduler.nanos() + bounded;
            timer.cancel(false);
            timer = owner.scheduler.schedule(this::loseIfLapsed, bounded);
        }
    }

    private void loseIfLapsed() {
        if (!isHeld() && !released) {
            lose("its maximum hold time has passed");
        }
    }

    @Override
    public boolean release() {
        loseIfLapsed();
        released = true;
        owner.wake();
        return !wasLost();
    }
}
