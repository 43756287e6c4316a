/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** An engine in memory with a stamp. It keeps all batches, so that a test can go back to any earlier state. */
final class JournalEngine implements StorageEngine {
    private final MapStorageEngine rows = new MapStorageEngine();
    private final List<Step> journal = new ArrayList<>();
    private Bytes stamp = Bytes.EMPTY;
    private int durable;

    /** Lower bound of the last forward scan. */
    Bytes scannedFrom = Bytes.EMPTY;

    /** Added to the size. */
    long extraBytes;

    private record Step(WriteBatch batch, Bytes stamp) {}

    int steps() {
        return journal.size();
    }

    /** Returns a copy of the state after some steps. */
    JournalEngine after(int steps) {
        JournalEngine copy = new JournalEngine();
        journal.subList(0, steps).forEach(copy::add);
        copy.flush();
        return copy;
    }

    JournalEngine crash(Random random) {
        return after(durable + random.nextInt(steps() - durable + 1));
    }

    private void add(Step step) {
        journal.add(step);
        rows.write(step.batch(), 0);
        stamp = step.stamp();
    }

    /** Keeps the batch, which the caller must not use again. */
    @Override
    public void write(WriteBatch batch, long mark) {
        add(new Step(batch, stamp));
    }

    @Override
    public void writeStamp(Bytes next) {
        add(new Step(new WriteBatch(), next));
    }

    @Override
    public Bytes stamp() {
        return stamp;
    }

    @Override
    public void flush() {
        durable = steps();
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
        scannedFrom = reverse ? scannedFrom : from;
        return rows.scan(bucket, from, to, reverse);
    }

    @Override
    public long durableMark() {
        return 0;
    }

    @Override
    public StorageSnapshot snapshot() {
        return rows.snapshot();
    }

    @Override
    public void checkpoint(Path target) {
        rows.checkpoint(target);
    }

    @Override
    public long sizeInUse() {
        return extraBytes;
    }

    @Override
    public long sizeOnDisk() {
        return extraBytes;
    }

    @Override
    public void compact() {
        rows.compact();
    }

    @Override
    public void close() {
        rows.close();
    }
}
