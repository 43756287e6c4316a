/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.mvcc.IndexBuilder;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The file of a snapshot that arrived as a {@link RowStream}, in the same form. If the member had no keys, their bucket
 * is in {@link TableFiles} beside that file instead (ADR 0012).
 */
final class ReceivedRows {
    private ReceivedRows() {}

    static boolean hasNoKeys(StorageEngine engine) {
        try (Cursor keys = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            return !keys.next();
        }
    }

    /**
     * Saves a whole stream, and returns the applied index in it.
     *
     * @param path the name that the file gets when it is complete
     * @param tables takes the keys; null to keep them in the file
     * @param keys gets each row that goes into the tables
     */
    static long save(
            RowStream.Reader rows, OutputStream file, Path path, @Nullable TableFiles tables, IndexBuilder keys)
            throws IOException {
        RowStream.Writer saved = new RowStream.Writer(file, rows.estimatedBytes());
        int tableCount = 0;
        long index = 0;
        for (Bucket bucket : Buckets.ALL) {
            if (tables != null && bucket.equals(Buckets.KEY)) {
                tableCount = tables.write(bucket, new ObservedRows(rows, keys::add), path);
            } else {
                while (rows.next()) {
                    saved.row(rows.key(), rows.value());
                    if (bucket.equals(Buckets.META) && rows.key().equals(Buckets.CONSISTENT_INDEX)) {
                        index = ReceivedSnapshots.index(rows.value());
                    }
                }
            }
            saved.endBucket();
        }
        rows.end();
        saved.end(tableCount);
        return index;
    }

    /** Returns {@link StorageEngine#pageBytes} of the saved rows. */
    static long pageBytes(Path path, StorageEngine engine) throws IOException {
        try (InputStream file = Files.newInputStream(path)) {
            RowStream.Reader rows = new RowStream.Reader(file);
            return Buckets.ALL.stream()
                    .mapToLong(bucket -> engine.pageBytes(rows))
                    .sum();
        }
    }

    /**
     * Verifies the files, and returns the number of tables.
     *
     * @param readsTables whether to verify the tables too
     * @throws SnapshotException if a file is missing or damaged
     */
    static int verify(Path path, StorageEngine engine, boolean readsTables) {
        try (InputStream file = Files.newInputStream(path)) {
            RowStream.Reader rows = new RowStream.Reader(file);
            Buckets.ALL.forEach(bucket -> skip(rows));
            int tableCount = rows.end();
            if (tableCount > 0 && readsTables) {
                tables(engine).verify(path, tableCount);
            }
            return tableCount;
        } catch (IOException | UncheckedIOException | SnapshotException | StorageException e) {
            throw unreadable(path, e);
        }
    }

    private static void skip(Cursor rows) {
        while (rows.next()) {
            rows.value();
        }
    }

    /** Installs files that {@link #verify} has accepted. */
    static void install(
            Path path, int tableCount, StorageEngine engine, SnapshotMark mark, TransferProgress.Step progress) {
        try (InputStream file = Files.newInputStream(path)) {
            RowStream.Reader rows = new RowStream.Reader(file);
            progress.expect(rows.estimatedBytes());
            StoreReplacement replacement = StoreReplacement.begin(engine, mark, bytes -> {});
            for (Bucket bucket : Buckets.ALL) {
                if (tableCount == 0 || !bucket.equals(Buckets.KEY)) {
                    replacement.take(bucket, progress.counting(rows));
                    continue;
                }
                skip(rows);
                if (hasNoKeys(engine)) {
                    tables(engine).adopt(bucket, path, tableCount);
                } else {
                    replacement.take(bucket, progress.counting(tables(engine).scan(path, tableCount)));
                }
            }
            replacement.complete();
        } catch (IOException | UncheckedIOException e) {
            throw unreadable(path, e);
        }
    }

    private static TableFiles tables(StorageEngine engine) {
        return engine.tableFiles()
                .orElseThrow(() -> new SnapshotException(
                        "it was received for another storage engine: convert the store back, and start the"
                                + " member once",
                        null));
    }

    private static SnapshotException unreadable(Path path, Exception cause) {
        return new SnapshotException("cannot read " + path + ": " + FailureText.of(cause), cause);
    }
}
