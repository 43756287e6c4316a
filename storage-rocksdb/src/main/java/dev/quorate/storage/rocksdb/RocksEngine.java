/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

/**
 * A storage engine on RocksDB. Its write-ahead log is disabled, because the Raft log serves the same purpose.
 *
 * <p>All buckets share a column family, and each key starts with the number of its bucket. A flush of the memory table
 * is therefore atomic for all buckets, and a crash leaves a prefix of the batches. The mark has a key that consists of
 * a single zero byte; rows cannot have this key, because theirs are not empty. A batch is encoded in RocksDB's format
 * and takes one call into native code.
 */
final class RocksEngine implements StorageEngine {
    private static final byte[] MARK_KEY = {0};

    private final Path directory;
    private final RocksOptions options;
    private final RocksDB db;
    private final boolean[] known = new boolean[256];
    private final NativeGate gate = new NativeGate();
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final ReadOptions plain = new ReadOptions().setVerifyChecksums(true);
    private final ReadOptions persisted = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
    private final BatchEncoder encoder = new BatchEncoder();
    private final AtomicLong unflushedBytes = new AtomicLong();
    private final AtomicLong deletedRows = new AtomicLong(); // upper bound of deleted rows that still occupy space
    private final Set<AutoCloseable> inUse = ConcurrentHashMap.newKeySet(); // open cursors and snapshots
    private int checkedDeletes; // guarded by this
    private volatile long mark;
    private volatile @Nullable RocksDBException failure;

    private RocksEngine(Path directory, RocksOptions options, RocksDB db, List<Bucket> buckets) {
        this.directory = directory;
        this.options = options;
        this.db = db;
        buckets.forEach(bucket -> known[bucket.number()] = true);
        mark = mark(plain);
    }

    static RocksEngine open(Path directory, List<Bucket> buckets) {
        StoreFiles.check(directory);
        RocksOptions options = new RocksOptions();
        RocksDB db = null;
        try {
            db = RocksDB.open(options.options(), directory.toString());
            return new RocksEngine(directory, options, db, buckets);
        } catch (RocksDBException | StorageException e) {
            if (db != null) {
                db.close();
            }
            options.close();
            String text = String.valueOf(e.getMessage());
            boolean used = text.contains("lock hold by current process") || text.contains("While lock file");
            throw new StorageException(
                    "cannot open the store in " + directory + ": "
                            + (used ? "it is in use by another engine: " + text : text),
                    e);
        }
    }

    @Override
    public synchronized void write(WriteBatch batch, long nextMark) {
        RocksDBException before = failure;
        if (before != null) {
            throw new StorageException("the store in " + directory + " is unusable after an earlier failure", before);
        }
        if (nextMark < mark) {
            throw new IllegalArgumentException("mark " + nextMark + " follows " + mark);
        }
        gate.check();
        checkedDeletes = 0;
        check(batch);
        encoder.begin(batch);
        // A restore writes ascending keys with one mark. Without the mark its tables do not overlap, and RocksDB need
        // not merge them.
        if (nextMark != mark) {
            encoder.putMark(MARK_KEY, nextMark);
        }
        byte[] encoded = encoder.finish();
        gate.enter();
        try (org.rocksdb.WriteBatch rows = new org.rocksdb.WriteBatch(encoded)) {
            db.write(unlogged, rows);
            mark = nextMark;
            unflushedBytes.addAndGet(batch.sizeBytes());
            deletedRows.addAndGet(checkedDeletes);
        } catch (RocksDBException e) {
            failure = e;
            throw new StorageException("cannot write to the store in " + directory + ": " + e.getMessage(), e);
        } finally {
            gate.leave();
        }
    }

    private void check(WriteBatch batch) {
        batch.forEach(new WriteBatch.Visitor() {
            @Override
            public void put(
                    Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
                checkKnown(bucket);
            }

            @Override
            public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
                checkKnown(bucket);
                checkedDeletes++;
            }
        });
    }

    private void checkKnown(Bucket bucket) {
        if (!known[bucket.number()]) {
            throw new IllegalArgumentException("bucket " + bucket.name() + " was not named when the store was opened");
        }
    }

    @Override
    public void flush() {
        gate.enter();
        try (FlushOptions wait = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
            long covered = unflushedBytes.get();
            db.flush(wait);
            unflushedBytes.addAndGet(-covered);
        } catch (RocksDBException e) {
            failure = e;
            throw new StorageException("cannot flush the store in " + directory + ": " + e.getMessage(), e);
        } finally {
            gate.leave();
        }
    }

    @Override
    public long durableMark() {
        return mark(persisted);
    }

    private long mark(ReadOptions how) {
        gate.enter();
        try {
            byte[] stored = db.get(how, MARK_KEY);
            return stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
        } catch (RocksDBException e) {
            throw failed(e);
        } finally {
            gate.leave();
        }
    }

    StorageException failed(RocksDBException e) {
        return new StorageException("cannot read the store in " + directory + ": " + e.getMessage(), e);
    }

    static byte[] prefixed(Bucket bucket, byte[] key, int offset, int length) {
        byte[] whole = new byte[length + 1];
        whole[0] = (byte) bucket.number();
        System.arraycopy(key, offset, whole, 1, length);
        return whole;
    }

    static byte[] prefixed(Bucket bucket, Bytes key) {
        return prefixed(bucket, key.sharedArray(), key.sharedOffset(), key.length());
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        return get(plain, bucket, key);
    }

    @Nullable
    Bytes get(ReadOptions how, Bucket bucket, Bytes key) {
        checkKnown(bucket);
        if (key.isEmpty()) {
            return null; // an empty key in bucket 0 would be that of the mark
        }
        gate.enter();
        try {
            byte[] value = db.get(how, prefixed(bucket, key));
            return value == null ? null : Bytes.wrap(value);
        } catch (RocksDBException e) {
            throw failed(e);
        } finally {
            gate.leave();
        }
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        return read(plain, bucket, key, keyOffset, keyLength, into, intoOffset);
    }

    int read(ReadOptions how, Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        checkKnown(bucket);
        if (keyLength == 0) {
            return -1;
        }
        byte[] whole = prefixed(bucket, key, keyOffset, keyLength);
        gate.enter();
        try {
            int room = into.length - intoOffset;
            return db.get(how, whole, 0, whole.length, into, intoOffset, room);
        } catch (RocksDBException e) {
            throw failed(e);
        } finally {
            gate.leave();
        }
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        return scan(plain, bucket, from, to, reverse);
    }

    Cursor scan(ReadOptions how, Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        checkKnown(bucket);
        byte[] first = from.isEmpty() ? new byte[] {(byte) bucket.number(), 0} : prefixed(bucket, from);
        byte[] end = to == null ? after(bucket) : prefixed(bucket, to);
        gate.enter();
        try {
            RocksCursor cursor =
                    new RocksCursor(this, iterator(how, from.isEmpty() && to == null), first, end, reverse);
            inUse.add(cursor);
            return cursor;
        } finally {
            gate.leave();
        }
    }

    /** Scans of a whole bucket (index, hashes, snapshots) would replace the blocks that clients read in the cache. */
    private RocksIterator iterator(ReadOptions how, boolean wholeBucket) {
        try (ReadOptions own = new ReadOptions(how)) { // the iterator keeps a copy
            return db.newIterator(own.setFillCache(!wholeBucket));
        }
    }

    /**
     * Returns a key that is greater than all keys of a bucket, or null for the last bucket, which ends with the store.
     */
    private static byte @Nullable [] after(Bucket bucket) {
        return bucket.number() == 255 ? null : new byte[] {(byte) (bucket.number() + 1)};
    }

    @Override
    public synchronized StorageSnapshot snapshot() {
        gate.enter();
        try {
            RocksSnapshot snapshot = new RocksSnapshot(this, db, mark);
            inUse.add(snapshot);
            return snapshot;
        } finally {
            gate.leave();
        }
    }

    NativeGate gate() {
        return gate;
    }

    /** Closes a native object, unless it is closed together with the engine. */
    void release(AutoCloseable user, Runnable closeNative) {
        try {
            gate.enter();
        } catch (IllegalStateException e) {
            return; // closed together with the engine
        }
        try {
            if (inUse.remove(user)) {
                closeNative.run();
            }
        } finally {
            gate.leave();
        }
    }

    @Override
    public void checkpoint(Path target) {
        gate.enter();
        try (Checkpoint checkpoint = Checkpoint.create(db)) {
            checkpoint.createCheckpoint(target.toString());
        } catch (RocksDBException e) {
            throw new StorageException("cannot copy the store to " + target + ": " + e.getMessage(), e);
        } finally {
            gate.leave();
        }
    }

    private long property(String name) {
        gate.enter();
        try {
            return db.getLongProperty(name);
        } catch (RocksDBException e) {
            throw failed(e);
        } finally {
            gate.leave();
        }
    }

    /**
     * Returns the size of the data in memory tables. Their arenas are larger than their content, so the number of bytes
     * written since the last flush is an upper bound.
     */
    private long inMemory() {
        return Math.min(unflushedBytes.get(), property("rocksdb.cur-size-all-mem-tables"));
    }

    /**
     * RocksDB's own estimate of live data cannot be used: most tables contain the mark and thus overlap all others. The
     * space of deleted rows is known only after their compaction, so it is estimated from their number.
     */
    @Override
    public long sizeInUse() {
        long live = sizeOnDisk();
        long deleted = deletedRows.get();
        long rows = property("rocksdb.estimate-num-keys") + deleted; // RocksDB subtracts deletions from its estimate
        long gone = rows <= 0 ? 0 : (long) ((double) live * Math.min(deleted, rows) / rows);
        return Math.max(0, live - gone);
    }

    @Override
    public long sizeOnDisk() {
        return property("rocksdb.total-sst-files-size") + inMemory();
    }

    @Override
    public void compact() {
        long deleted = deletedRows.get();
        flush();
        gate.enter();
        try (CompactRangeOptions options = new CompactRangeOptions()
                .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)) {
            db.compactRange(db.getDefaultColumnFamily(), null, null, options);
            deletedRows.addAndGet(-deleted);
        } catch (RocksDBException e) {
            throw new StorageException("cannot compact the store in " + directory + ": " + e.getMessage(), e);
        } finally {
            gate.leave();
        }
    }

    @Override
    public synchronized void close() {
        if (gate.isClosed()) {
            return;
        }
        StorageException unflushed = null;
        if (failure == null) {
            try {
                flush();
            } catch (StorageException e) {
                unflushed = e;
            }
        }
        if (gate.close()) {
            inUse.forEach(RocksEngine::closeNative);
            db.close();
            unlogged.close();
            plain.close();
            persisted.close();
            options.close();
        }
        if (unflushed != null) {
            throw unflushed;
        }
    }

    /** Cursors and snapshots can be closed in any order. */
    private static void closeNative(AutoCloseable user) {
        if (user instanceof RocksCursor cursor) {
            cursor.closeNative();
        } else if (user instanceof RocksSnapshot snapshot) {
            snapshot.closeNative();
        }
    }
}
