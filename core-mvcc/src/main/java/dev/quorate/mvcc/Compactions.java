/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queue of scheduled compactions that still have records to remove. Confined to the apply thread.
 *
 * <p>Each compaction removes the records that its {@link CompactionScan} finds, in bounded steps, and then compacts the
 * index.
 */
final class Compactions {
    private final StorageEngine engine;
    private final VersionIndex index;
    private final Supplier<PublishedView> published;
    private final CompactionHashes hashes;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private long finishedRevision;
    private long scheduledRevision;
    private @Nullable CompactionScan scan;

    /** Whether a compaction has read all records. Before that, an earlier program may have left dead ones anywhere. */
    private boolean swept;

    /**
     * One compaction.
     *
     * @param revision the compact revision
     * @param previousRevision the previous compact revision
     * @param hashed whether to keep the hash; not after a restart, which may have left a part of the deletions done
     */
    private record Task(long revision, long previousRevision, boolean hashed) {}

    Compactions(StorageEngine engine, VersionIndex index, Supplier<PublishedView> published, CompactionHashes hashes) {
        this.engine = engine;
        this.index = index;
        this.published = published;
        this.hashes = hashes;
        finishedRevision = readRevision(engine, Buckets.FINISHED_COMPACT_REVISION);
        scheduledRevision = readRevision(engine, Buckets.SCHEDULED_COMPACT_REVISION);
        if (scheduledRevision > finishedRevision) {
            tasks.add(new Task(scheduledRevision, finishedRevision, false));
        }
    }

    private static long readRevision(StorageReader storage, Bytes key) {
        Bytes value = storage.get(Buckets.META, key);
        return value == null ? -1 : RevisionKeys.main(value);
    }

    long finishedRevision() {
        return finishedRevision;
    }

    long scheduledRevision() {
        return scheduledRevision;
    }

    void schedule(long revision, long previousRevision, WriteBatch batch) {
        tasks.add(new Task(revision, previousRevision, true));
        scheduledRevision = revision;
        batch.put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, RevisionKeys.of(revision, 0));
    }

    boolean pending() {
        Task task = tasks.peek();
        return task != null && task.revision() <= published.get().compactRevision();
    }

    boolean compactsIndex() {
        return scan != null && scan.isDone();
    }

    Runnable scan(int limit, long deferredBytesMax) {
        if (!pending()) {
            return () -> {};
        }
        if (scan == null) {
            Task task = tasks.element();
            boolean partial = swept && deferredBytesMax > 0;
            scan = new CompactionScan(engine, hashes, task.previousRevision(), task.revision(), partial);
        }
        CompactionScan current = scan;
        Supplier<PublishedView> views = published; // the task must not keep an index that a snapshot replaces
        int generation = views.get().generation();
        return () -> {
            PublishedView view = views.get();
            if (view.readable() && view.generation() == generation) {
                current.step(view.index(), limit, deferredBytesMax);
            }
        };
    }

    boolean step(WriteBatch batch, int limit) {
        if (scan == null) {
            return pending();
        }
        Task task = tasks.element();
        // Compacts the records before the index: the scan looks up in the index which records are still needed.
        if (scan.drain(batch) || index.compact(task.revision(), limit)) {
            return true;
        }
        if (task.hashed()) {
            scan.storeHash();
        }
        batch.put(Buckets.META, Buckets.FINISHED_COMPACT_REVISION, RevisionKeys.of(task.revision(), 0));
        finishedRevision = task.revision();
        swept = true;
        scan = null;
        tasks.remove();
        return pending();
    }
}
