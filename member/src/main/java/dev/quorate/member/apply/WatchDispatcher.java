/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.memory.MemoryShare;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.watch.WatchHistory;
import dev.quorate.watch.WatchHub;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Passes committed changes from the apply thread to the watch hub.
 *
 * <p>{@link #offer} never blocks. When the queue is full, further changes are dropped and the hub reads them from
 * storage, so a slow dispatcher uses bounded memory. {@link #run} is the body of the dispatcher thread. It fails if the
 * hub or storage fails; exceptions from the callbacks of watch streams do not reach it.
 */
@API(status = API.Status.INTERNAL)
public final class WatchDispatcher implements Runnable, Executor {
    /** Upper limit of {@link #bytesMax}. */
    private static final long BYTES_MAX = 16 << 20;

    /** Estimated size of a change without its record. */
    private static final int CHANGE_BYTES = 160;

    private final WatchHub hub;
    private final WatchHistory history;
    private final MemoryShare share;

    /** The queue is full beyond this size. It exceeds it by at most one revision. */
    private final long bytesMax;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private List<RevisionChanges> queue = new ArrayList<>();
    private long queuedBytes;
    private boolean gap;
    private volatile Consumer<List<RevisionChanges>> onOffer = changes -> {};
    private volatile boolean woken;
    private volatile boolean stopped;
    private volatile @Nullable Thread dispatcher;

    public WatchDispatcher(Function<Runnable, WatchHub> hub, WatchHistory history, MemoryShare share) {
        this.share = share;
        this.bytesMax = Math.min(BYTES_MAX, share.limitBytes() / 8);
        this.history = history;
        this.hub = hub.apply(this::wake);
    }

    public WatchHub hub() {
        return hub;
    }

    /** Also passes all changes to this receiver, on the apply thread. */
    public void observe(Consumer<List<RevisionChanges>> receiver) {
        onOffer = receiver;
    }

    /** Queues the changes of one revision or more. Does not wake the dispatcher while no stream is open. */
    public void offer(List<RevisionChanges> changes) {
        onOffer.accept(changes);
        if (hub.skipIfUnwatched(changes.getLast().revision())) {
            return;
        }
        boolean first;
        synchronized (this) {
            first = queue.isEmpty();
            long before = queuedBytes;
            for (RevisionChanges change : changes) {
                if (queuedBytes > bytesMax) {
                    gap = true;
                    break;
                }
                queue.add(change);
                queuedBytes += sizeOf(change);
            }
            share.take(queuedBytes - before);
        }
        if (first) {
            wake();
        }
    }

    private static long sizeOf(RevisionChanges revision) {
        long bytes = 0;
        for (Change change : revision.changes()) {
            bytes += CHANGE_BYTES + change.record().length();
        }
        return bytes;
    }

    /** Called when a snapshot was installed. The store has then advanced by revisions that were not offered. */
    public void restored() {
        synchronized (this) {
            gap = true;
        }
        wake();
    }

    /** Runs a task on the dispatcher thread, between two batches of changes. */
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        wake();
    }

    private void wake() {
        woken = true;
        LockSupport.unpark(dispatcher);
    }

    public void stop() {
        stopped = true;
        wake();
    }

    @Override
    public void run() {
        dispatcher = Thread.currentThread();
        while (!stopped) {
            if (!dispatch()) {
                LockSupport.park(this);
            }
        }
    }

    /** Processes pending changes and tasks. Returns false if none were pending. */
    public boolean dispatch() {
        if (!woken || stopped) {
            return false;
        }
        woken = false;
        feedHub();
        while (hub.catchUp() && !stopped) {
            feedHub();
        }
        return true;
    }

    private void feedHub() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
        List<RevisionChanges> taken;
        long takenBytes;
        boolean missed;
        synchronized (this) {
            taken = queue;
            missed = gap;
            if (taken.isEmpty() && !missed) {
                return;
            }
            queue = new ArrayList<>();
            takenBytes = queuedBytes;
            queuedBytes = 0;
            gap = false;
        }
        if (!taken.isEmpty()) {
            hub.onCommitted(taken);
            share.release(takenBytes);
        }
        if (missed) {
            hub.onRestored(history);
        }
    }
}
