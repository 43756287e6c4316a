/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.mvcc.index.VersionIndex.Version;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Queue of scheduled compactions that still have records to remove. Confined to the apply thread.
 *
 * <p>A compaction scans all records up to its revision once, in bounded steps. It removes the records that no read
 * needs any more. It also hashes the records as they were before the compaction, because members compare this hash.
 */
final class Compactions {
    private final StorageEngine engine;
    private final VersionIndex index;
    private final Supplier<PublishedView> published;
    private final HashCache hashes;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private long finishedRevision;
    private long scheduledRevision;
    private @Nullable Run run;

    /**
     * One compaction.
     *
     * @param revision the compact revision
     * @param previousRevision the previous compact revision
     * @param hashed whether to keep the hash; only if the previous compaction was finished when this one was scheduled
     */
    private record Task(long revision, long previousRevision, boolean hashed) {}

    Compactions(StorageEngine engine, VersionIndex index, Supplier<PublishedView> published, HashCache hashes) {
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
        tasks.add(new Task(revision, previousRevision, scheduledRevision == finishedRevision));
        scheduledRevision = revision;
        batch.put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, RevisionKeys.of(revision, 0));
    }

    boolean pending() {
        Task task = tasks.peek();
        return task != null && task.revision() <= published.get().compactRevision();
    }

    boolean compactsIndex() {
        return run != null && run.done;
    }

    boolean step(WriteBatch batch, int limit) {
        Task task = tasks.peek();
        PublishedView state = published.get();
        if (task == null || task.revision() > state.compactRevision()) {
            return false;
        }
        if (run == null) {
            run = new Run(task, state.index(), engine);
        }
        // Compacts the records before the index: the scan looks up in the index which records are still needed.
        if (run.step(engine, batch, limit) || index.compact(task.revision(), limit)) {
            return true;
        }
        if (task.hashed()) {
            hashes.store(new HashCache.Hash(run.hasher.hash(), task.previousRevision(), task.revision()));
        }
        batch.put(Buckets.META, Buckets.FINISHED_COMPACT_REVISION, RevisionKeys.of(task.revision(), 0));
        finishedRevision = task.revision();
        run = null;
        tasks.remove();
        return pending();
    }

    /** The compaction in progress. */
    private static final class Run {
        private final Task task;
        private final VersionIndex.View index;
        private final KvHasher hasher;
        private final Version version = new Version();
        private Bytes from = RevisionKeys.of(0, 0);
        private boolean done;

        Run(Task task, VersionIndex.View index, StorageReader storage) {
            this.task = task;
            this.index = index;
            boolean skipsUnneeded = KvHasher.anyKey(index, task.revision()) || hasTombstone(storage, task.revision());
            this.hasher = new KvHasher(task.previousRevision(), task.revision(), index, skipsUnneeded);
        }

        private static boolean hasTombstone(StorageReader storage, long main) {
            Bytes from = RevisionKeys.of(main, 0);
            try (StorageReader.Cursor cursor = storage.scan(Buckets.KEY, from, RevisionKeys.of(main + 1, 0), false)) {
                while (cursor.next()) {
                    if (RevisionKeys.isTombstone(cursor.key())) {
                        return true;
                    }
                }
            }
            return false;
        }

        /** Processes some records; returns false after the last one. */
        boolean step(StorageReader storage, WriteBatch batch, int limit) {
            if (done) {
                return false;
            }
            try (StorageReader.Cursor cursor =
                    storage.scan(Buckets.KEY, from, RevisionKeys.of(task.revision() + 1, 0), false)) {
                for (int i = 0; i < limit; i++) {
                    if (!cursor.next()) {
                        done = true;
                        return false;
                    }
                    Bytes key = cursor.key();
                    Bytes value = cursor.value();
                    boolean kept = keeps(key, value);
                    hasher.add(key, value);
                    if (!kept) {
                        batch.delete(Buckets.KEY, key);
                    }
                    from = RevisionKeys.of(RevisionKeys.main(key), RevisionKeys.sub(key) + 1);
                }
            }
            return true;
        }

        private boolean keeps(Bytes key, Bytes record) {
            if (RevisionKeys.isTombstone(key)) {
                // A tombstone at the compact revision stays, because a watcher may start at that revision. Hashes skip
                // it, so members may differ in it.
                return RevisionKeys.main(key) == task.revision();
            }
            return index.find(RecordCodec.key(record), task.revision(), version)
                    && version.main() == RevisionKeys.main(key)
                    && version.sub() == RevisionKeys.sub(key);
        }
    }
}
