/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Function;
import org.apiguardian.api.API;

/** A whole store as a {@link RowStream}, for a log that keeps its snapshots itself. */
@API(status = API.Status.INTERNAL)
public final class StoreStreams {
    private StoreStreams() {}

    /** Returns the current rows. The caller closes the stream. */
    public static InputStream open(StorageEngine engine, OpenSnapshots snapshots) throws IOException {
        long bytes = engine.uncompressedSize();
        StorageSnapshot rows = engine.snapshot();
        InputStream content = new EncodedRows(rows, bytes, failure -> {});
        Runnable onClose = snapshots.add("the database");
        return new FilterInputStream(content) {
            @Override
            public void close() throws IOException {
                try (rows) {
                    super.close();
                } finally {
                    onClose.run();
                }
            }
        };
    }

    /** Returns the rows that a function gives for each bucket. The caller closes the stream. */
    public static InputStream open(Function<Bucket, Cursor> buckets, long estimatedBytes) throws IOException {
        return new EncodedRows(buckets, estimatedBytes, failure -> {});
    }

    /**
     * Replaces all rows of a store.
     *
     * @param mark for the engine's batches. Unlike the index of the snapshot, it never decreases
     */
    public static void install(InputStream content, StorageEngine engine, SnapshotMark snapshot, long mark) {
        RowStream.Reader rows = new RowStream.Reader(content);
        StoreReplacement replacement = StoreReplacement.begin(engine, snapshot, mark, bytes -> {});
        Buckets.ALL.forEach(bucket -> replacement.take(bucket, rows));
        replacement.complete();
    }
}
