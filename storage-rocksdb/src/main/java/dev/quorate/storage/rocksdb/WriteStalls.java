/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Writes batches, and measures those that RocksDB delays because its flushes or merges are behind. */
final class WriteStalls implements AutoCloseable {
    private static final double NANOS_PER_SECOND = 1e9;

    private final WriteOptions immediate =
            new WriteOptions().setDisableWAL(true).setNoSlowdown(true);
    private final WriteOptions waiting = new WriteOptions().setDisableWAL(true);
    private final Clock clock;
    private final Metrics.Histogram seconds;

    WriteStalls(Clock clock, Metrics metrics) {
        this.clock = clock;
        this.seconds = metrics.histogram(
                "quorate_rocksdb_write_stall_duration_seconds",
                "The duration of writes that RocksDB delayed because its flushes or merges were behind.",
                Metrics.exponentialBuckets(0.001, 2, 14));
    }

    void write(RocksDB db, WriteBatch rows) throws RocksDBException {
        if (!tryWrite(db, rows)) {
            long startNanos = clock.monotonicNanos();
            db.write(waiting, rows);
            seconds.observe((clock.monotonicNanos() - startNanos) / NANOS_PER_SECOND);
        }
    }

    private boolean tryWrite(RocksDB db, WriteBatch rows) throws RocksDBException {
        try {
            db.write(immediate, rows);
            return true;
        } catch (RocksDBException e) {
            if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.Incomplete) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public void close() {
        immediate.close();
        waiting.close();
    }
}
