/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.raft.simulation.SimulatedProcess;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Storage engine of one process. Its content is restored from {@link SimulatedStorage} at the start. */
final class SimulatedEngine implements StorageEngine {
    private final SimulatedProcess process;
    private final SimulatedStorage storage;
    private final MapStorageEngine rows;
    private Consumer<WriteBatch> written = batch -> {};
    private int writing;

    SimulatedEngine(SimulatedProcess process, SimulatedStorage storage) {
        this.process = process;
        this.storage = storage;
        rows = storage.open();
    }

    /** Sets the callback that receives each written batch. */
    void whenWritten(Consumer<WriteBatch> then) {
        written = then;
    }

    /** Returns whether a write is in progress. */
    boolean isWriting() {
        return writing > 0;
    }

    @Override
    public void write(WriteBatch batch, long mark) {
        writing++;
        try {
            process.survive();
            rows.write(batch, mark);
            storage.add(batch, mark);
            storage.measure(rows);
            written.accept(batch);
            process.survive();
        } finally {
            writing--;
        }
    }

    /** Changes durable rows without the knowledge of the member. */
    void corrupt(WriteBatch batch) {
        storage.flush(storage.waiting());
        rows.write(batch, storage.durableMark());
        storage.add(batch, storage.durableMark());
        storage.flush(1);
    }

    @Override
    public Optional<TableFiles> tableFiles() {
        return Optional.of(new SimulatedTables(this));
    }

    @Override
    public void flush() {
        process.survive();
        storage.flush(storage.waiting());
    }

    @Override
    public long durableMark() {
        return storage.durableMark();
    }

    @Override
    public StorageSnapshot snapshot() {
        return rows.snapshot();
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        return rows.get(bucket, key);
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        return rows.read(bucket, key, keyOffset, keyLength, into, intoOffset);
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        return rows.scan(bucket, from, to, reverse);
    }

    @Override
    public void checkpoint(Path target) {
        throw new UnsupportedOperationException("in memory");
    }

    @Override
    public long sizeInUse() {
        return storage.usedBytes();
    }

    @Override
    public long sizeOnDisk() {
        return storage.fileBytes();
    }

    @Override
    public void compact() {
        process.survive();
        storage.defragment();
    }

    @Override
    public void close() {}
}
