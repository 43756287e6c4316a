/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Storage engine on a bbolt file.
 *
 * <p>{@link #write} only adds a batch to the pending changes in memory, where reads find it. A commit takes all pending
 * changes and applies them to the tree in the file, while further batches are added to a new set. A crash therefore
 * leaves a prefix of the batches.
 *
 * <p>Readers take the published {@link View} and pin its version, so that its pages are not overwritten. They wait for
 * no lock.
 *
 * <p>A file above 16 MiB is checked in the background after it is opened. Until the check finishes, writes block once
 * the write buffer is full, and the size in use equals the file's size. If the check finds corruption, the next write
 * fails, which ends the member.
 *
 * <p>Lock order: the lock of {@link Defragmentation}, {@code committing}, {@code writing}.
 */
final class BboltEngine implements StorageEngine {
    static final String FILE = "db";

    private static final int CACHED_ONE_IN = 8; // of the calls of readAhead

    private final Disk disk;
    private final Path file;
    private final BboltSettings settings;
    private final boolean readOnly;
    private final List<Bytes> names;
    private final Object committing = new Object();
    private final Object writing = new Object();
    private final List<Store> replaced = new ArrayList<>(); // guarded by committing; closed when they have no reader
    private final Random admission = new Random(0);
    private final Committer committer;
    private final CommitPhases phases; // guarded by committing
    private final Defragmentation defragmentation;
    private Store store; // guarded by committing
    private @Nullable ChangedKeys changed; // guarded by committing; not null while the store is copied
    private volatile View view; // replaced under writing
    private volatile Bytes stamp; // replaced under writing
    private volatile long durableMark;
    private volatile @Nullable Throwable failure;
    private volatile boolean closed;

    private BboltEngine(
            Disk disk, Path file, Store store, BboltSettings settings, CommitPhases phases, boolean readOnly) {
        this.readOnly = readOnly;
        this.disk = disk;
        this.file = file;
        this.store = store;
        this.settings = settings;
        this.phases = phases;
        this.names = store.names();
        Version version = store.current();
        this.view = new View(version, null, new PendingChanges(names.size()), 0, version.mark());
        this.stamp = store.stamp();
        this.durableMark = version.mark();
        this.committer = new Committer(this, settings.commits());
        this.defragmentation = new Defragmentation(this, disk, file);
    }

    /**
     * Opens the store in a directory, or creates it. The pages of a large file are still being checked when this method
     * returns: reads and writes proceed, and the first commit waits.
     *
     * @param phases measures the commits; used by this engine only
     * @throws StorageException if it is in use, cannot be read, or is damaged. It is not changed
     */
    static BboltEngine open(
            Disk disk, Path directory, List<Bucket> buckets, BboltSettings settings, CommitPhases phases) {
        Path file = directory.resolve(FILE);
        List<Bytes> names = names(buckets);
        if (!disk.exists(file)) {
            Defragmentation.create(disk, file, names);
        }
        Store store = Store.open(disk, file, names, settings.cacheBytes(), false);
        try {
            BboltEngine engine = new BboltEngine(disk, file, store, settings, phases, false);
            engine.defragmentation.deleteLeftCopy();
            engine.committer.start();
            return engine;
        } catch (RuntimeException | Error e) {
            store.close(); // a restart needs its lock
            throw e;
        }
    }

    /**
     * Opens an existing store for reading only.
     *
     * @throws StorageException if it does not exist, is in use by a writer, cannot be read, or is damaged
     */
    static BboltEngine openReadOnly(Disk disk, Path directory, List<Bucket> buckets, BboltSettings settings) {
        Path file = directory.resolve(FILE);
        if (!disk.exists(file)) {
            throw new StorageException("cannot open the store " + file + ": it does not exist", null);
        }
        Store store = Store.open(disk, file, names(buckets), settings.cacheBytes(), true);
        return new BboltEngine(disk, file, store, settings, CommitPhases.unmeasured(), true);
    }

    private static List<Bytes> names(List<Bucket> buckets) {
        Bytes[] names =
                new Bytes[buckets.stream().mapToInt(Bucket::number).max().orElse(-1) + 1];
        Arrays.fill(names, Bytes.EMPTY);
        buckets.forEach(bucket -> names[bucket.number()] = Bytes.utf8(bucket.name()));
        return List.of(names);
    }

    // --- Writes

    @Override
    public void write(WriteBatch batch, long mark) {
        checkWritable();
        PendingChanges pending;
        synchronized (writing) {
            check();
            View before = view;
            if (mark < before.mark()) {
                throw new IllegalArgumentException("mark " + mark + " follows " + before.mark());
            }
            batch.forEach(new Check());
            pending = before.pending();
            try {
                pending.add(batch, before.batch() + 1);
                view = new View(before.version(), before.committing(), pending, before.batch() + 1, mark);
            } catch (RuntimeException | Error e) { // a commit would store rows of the batch without its mark
                failure = e;
                throw e;
            }
        }
        committer.wrote(pending.changes());
        if (pending.bytes() > settings.pendingBytesMax()) {
            flush();
        }
    }

    /** The next commit stores the stamp. */
    @Override
    public void writeStamp(Bytes nextStamp) {
        checkWritable();
        synchronized (writing) {
            check();
            stamp = nextStamp;
        }
    }

    @Override
    public Bytes stamp() {
        return stamp;
    }

    /** Refuses batches with unknown buckets before anything is changed. */
    private final class Check implements WriteBatch.Visitor {
        @Override
        public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
            checkBucket(bucket);
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
            checkBucket(bucket);
        }
    }

    void checkBucket(Bucket bucket) {
        if (bucket.number() >= names.size() || names.get(bucket.number()).isEmpty()) {
            throw new IllegalArgumentException("bucket " + bucket.name() + " was not named when the store was opened");
        }
    }

    private void check() {
        checkOpen();
        Throwable before = failure;
        if (before != null) {
            throw new StorageException("an earlier write to the store " + file + " has failed", before);
        }
    }

    private void checkWritable() {
        if (readOnly) {
            throw new IllegalStateException("the store " + file + " is open for reading only");
        }
    }

    void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
    }

    // --- Commits

    boolean hasPendingChanges() {
        View now = view;
        return !now.pending().isEmpty() || now.mark() > durableMark;
    }

    @Override
    public void flush() {
        synchronized (committing) {
            boolean interrupted = false;
            while (changed != null && changed.bytes() > settings.changedKeysBytesMax()) {
                try {
                    committing.wait(); // for the defragmentation to catch up
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            commit();
        }
    }

    /**
     * Commits all pending changes. The caller holds {@code committing}. Any error ends the engine, because the next
     * commit would store a later mark without the changes that this one has taken.
     */
    private void commit() {
        check();
        try {
            commitPending();
        } catch (RuntimeException | Error e) {
            failure = failure == null ? e : failure; // without a call, for which the stack may have no room
            throw e;
        }
    }

    /** Called when the committer has ended by an error. The next write reports it. */
    void commitsEnded(Error cause) {
        failure = failure == null ? cause : failure;
    }

    private void commitPending() {
        store.awaitFreePages();
        View taken;
        synchronized (writing) {
            check();
            taken = view;
            if (taken.pending().isEmpty() && taken.mark() == durableMark && stamp.equals(store.stamp())) {
                return;
            }
            store.setStamp(stamp);
            view = new View(
                    taken.version(), taken.pending(), new PendingChanges(names.size()), taken.batch(), taken.mark());
        }
        PendingChanges changes = taken.pending();
        publish(commit(taken.version(), changes, taken.mark()));
        durableMark = taken.mark();
        if (changed != null) {
            changed.add(names, changes);
        }
        closeReplaced(false);
    }

    private Version commit(Version base, PendingChanges changes, long mark) {
        Map<Bytes, Rows> rows = new HashMap<>();
        for (int bucket = 0; bucket < names.size(); bucket++) {
            boolean missing = !names.get(bucket).isEmpty() && base.root(bucket) == null;
            if (missing || !changes.isEmpty(bucket)) {
                rows.put(names.get(bucket), changes.all(bucket));
            }
        }
        return store.commit(rows, mark, true, phases);
    }

    /** Replaces the committed version and the changes that it contains. */
    private void publish(Version next) {
        synchronized (writing) {
            View now = view;
            view = new View(next, null, now.pending(), now.batch(), now.mark());
        }
    }

    private void closeReplaced(boolean all) {
        replaced.removeIf(old -> {
            boolean unused = all || !old.isInUse();
            if (unused) {
                old.close();
            }
            return unused;
        });
    }

    // --- Defragmentation

    /** A committed version that is being copied. The caller unpins it. */
    Version startCopy() {
        synchronized (committing) {
            commit();
            changed = new ChangedKeys();
            committing.notifyAll();
            return pinned();
        }
    }

    /**
     * Returns the keys that changed since the last pinned version, and pins the current version. If there are at most
     * {@code keysMax}, replaces the store instead and returns null.
     *
     * @param keysMax number of keys that can be copied while commits wait
     */
    @Nullable
    Catchup catchUp(Store target, Path copy, int keysMax) {
        synchronized (committing) {
            commit();
            ChangedKeys keys = changed;
            if (keys == null) {
                throw new IllegalStateException("no copy was started");
            }
            if (keys.count() > keysMax) {
                changed = new ChangedKeys();
                committing.notifyAll();
                return new Catchup(pinned(), keys);
            }
            target.setStamp(store.stamp());
            Version last = target.commit(keys.rowsOf(store.current()), durableMark, false);
            try {
                disk.replace(copy, file);
                replaced.add(store);
                target.renamed(file);
                store = target;
                publish(last);
                endCopy();
                closeReplaced(false);
            } catch (RuntimeException | Error e) { // later commits could go to the old file
                failure = e;
                throw e;
            } catch (IOException e) {
                StorageException failed = new StorageException("cannot replace the store " + file, e);
                failure = failed; // unknown outcome: a restart may find the old or the new file
                throw failed;
            }
            return null;
        }
    }

    /**
     * Changes that a copy lacks.
     *
     * @param version the version that contains them, pinned
     * @param keys keys of the changed rows
     */
    record Catchup(Version version, ChangedKeys keys) {}

    private Version pinned() {
        Version version = store.current();
        version.pins().add(0);
        return version;
    }

    void endCopy() {
        synchronized (committing) {
            changed = null;
            committing.notifyAll();
        }
    }

    /** Creates an empty store with the buckets and limits of this one. */
    Store createStore(Path path) {
        return Store.create(disk, path, names, settings.cacheBytes());
    }

    @Override
    public void compact() {
        checkOpen();
        checkWritable();
        defragmentation.run();
    }

    @Override
    public void checkpoint(Path target) {
        Version version;
        synchronized (committing) {
            commit();
            version = pinned();
        }
        try {
            DurableFiles.createPrivateDirectories(target);
            try (Store copy = Store.create(disk, target.resolve(FILE), names, 0)) {
                copy.commit(Defragmentation.allRows(version), version.mark(), false);
                copy.trim();
            }
            DurableFiles.syncDirectory(target);
        } catch (IOException e) {
            throw new StorageException("cannot copy the store to " + target, e);
        } finally {
            version.pins().remove(0);
        }
    }

    // --- Reads

    /** Pins the version of the current view. The caller must unpin it with the same counter. */
    private View pin(int counter) {
        while (true) {
            View pinned = view;
            Version version = pinned.version();
            version.pins().add(counter);
            if (view.version() == version) {
                if (closed) {
                    version.pins().remove(counter);
                    throw new IllegalStateException("the store is closed");
                }
                return pinned;
            }
            version.pins().remove(counter); // it was replaced in between, and its pages may be overwritten
        }
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        checkBucket(bucket);
        int counter = Pins.counter();
        View pinned = pin(counter);
        try {
            return pinned.get(bucket, key);
        } finally {
            pinned.version().pins().remove(counter);
        }
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        checkBucket(bucket);
        int counter = Pins.counter();
        View pinned = pin(counter);
        try {
            return pinned.read(bucket, key, keyOffset, keyLength, into, intoOffset);
        } finally {
            pinned.version().pins().remove(counter);
        }
    }

    @Override
    public List<Bytes> readAhead(Bucket bucket, List<Bytes> keys) {
        checkBucket(bucket);
        int counter = Pins.counter();
        View pinned = pin(counter);
        try {
            // A cached leaf evicts another, and the collector has to copy it. Ranges that are repeated still get
            // cached.
            return pinned.readAhead(bucket, keys, admission.nextInt(CACHED_ONE_IN) == 0);
        } finally {
            pinned.version().pins().remove(counter);
        }
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        BboltSnapshot snapshot = snapshot();
        try {
            return snapshot.scanAndClose(bucket, from, to, reverse);
        } catch (RuntimeException e) {
            snapshot.close();
            throw e;
        }
    }

    @Override
    public BboltSnapshot snapshot() {
        int counter = Pins.counter();
        return new BboltSnapshot(this, pin(counter), counter);
    }

    @Override
    public long durableMark() {
        return durableMark;
    }

    @Override
    public long sizeInUse() {
        return Math.max(0, sizeOnDisk() - view.version().store().freeBytes());
    }

    @Override
    public long sizeOnDisk() {
        checkOpen();
        View now = view;
        Meta meta = now.version().meta();
        return meta.pages() * meta.pageBytes() + uncommittedBytes(now);
    }

    /** Counts the leaves as {@link TreeWriter} fills them. Branches add about a hundredth. */
    @Override
    public long pageBytes(Cursor rows) {
        long page = view.version().meta().pageBytes();
        long pages = 0;
        long free = 0;
        while (rows.next()) {
            long row = (long) Layout.ELEMENT_BYTES
                    + rows.key().length()
                    + rows.value().length();
            if (row > free) {
                pages += (Layout.PAGE_HEADER_BYTES + row + page - 1) / page;
                free = page - Layout.PAGE_HEADER_BYTES;
            }
            free -= row;
        }
        return pages * page;
    }

    @Override
    public long diskBytesNeeded() {
        return uncommittedBytes(view);
    }

    private static long uncommittedBytes(View view) {
        PendingChanges earlier = view.committing();
        return view.pending().bytes() + (earlier == null ? 0 : earlier.bytes());
    }

    @Override
    public void close() {
        defragmentation.cancel();
        committer.end();
        synchronized (committing) {
            if (closed) {
                return;
            }
            try {
                if (failure == null && !readOnly) {
                    commit();
                    store.trim();
                }
            } finally {
                synchronized (writing) {
                    closed = true;
                }
                closeReplaced(true);
                store.close();
            }
        }
    }
}
