/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a snapshot that arrived as a {@link RowStream}. Its file {@code rows} has the same form. If the
 * member had no keys, their bucket is in {@link TableFiles} beside that file instead (ADR 0012).
 */
final class ReceivedRows {
    static final String FILE = "rows";

    private ReceivedRows() {}

    static boolean hasNoKeys(StorageEngine engine) {
        try (Cursor keys = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            return !keys.next();
        }
    }

    /**
     * Saves a whole stream, and returns the applied index in it.
     *
     * @param file the file {@link #FILE} in the directory
     * @param tables takes the keys; null to keep them in the file
     */
    static long save(RowStream.Reader rows, OutputStream file, Path folder, @Nullable TableFiles tables)
            throws IOException {
        RowStream.Writer saved = new RowStream.Writer(file, rows.estimatedBytes());
        int tableCount = 0;
        long index = 0;
        for (Bucket bucket : Buckets.ALL) {
            if (tables != null && bucket.equals(Buckets.KEY)) {
                tableCount = tables.write(bucket, rows, folder);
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

    /** Verifies all files, and throws {@link SnapshotException} if one is missing or damaged. */
    static void verify(Path folder, StorageEngine engine) {
        verifyTables(folder, engine, verifyFile(folder));
    }

    /** Returns the number of tables. */
    private static int verifyFile(Path folder) {
        try (InputStream file = Files.newInputStream(folder.resolve(FILE))) {
            RowStream.Reader rows = new RowStream.Reader(file);
            Buckets.ALL.forEach(bucket -> skip(rows));
            return rows.end();
        } catch (IOException | UncheckedIOException | SnapshotException e) {
            throw unreadable(folder, e);
        }
    }

    private static void verifyTables(Path folder, StorageEngine engine, int tableCount) {
        if (tableCount > 0) {
            try (Cursor rows = tables(folder, engine).scan(folder, tableCount)) {
                skip(rows);
            } catch (StorageException e) {
                throw unreadable(folder, e);
            }
        }
    }

    private static void skip(Cursor rows) {
        while (rows.next()) {
            rows.value();
        }
    }

    /**
     * Installs the snapshot, as {@link ReceivedSnapshots#install} describes. Deletes no key before all files are
     * verified.
     */
    static void install(
            Path folder,
            StorageEngine engine,
            SnapshotMark mark,
            TransferProgress.Step progress,
            Consumer<Runnable> around) {
        int tableCount = verifyFile(folder);
        boolean adopts = tableCount > 0 && hasNoKeys(engine);
        if (!adopts) { // otherwise the key index is built from the tables next, which verifies them
            verifyTables(folder, engine, tableCount);
        }
        around.accept(() -> replace(folder, engine, mark, progress, tableCount, adopts));
    }

    private static void replace(
            Path folder,
            StorageEngine engine,
            SnapshotMark mark,
            TransferProgress.Step progress,
            int tableCount,
            boolean adopts) {
        try (InputStream file = Files.newInputStream(folder.resolve(FILE))) {
            RowStream.Reader rows = new RowStream.Reader(file);
            progress.expect(rows.estimatedBytes());
            StoreReplacement replacement = StoreReplacement.begin(engine, mark, bytes -> {});
            for (Bucket bucket : Buckets.ALL) {
                if (tableCount == 0 || !bucket.equals(Buckets.KEY)) {
                    replacement.take(bucket, progress.counting(rows));
                    continue;
                }
                skip(rows);
                if (adopts) {
                    tables(folder, engine).adopt(bucket, folder, tableCount);
                } else {
                    replacement.take(
                            bucket, progress.counting(tables(folder, engine).scan(folder, tableCount)));
                }
            }
            replacement.complete();
        } catch (IOException | UncheckedIOException e) {
            throw unreadable(folder, e);
        }
    }

    private static TableFiles tables(Path folder, StorageEngine engine) {
        return engine.tableFiles()
                .orElseThrow(() -> new SnapshotException(
                        folder + " was received for another storage engine: convert the store back, and start the"
                                + " member once",
                        null));
    }

    private static SnapshotException unreadable(Path folder, Exception cause) {
        return new SnapshotException("cannot read " + folder + ": " + FailureText.of(cause), cause);
    }
}
