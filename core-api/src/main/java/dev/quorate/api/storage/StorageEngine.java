/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import dev.quorate.api.bytes.Bytes;
import java.nio.file.Path;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Ordered key-value store with named buckets, on disk or in memory. It holds the applied state of the Raft log; reads
 * are served from it.
 *
 * <p>One thread writes. Any number of threads read concurrently without waiting for the writer. Interrupting a thread
 * neither fails its call nor damages files, and the thread stays interrupted.
 *
 * <p><b>Order.</b> {@link #write} is atomic. Batches become visible in the order of the calls. Once {@code write} has
 * returned, the batch is visible to {@link #get}, {@link #read} and to all snapshots and cursors created afterwards.
 *
 * <p><b>Prefix durability.</b> A batch is not durable when {@code write} returns. After a crash of the process or the
 * machine the store contains exactly the first n batches for some n, including at least all batches before the last
 * completed {@link #flush}. {@link #durableMark} returns a lower bound of n. The owner replays its log from the mark
 * that it finds in its own rows.
 *
 * <p><b>Marks.</b> Each batch has a number that never decreases: the Raft index that was applied with it. The engine
 * stores it with the batch.
 *
 * <p><b>Errors.</b> Disk and file errors are reported as {@link StorageException}. After a failed {@code write} or
 * {@code flush} the engine rejects all writes, and the member must stop. A closed engine throws
 * {@link IllegalStateException}, and so do its snapshots and cursors, except from {@code close}.
 *
 * <p><b>Corruption.</b> An engine never returns a row that has changed on disk. It fails when it opens the store or
 * reads the row, with a {@link ChecksumException} among the causes. The message includes that of the innermost cause,
 * without the name of an exception.
 *
 * <p><b>Space.</b> A member keeps adding and deleting rows, and may never call {@link #compact}. So the engine reuses
 * or releases the space of deleted rows by itself: its files must not grow while the live rows do not. After a flush,
 * the contract test allows about 20 MiB of deleted rows.
 *
 * <pre>{@code
 * batch.put(KEY, revision, record).put(META, CONSISTENT_INDEX, index);
 * engine.write(batch, index);      // visible now, durable later
 * engine.flush();                  // durable now: engine.durableMark() >= index
 * }</pre>
 */
@API(status = API.Status.STABLE)
public interface StorageEngine extends StorageReader, AutoCloseable {
    /**
     * Applies a batch atomically. Must be called by one thread at a time.
     *
     * @param batch changes; the engine does not keep the object
     * @param mark number of the batch, at least that of the previous one. An empty batch changes the mark too
     * @throws IllegalArgumentException if the mark is lower, or the engine was opened without one of the buckets;
     *     nothing is changed, and later writes work
     * @throws StorageException if the storage fails
     */
    void write(WriteBatch batch, long mark);

    /**
     * Fills an empty bucket of a store that is being created, and is called like {@link #write}. This is not atomic:
     * after a failure, or a crash before the next {@link #flush} has returned, the caller must discard the store.
     *
     * @param rows the rows in key order; the caller closes the cursor
     * @param mark as for {@link #write}
     * @throws StorageException if the storage fails
     */
    @API(status = API.Status.INTERNAL)
    default void load(Bucket bucket, Cursor rows, long mark) {
        WriteBatch batch = new WriteBatch();
        while (rows.next()) {
            if (batch.put(bucket, rows.key(), rows.value()).sizeBytes() >= 1 << 20) {
                write(batch, mark);
                batch.clear();
            }
        }
        write(batch, mark);
    }

    /** Returns the files that this store can adopt without writing their rows again; by default there are none. */
    @API(status = API.Status.INTERNAL)
    default Optional<TableFiles> tableFiles() {
        return Optional.empty();
    }

    /**
     * Estimates the size of the pages that rows would fill in an empty bucket. An engine that needs about the length of
     * the rows reads none and returns 0, which is the default. Thread-safe.
     *
     * @param rows the rows in key order; the caller closes the cursor
     */
    @API(status = API.Status.INTERNAL)
    default long pageBytes(Cursor rows) {
        return 0;
    }

    /**
     * Replaces the stamp: a short value beside the rows, by which the owner recognizes the history of this store. It is
     * ordered and becomes durable like a batch, and is called like {@link #write}. It is in no snapshot.
     *
     * <p>The stamp must be lost when a program that does not know it writes to the store, such as etcd or an earlier
     * release. An engine that cannot ensure this keeps none, which is the default. Each start then reads all rows.
     *
     * @param stamp at most 32 bytes; empty to remove it
     * @throws StorageException if the storage fails
     */
    default void writeStamp(Bytes stamp) {}

    /**
     * Returns the value of the last {@link #writeStamp} that the store contains.
     *
     * @return the stamp; empty if there is none
     */
    default Bytes stamp() {
        return Bytes.EMPTY;
    }

    /**
     * Makes all batches durable that were written before the call. May block on the disk. May run concurrently with
     * reads and writes.
     *
     * @throws StorageException if the storage fails
     */
    void flush();

    /**
     * Returns the mark up to which the store is known to survive a crash. After a flush, and when the store has just
     * been opened, it is that of the last batch that the store has.
     *
     * @return the mark; 0 if nothing is durable. For an engine in memory, the mark of the last batch
     */
    long durableMark();

    /**
     * Returns a view of the current state that later writes do not change.
     *
     * @return the view; the caller must close it
     */
    StorageSnapshot snapshot();

    /**
     * Copies the current state to a directory from which an engine of the same kind can be opened. Optional, since
     * Quorate does not call it.
     *
     * @param target directory that does not exist yet; only its owner may get access
     * @throws StorageException if the storage fails
     * @throws UnsupportedOperationException by default
     */
    default void checkpoint(Path target) {
        throw new UnsupportedOperationException("this storage engine does not copy its files");
    }

    /**
     * Returns the size of the live rows, between 0.9 and 1.75 times their length unless they are compressed. Cheap.
     * Decreases when rows are deleted. May be too high before the first {@link #flush}.
     *
     * @return size in bytes, at most {@link #sizeOnDisk()}
     */
    long sizeInUse();

    /**
     * Returns the approximate size of the store, including data that is not written to disk yet. Cheap. For new rows
     * that cannot be compressed, it is one to three times their length, also if they have equal values. An empty store
     * counts less than 52 KiB, even if the engine has preallocated more.
     *
     * @return size in bytes
     */
    long sizeOnDisk();

    /**
     * Returns the free disk space that the engine needs without any further write: for the batches that it holds in
     * memory, for their journal, and for merges in the background. The owner does not count it as free. Cheap.
     *
     * @return size in bytes; 0 by default
     */
    default long diskBytesNeeded() {
        return 0;
    }

    /**
     * Returns the approximate size of the live rows without compression, as in a snapshot. Cheap. An engine that
     * compresses must override it.
     *
     * @return size in bytes; {@link #sizeInUse()} by default
     */
    default long uncompressedSize() {
        return sizeInUse();
    }

    /**
     * Releases the space of deleted rows, so that {@link #sizeOnDisk} no longer counts them. May take long; reads and
     * writes continue.
     *
     * @throws StorageException if the storage fails
     */
    void compact();

    /**
     * Flushes and closes the store; further calls do nothing. Concurrent reads and writes either complete first or fail
     * with {@link IllegalStateException}.
     */
    @Override
    void close();
}
