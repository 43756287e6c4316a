/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader.Cursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** Writes sorted rows to tables and adds those to a store. They pass neither a memory table nor a merge. */
final class SortedTables {
    private static final int BUFFER_BYTES = 64 << 10;

    private final RocksDB db;
    private final Options options;
    private final String file;
    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer valueBuffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private long rowBytes;

    SortedTables(RocksDB db, Options options, Path directory) {
        this.db = db;
        this.options = options;
        this.file = directory.resolve("loading.tmp").toString();
    }

    /** Adds all rows of a cursor, and returns the length of their keys and values. */
    long add(Bucket bucket, Cursor rows) throws RocksDBException, IOException {
        try (EnvOptions writing = new EnvOptions().setBytesPerSync(options.bytesPerSync());
                IngestExternalFileOptions moving = new IngestExternalFileOptions().setMoveFiles(true)) {
            boolean more = rows.next();
            while (more) {
                try (SstFileWriter table = new SstFileWriter(writing, options)) {
                    table.open(file);
                    long end = rowBytes + options.targetFileSizeBase();
                    while (more && rowBytes < end) {
                        put(table, bucket, rows.key(), rows.value());
                        more = rows.next();
                    }
                    table.finish();
                }
                ingest(moving);
            }
        }
        Files.deleteIfExists(Path.of(file)); // left by a copy
        return rowBytes;
    }

    /** RocksDB moves a table by a hard link, and copies it instead only after some of the errors that refuse links. */
    private void ingest(IngestExternalFileOptions moving) throws RocksDBException {
        try {
            db.ingestExternalFile(List.of(file), moving);
        } catch (RocksDBException e) {
            if (!moving.moveFiles()) {
                throw e;
            }
            db.ingestExternalFile(List.of(file), moving.setMoveFiles(false)); // reports errors that are not about links
        }
    }

    private void put(SstFileWriter table, Bucket bucket, Bytes key, Bytes value) throws RocksDBException {
        rowBytes += (long) key.length() + value.length();
        if (key.length() >= BUFFER_BYTES || value.length() > BUFFER_BYTES) {
            table.put(RocksEngine.prefixed(bucket, key), value.toArray());
            return;
        }
        keyBuffer.clear().put((byte) bucket.number()).put(key.sharedArray(), key.sharedOffset(), key.length());
        valueBuffer.clear().put(value.sharedArray(), value.sharedOffset(), value.length());
        table.put(keyBuffer.flip(), valueBuffer.flip());
    }
}
