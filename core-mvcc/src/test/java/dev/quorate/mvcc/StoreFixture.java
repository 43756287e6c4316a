/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import java.util.List;
import java.util.function.Function;

/** An in-memory store, and the calls that the apply thread makes. */
public final class StoreFixture {
    /** The storage engine. */
    public final StorageEngine engine;

    /** The leases. */
    public final MapLeaseAttachments leases = new MapLeaseAttachments();

    /** The store; replaced by {@link #reopen}. */
    public MvccStore store;

    private long mark;

    /** Opens an empty store. */
    public StoreFixture() {
        this(new MapStorageEngine());
    }

    StoreFixture(StorageEngine engine) {
        this.engine = engine;
        store = MvccStore.open(engine, leases);
    }

    /** Applies one log entry: executes it, writes the batch and publishes the changes. */
    public <T> T apply(Function<MvccWriter, T> entry) {
        WriteBatch batch = new WriteBatch();
        store.writer().begin(batch);
        T result = entry.apply(store.writer());
        write(batch);
        store.writer().publish();
        return result;
    }

    /** Writes a batch to the engine. */
    public void write(WriteBatch batch) {
        engine.write(batch, ++mark);
    }

    /** Puts a key in a log entry of its own, and returns the revision. */
    public long put(String key, String value) {
        return apply(writer -> writer.put(PutRequest.of(Bytes.utf8(key), Bytes.utf8(value))))
                .header()
                .revision();
    }

    /** Reads a range of keys at the published revision. */
    public RangeResponse range(String key, String end) {
        return store.range(RangeRequest.of(new KeyRange(Bytes.utf8(key), Bytes.utf8(end))));
    }

    /** Finishes all scheduled compactions. */
    public void compactAll() {
        boolean more = store.writer().compactionPending();
        while (more) {
            more = compactStep(3);
        }
    }

    /** Processes some records of a compaction; returns whether there is more to do. */
    public boolean compactStep(int limit) {
        WriteBatch batch = new WriteBatch();
        store.writer().compactionScan(limit, Long.MAX_VALUE).run();
        boolean more = store.writer().compactionStep(batch, limit);
        write(batch);
        return more;
    }

    /** Opens the store again, as after a restart. */
    public void reopen() {
        for (var lease : leases.attached().entrySet()) {
            for (Bytes key : List.copyOf(lease.getValue())) {
                leases.detach(lease.getKey(), key);
            }
        }
        store = MvccStore.open(engine, leases);
    }
}
