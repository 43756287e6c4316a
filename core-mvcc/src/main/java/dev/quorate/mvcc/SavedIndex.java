/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.text.FailureText;
import dev.quorate.mvcc.index.IndexImage;
import dev.quorate.mvcc.index.IndexInput;
import dev.quorate.mvcc.index.IndexOutput;
import dev.quorate.mvcc.index.KeyIndex;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the key index and of the keys of each lease in a file, so that a start reads only the records that came
 * later. It is a cache: if there is any doubt, the start reads all records.
 *
 * <p>Each file has a random id, which is written to the {@linkplain StorageEngine#writeStamp stamp} of the engine at
 * the moment of the copy. A store with that id has therefore passed through the very state that the file describes, and
 * only Quorate has changed it since, by appending records and by compacting. The stamp also has the id of the previous
 * file, which stays in use until the new one is complete. A file is of no use once a compaction has passed its
 * revision, because that removes later tombstones.
 *
 * <p>A member saves the file in the background once the volume of writes justifies its size ({@link #isDue}), sooner
 * when it is idle or stops, and within seconds if no valid file exists. Client writes are blocked only while it lists
 * the keys that are attached to leases. It skips a save that would leave less than 128 MiB of free disk space, and
 * keeps running if a save fails. After a start from the file, it checks the skipped records at 8 MiB per second.
 *
 * <pre>
 * file = format, id, revision, size of the largest record, index, number of attached keys, (lease, key)*
 * </pre>
 *
 * <p>Used by one thread at a time.
 */
@API(status = API.Status.INTERNAL)
public final class SavedIndex {
    /** The file contains pages and chunks as they are in memory. A change of their layout needs a new number here. */
    private static final Bytes FORMAT = Bytes.utf8("quorate key index 1 " + ByteOrder.nativeOrder());

    /** The work of a start for a record beside reading it, as a number of bytes that take as long to read. */
    static final int RECORD_COST = 256;

    private static final long SMALL_STORE_COST = 16 << 20;
    private static final long QUIET_COST_MIN = 4 << 20;
    private static final long BUSY_COST_MIN = 64 << 20;
    private static final int BUSY_FACTOR = 4;
    private static final int WRITTEN_FACTOR_MAX = 16;
    private static final KeyRange ALL_KEYS = new KeyRange(Bytes.wrap(new byte[1]), Bytes.wrap(new byte[1]));

    private final IndexFile file;
    private final StorageEngine engine;
    private final LeaseAttachments leases;
    private final MvccStore store;
    private @Nullable Saved saved;
    private @Nullable String rejection;
    private long writtenBytes;
    private long loadedRevision;
    private @Nullable Bytes unverified; // first record that was not read since the start

    /**
     * The content of the file.
     *
     * @param revision its last revision
     * @param generation {@link PublishedView#generation} at the time of the copy
     * @param cost {@link MvccStore#addedCost} at that time
     * @param bytes length of the file
     */
    private record Saved(long id, long revision, int generation, long cost, long bytes) {}

    /** Opens a store like {@link MvccStore#open}, with the help of the file if it is valid. Writes nothing. */
    public SavedIndex(StorageEngine engine, LeaseAttachments leases, IndexFile file) {
        this(engine, leases, file, null);
    }

    /** Opens a store with an index that was built already; if that is null, with the file. */
    SavedIndex(StorageEngine engine, LeaseAttachments leases, IndexFile file, @Nullable IndexLoader built) {
        this.file = file;
        this.engine = engine;
        this.leases = leases;
        store = new MvccStore(engine, leases, built == null ? load() : built);
    }

    public MvccStore store() {
        return store;
    }

    /** Returns the revision of the file that a start would use, or 0 if it would read all records. */
    public long revision() {
        Saved valid = valid();
        return valid == null ? 0 : valid.revision();
    }

    /** Returns why the start did not use the file; null if it did, or if there was none. */
    public @Nullable String rejection() {
        return rejection;
    }

    private @Nullable Saved valid() {
        Saved last = saved;
        PublishedView view = store.publishedView();
        return last != null && last.generation() == view.generation() && view.compactRevision() <= last.revision()
                ? last
                : null;
    }

    private IndexLoader load() {
        try {
            long length = file.length();
            if (length > 0) {
                try (InputStream in = file.open()) {
                    return read(new IndexInput(in, length), length);
                }
            }
        } catch (IOException | IndexOutOfBoundsException e) {
            saved = null;
            unverified = null;
            rejection = FailureText.of(e);
        }
        return new IndexLoader();
    }

    private IndexLoader read(IndexInput in, long length) throws IOException {
        IndexInput.check(Bytes.wrap(in.bytes()).equals(FORMAT), "it has another format");
        long id = in.number();
        IndexInput.check(isStamped(id), "it belongs to another store, or another program has written to the store");
        long revision = in.number();
        long finished = compaction(Buckets.FINISHED_COMPACT_REVISION);
        long compact = Math.max(finished, compaction(Buckets.SCHEDULED_COMPACT_REVISION));
        IndexInput.check(compact <= revision, "it is older than the last compaction");
        IndexInput.check(revision <= Math.max(compact, lastRecord()), "it is newer than the store");
        int recordBytesMax = (int) in.number();
        KeyIndex index = KeyIndex.read(in);
        IndexLoader loader = new IndexLoader(index, revision, recordBytesMax);
        for (int left = in.count(); left > 0; left--) {
            loader.addLease(in.number(), Bytes.wrap(in.bytes()));
        }
        in.finish();
        index.compact(finished, Integer.MAX_VALUE);
        saved = new Saved(id, revision, 0, 0, length);
        loadedRevision = revision;
        unverified = Bytes.EMPTY;
        return loader;
    }

    private boolean isStamped(long id) {
        Bytes stamp = engine.stamp();
        Bytes wanted = Buckets.longBytes(id);
        return stamp.length() == 2 * Long.BYTES
                && (stamp.startsWith(wanted)
                        || stamp.slice(Long.BYTES, stamp.length()).equals(wanted));
    }

    private long compaction(Bytes name) {
        Bytes value = engine.get(Buckets.META, name);
        return value == null ? -1 : RevisionKeys.main(value);
    }

    private long lastRecord() {
        try (StorageReader.Cursor cursor = engine.scan(Buckets.KEY, Bytes.EMPTY, null, true)) {
            return cursor.next() ? RevisionKeys.main(cursor.key()) : 1;
        }
    }

    /**
     * Returns whether a new file is worth its cost. Unless the file has become invalid, that takes writes in proportion
     * to its length.
     *
     * @param quiet whether the member is idle or stops; then fewer writes are enough
     */
    public boolean isDue(boolean quiet) {
        Saved valid = valid();
        if (valid == null) {
            PublishedView view = store.publishedView();
            long keys = view.index().count(ALL_KEYS, view.revision());
            return engine.sizeOnDisk() + keys * RECORD_COST >= SMALL_STORE_COST;
        }
        long costMin =
                quiet ? Math.max(QUIET_COST_MIN, valid.bytes()) : Math.max(BUSY_COST_MIN, BUSY_FACTOR * valid.bytes());
        return store.addedCost() - valid.cost() >= costMin;
    }

    /**
     * Returns whether all files since the start are still in proportion to the writes. Otherwise, frequent compactions
     * of a large store with few changes would write the whole index each time.
     */
    public boolean isAffordable() {
        return writtenBytes <= WRITTEN_FACTOR_MAX * store.addedCost();
    }

    /** Deletes a file that no start will use. It contains keys that may have been deleted since. */
    public void deleteIfInvalid() throws IOException {
        if ((saved != null || rejection != null) && valid() == null) {
            delete();
        }
    }

    /** Deletes the file. */
    public void delete() throws IOException {
        saved = null;
        rejection = null;
        file.delete();
    }

    /**
     * Takes a copy and stamps the engine. The writer must be between two batches, and wait. Takes little time, except
     * for the list of attached keys.
     *
     * @return the copy; null after a failure of the writer, or if the engine keeps no stamp
     */
    public @Nullable Copy copy() {
        if (!store.isReadable() || !store.writer().isPublished()) {
            return null;
        }
        Saved valid = valid();
        long id = file.newId();
        engine.writeStamp(Buckets.longBytes(id).concat(Buckets.longBytes(valid == null ? id : valid.id())));
        return isStamped(id) ? new Copy(id) : null;
    }

    /** The state of the store at one revision, until it is saved. */
    public final class Copy {
        private final long id;
        private final long revision = store.revision();
        private final int generation = store.publishedView().generation();
        private final long cost = store.addedCost();
        private final int recordBytesMax = store.recordBytesMax();
        private final long indexBytes = store.writer().indexSize().totalBytes();
        private final IndexImage index = store.writer().indexImage();
        private Bytes[] keys = new Bytes[16];
        private long[] leaseIds = new long[16];
        private int attached;

        private Copy(long id) {
            this.id = id;
            leases.forEachAttached(this::add);
        }

        private void add(Bytes key, long lease) {
            if (attached == keys.length) {
                keys = Arrays.copyOf(keys, 2 * attached);
                leaseIds = Arrays.copyOf(leaseIds, 2 * attached);
            }
            keys[attached] = key;
            leaseIds[attached++] = lease;
        }

        /** Makes the stamp durable and then replaces the file. The writer may continue meanwhile. */
        public void save() throws IOException {
            engine.flush();
            file.replace(indexBytes, this::writeTo);
            long length = file.length();
            saved = new Saved(id, revision, generation, cost, length);
            writtenBytes += length;
        }

        private void writeTo(OutputStream stream) throws IOException {
            IndexOutput out = new IndexOutput(stream);
            write(FORMAT, out);
            out.number(id);
            out.number(revision);
            out.number(recordBytesMax);
            index.writeTo(out);
            out.number(attached);
            for (int i = 0; i < attached; i++) {
                out.number(leaseIds[i]);
                write(keys[i], out);
            }
            out.finish();
        }
    }

    private static void write(Bytes bytes, IndexOutput out) throws IOException {
        out.bytes(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
    }

    /**
     * Reads some of the records that the start has skipped, so that the engine finds damage before a client does.
     *
     * @param costMax approximate number of bytes to read
     * @throws dev.quorate.api.storage.StorageException if they are damaged
     */
    public void verify(long costMax) {
        Bytes from = unverified;
        unverified = null;
        if (from == null) {
            return;
        }
        Bytes end = RevisionKeys.of(loadedRevision + 1, 0);
        try (StorageReader.Cursor cursor = engine.scan(Buckets.KEY, from, end, false)) {
            for (long cost = 0;
                    cursor.next();
                    cost += RECORD_COST + cursor.value().length()) {
                if (cost >= costMax) {
                    unverified = Bytes.wrap(cursor.key().toArray());
                    return;
                }
            }
        }
    }
}
