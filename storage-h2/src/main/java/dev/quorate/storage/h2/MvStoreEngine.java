/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.RandomAccessStore;
import org.h2.mvstore.RootReference;
import org.jspecify.annotations.Nullable;

/**
 * A storage engine on H2's MVStore, with one map per bucket and one row for the mark.
 *
 * <p>All commits are made by this class. Option {@code autoCommitDisabled} is not sufficient, because MVStore also
 * commits when its buffer is full; the buffer size is therefore 0. Commits happen between batches, under the lock that
 * is held while a batch is applied, so a crash leaves a prefix of the batches. A commit writes to an
 * {@link AtomicFile}, which has the content of its last sync after a crash. {@link #flush} syncs it.
 *
 * <p>Reads use the immutable root of a map, without locks. They register as users of its version, so that MVStore does
 * not reuse the space of its pages.
 *
 * <p>The row of the mark also contains the total size of all keys and values, and the stamp. Lock order: commits and
 * syncs hold the monitor of this engine, and take {@code writing} inside it.
 */
final class MvStoreEngine implements StorageEngine {
    private static final byte[] MARK_KEY = {'m'};
    private static final int COMPACT_MILLIS = 50;
    private static final long PAUSE_NANOS = 20_000_000;
    private static final int ROUNDS_MIN = 3;
    private static final int FILL_PERCENT = 95;
    private static final int MOVED_BYTES_MIN = 16 << 20;
    private static final int MOVED_BYTES_MAX = 64 << 20;
    private static final int FREE_BYTES_MIN = 256 << 10;
    private static final int ROUNDS_MAX = 1000;
    private static final int COPY_BYTES = 1 << 20;
    private static final String MARK_MAP = "quorate.mark";

    /** Heap that a row takes beside its key and value: two array headers, and its place in a page. */
    private static final int ROW_BYTES = 56;

    final MVStore store;
    private final long unsavedBytesMax;
    private final @Nullable Path file;
    private final MVMap<byte[], byte[]>[] maps;
    private final MVMap<byte[], byte[]> marks;
    private final Object writing = new Object();
    private final AtomicLong liveBytes = new AtomicLong();
    private final @Nullable Committer committer;
    private long mark; // guarded by writing
    private volatile Bytes stamp = Bytes.EMPTY; // replaced under writing
    private volatile long durableMark;
    private volatile long commitBytesMax; // unsaved bytes at which a write waits for a commit
    private volatile long unsyncedBytes; // of the commit in progress
    private volatile int valueBytesMax; // since the store was opened; changed under writing
    private volatile boolean dense;
    private volatile @Nullable Throwable failure;
    private volatile boolean closed;

    @SuppressWarnings("unchecked") // creates an array of maps
    MvStoreEngine(MVStore store, @Nullable Path file, List<Bucket> buckets, long unsavedBytesMax) {
        this.store = store;
        this.unsavedBytesMax = unsavedBytesMax;
        this.file = file;
        int last = buckets.stream().mapToInt(Bucket::number).max().orElse(0);
        maps = (MVMap<byte[], byte[]>[]) new MVMap<?, ?>[last + 1];
        for (Bucket bucket : buckets) {
            maps[bucket.number()] = open("bucket." + bucket.name());
        }
        marks = open(MARK_MAP);
        byte[] stored = marks.get(MARK_KEY);
        mark = stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
        liveBytes.set(stored == null ? 0 : ByteBuffer.wrap(stored).getLong(Long.BYTES));
        if (stored != null) {
            stamp = Bytes.wrap(stored).slice(2 * Long.BYTES, stored.length);
        }
        durableMark = mark;
        if (file != null) {
            store.sync(); // fails if MVStore skipped damaged chunks while it searched for the newest version
        }
        limitCommits();
        committer = file == null || store.isReadOnly() ? null : new Committer(this, unsavedBytesMax / 4);
        if (committer != null) {
            committer.start();
        }
    }

    private void limitCommits() {
        ChunkFile chunks = store.getFileStore() instanceof ChunkFile own ? own : null;
        commitBytesMax = Math.min(unsavedBytesMax, chunks == null ? Long.MAX_VALUE : chunks.commitBytesMax());
        dense = chunks != null && chunks.isDense();
    }

    private MVMap<byte[], byte[]> open(String name) {
        return store.openMap(
                name,
                new MVMap.Builder<byte[], byte[]>()
                        .keyType(ByteArrayType.INSTANCE)
                        .valueType(ByteArrayType.INSTANCE));
    }

    MVMap<byte[], byte[]> map(Bucket bucket) {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
        MVMap<byte[], byte[]> map = bucket.number() < maps.length ? maps[bucket.number()] : null;
        if (map == null) {
            throw new IllegalArgumentException("bucket " + bucket.name() + " was not named when the store was opened");
        }
        return map;
    }

    @Override
    public void write(WriteBatch batch, long nextMark) {
        checkWritable();
        synchronized (writing) {
            check();
            if (nextMark < mark) {
                throw new IllegalArgumentException("mark " + nextMark + " follows " + mark);
            }
            batch.forEach(new Check());
            try {
                batch.forEach(new Changes());
                mark = nextMark;
                if (file == null) {
                    durableMark = nextMark;
                } else {
                    marks.put(MARK_KEY, markRow());
                }
            } catch (MVStoreException e) {
                throw failed("cannot write to", e);
            } catch (RuntimeException | Error e) { // the batch is written only partially
                failure = e;
                throw e;
            }
        }
        Committer background = committer;
        if (background != null) {
            background.wrote(batch.sizeBytes());
            if (store.getUnsavedMemory() > commitBytesMax) {
                flush(); // the disk is slower than the writer, or nearly full
            }
        }
    }

    @Override
    public void writeStamp(Bytes nextStamp) {
        long last;
        synchronized (writing) {
            stamp = nextStamp;
            last = mark;
        }
        write(new WriteBatch(), last);
    }

    @Override
    public Bytes stamp() {
        return stamp;
    }

    private byte[] markRow() {
        return ByteBuffer.allocate(2 * Long.BYTES + stamp.length())
                .putLong(mark)
                .putLong(liveBytes.get())
                .put(stamp.toArray())
                .array();
    }

    /** Refuses batches with unknown buckets before anything is changed. */
    private final class Check implements WriteBatch.Visitor {
        @Override
        public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
            map(bucket);
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
            map(bucket);
        }
    }

    private final class Changes implements WriteBatch.Visitor {
        @Override
        public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
            byte[] before = map(bucket)
                    .put(
                            Arrays.copyOfRange(data, keyOffset, keyOffset + keyLength),
                            Arrays.copyOfRange(data, valueOffset, valueOffset + valueLength));
            if (valueLength > valueBytesMax) {
                valueBytesMax = valueLength;
            }
            liveBytes.addAndGet(valueLength - (before == null ? -keyLength - rowBytes() : before.length));
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
            byte[] before = map(bucket).remove(Arrays.copyOfRange(data, keyOffset, keyOffset + keyLength));
            if (before != null) {
                liveBytes.addAndGet(-keyLength - rowBytes() - before.length);
            }
        }
    }

    private int rowBytes() {
        return file == null ? ROW_BYTES : 0;
    }

    private void check() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
        Throwable before = failure;
        if (before != null) {
            throw new StorageException("an earlier write to the store " + file + " has failed", before);
        }
    }

    private void checkWritable() {
        if (store.isReadOnly()) {
            throw new IllegalStateException("the store " + file + " is open for reading only");
        }
    }

    /** MVStore closes itself after a failed write. Other threads then get an error without that cause. */
    private MVStoreException causeOf(MVStoreException thrown) {
        MVStoreException panic = store.getPanicException();
        return thrown.getErrorCode() == DataUtils.ERROR_CLOSED && panic != null ? panic : thrown;
    }

    private StorageException failed(String what, MVStoreException thrown) {
        MVStoreException cause = causeOf(thrown);
        failure = cause;
        return new StorageException(what + " the store " + file + ": " + FailureText.of(cause), cause);
    }

    /** Writes the changes to the file without a sync. Returns the mark of the last written batch. */
    private long commit() {
        synchronized (writing) {
            check();
            try {
                if (!store.isReadOnly()) {
                    if (store.getFileStore() instanceof ChunkFile chunks) {
                        chunks.rewriteSparseChunks(store);
                    }
                    unsyncedBytes = store.getUnsavedMemory();
                    store.commit();
                }
                return mark;
            } catch (MVStoreException e) {
                throw failed("cannot commit", e);
            } catch (Error e) {
                failure = e;
                throw e;
            }
        }
    }

    @Override
    public synchronized void flush() {
        try {
            long reached = commit();
            store.sync();
            durableMark = reached;
            unsyncedBytes = 0;
            limitCommits();
        } catch (MVStoreException e) {
            throw failed("cannot sync", e);
        } catch (Error e) { // another sync would overwrite the journal that a half-written file needs
            failure = e;
            throw e;
        }
    }

    @Override
    public long durableMark() {
        return durableMark;
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        byte[] value = value(bucket, key.toArray(), null);
        return value == null ? null : Bytes.wrap(value);
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        return copy(value(bucket, Arrays.copyOfRange(key, keyOffset, keyOffset + keyLength), null), into, intoOffset);
    }

    /** Reads from a root, or from the current version if there is none. */
    byte @Nullable [] value(Bucket bucket, byte[] key, @Nullable RootReference<byte[], byte[]> root) {
        MVMap<byte[], byte[]> map = map(bucket);
        MVStore.TxCounter version = file == null || root != null ? null : store.registerVersionUsage();
        try {
            return root == null ? map.get(key) : map.get(root.root, key);
        } catch (MVStoreException e) {
            throw unreadable(e);
        } finally {
            release(version);
        }
    }

    RuntimeException unreadable(MVStoreException thrown) {
        MVStoreException e = causeOf(thrown);
        return closed || e.getErrorCode() == DataUtils.ERROR_CLOSED
                ? new IllegalStateException("the store is closed", e)
                : new StorageException("cannot read the store " + file + ": " + FailureText.of(e), e);
    }

    private void release(MVStore.@Nullable TxCounter version) {
        if (version != null && !closed) {
            store.deregisterVersionUsage(version);
        }
    }

    void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
    }

    static int copy(byte @Nullable [] value, byte[] into, int intoOffset) {
        if (value == null) {
            return -1;
        }
        System.arraycopy(value, 0, into, intoOffset, Math.min(value.length, into.length - intoOffset));
        return value.length;
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        MVMap<byte[], byte[]> map = map(bucket);
        MVStore.TxCounter version = store.registerVersionUsage();
        try {
            return new MvStoreCursor(this, map.flushAndGetRoot(), from, to, reverse, () -> release(version));
        } catch (MVStoreException e) {
            release(version);
            throw unreadable(e);
        }
    }

    @Override
    @SuppressWarnings("unchecked") // creates an array of roots
    public StorageSnapshot snapshot() {
        synchronized (writing) {
            check();
            MVStore.TxCounter version = store.registerVersionUsage();
            RootReference<byte[], byte[]>[] roots =
                    (RootReference<byte[], byte[]>[]) new RootReference<?, ?>[maps.length];
            for (int i = 0; i < maps.length; i++) {
                if (maps[i] != null) {
                    roots[i] = maps[i].flushAndGetRoot();
                }
            }
            return new MvStoreSnapshot(this, roots, mark, () -> release(version));
        }
    }

    @Override
    public void checkpoint(Path target) {
        if (file == null) {
            throw new StorageException("a store in memory has no files to copy", null);
        }
        try (FileChannel copy = H2EngineProvider.create(target)) {
            if (copy.tryLock(0, Long.MAX_VALUE, false) == null) {
                throw new IOException("it is in use by another engine");
            }
            copyTo(copy);
            copy.force(true);
        } catch (IOException | MVStoreException e) {
            throw new StorageException("cannot copy the store to " + target + ": " + FailureText.of(e), e);
        }
    }

    /** Reads through the open file, because closing a second descriptor would drop its lock. */
    private synchronized void copyTo(FileChannel copy) throws IOException {
        flush(); // after this, nothing is written to the file until the monitor is released
        long size = store.getFileStore().size();
        for (long at = 0; at < size; at += COPY_BYTES) {
            copy.write(store.getFileStore().readFully(null, at, (int) Math.min(COPY_BYTES, size - at)), at);
        }
    }

    @Override
    public long sizeInUse() {
        return Math.min(sizeOnDisk(), liveBytes.get());
    }

    @Override
    public long sizeOnDisk() {
        checkOpen();
        return file == null ? liveBytes.get() : store.getFileStore().size() + store.getUnsavedMemory();
    }

    /** Changes are written to the journal, and then to the file. The next one also copies up to two neighbour rows. */
    @Override
    public long diskBytesNeeded() {
        return file == null ? 0 : 2 * (store.getUnsavedMemory() + unsyncedBytes + (dense ? 2L * valueBytesMax : 0));
    }

    @Override
    public void compact() {
        checkOpen();
        checkWritable();
        if (file == null) {
            return;
        }
        boolean interrupted = Thread.interrupted(); // an interrupt would stop MVStore half-way
        try {
            long before;
            int rounds = 0;
            do {
                before = store.getFileStore().size();
                compactSome(() -> store.compactFile(COMPACT_MILLIS));
            } while (++rounds < ROUNDS_MIN
                    || (rounds < ROUNDS_MAX && store.getFileStore().size() < before));
            moveChunks();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Compacts a part of the file. Writes can proceed between two steps. Each step begins with a new version, because
     * MVStore does not move chunks of the last two.
     */
    private void compactSome(Runnable step) {
        compactNow(step);
        LockSupport.parkNanos(PAUSE_NANOS); // a monitor is not fair: without a pause, no other thread would get it
    }

    private synchronized void compactNow(Runnable step) {
        synchronized (writing) {
            check();
            marks.put(MARK_KEY, markRow());
        }
        flush();
        synchronized (writing) {
            check();
            try {
                step.run();
            } catch (MVStoreException e) {
                throw failed("cannot compact", e);
            } catch (Error e) {
                failure = e;
                throw e;
            }
        }
        flush();
    }

    /**
     * Moves chunks from the end of the file to free space before them. MVStore does so only after it has rewritten a
     * chunk, and it rewrites only those with live and deleted pages.
     */
    private void moveChunks() {
        if (!(store.getFileStore() instanceof RandomAccessStore chunks)) {
            return;
        }
        // Larger steps, or more of them, would free more under load, but stop reads and writes for seconds.
        for (int bytes = MOVED_BYTES_MIN; bytes <= MOVED_BYTES_MAX && hasMuchFreeSpace(); ) {
            long before = store.getFileStore().size();
            int limit = bytes;
            compactSome(() -> {
                store.commit(); // frees chunks without live pages
                chunks.compactMoveChunks(FILL_PERCENT, limit, store);
            });
            if (store.getFileStore().size() >= before) {
                bytes *= 2; // a chunk may be larger
            }
        }
    }

    private boolean hasMuchFreeSpace() {
        long used = liveBytes.get();
        return store.getFileStore().size() > used + used / 4 + FREE_BYTES_MIN;
    }

    @Override
    public void close() {
        Committer background = committer;
        if (background != null) {
            background.end();
        }
        synchronized (this) {
            if (closed) {
                return;
            }
            try {
                if (failure == null && file != null) {
                    flush();
                }
            } finally {
                synchronized (writing) {
                    closed = true;
                    store.closeImmediately(); // everything was synced already, and a normal close would wait for
                    // readers
                }
            }
        }
    }
}
