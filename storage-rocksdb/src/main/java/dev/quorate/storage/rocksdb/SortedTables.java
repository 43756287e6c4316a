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
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** Writes sorted rows to tables and adds those to a store. They pass neither a memory table nor a merge. */
final class SortedTables {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Options options;
    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer valueBuffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private long rowBytes;

    SortedTables(Options options) {
        this.options = options;
    }

    /** Adds all rows of a cursor to the store in a directory, and returns the length of their keys and values. */
    long add(Families families, Path directory, Bucket bucket, Cursor rows) throws RocksDBException, IOException {
        Path file = directory.resolve("loading.tmp");
        boolean more = rows.next();
        while (more) {
            more = write(bucket, rows, file);
            ingest(families, bucket, List.of(file.toString()), true);
        }
        Files.deleteIfExists(file); // left by a copy
        return rowBytes;
    }

    /** Writes and syncs one table, from the current row of a cursor on. Returns whether rows are left. */
    boolean write(Bucket bucket, Cursor rows, Path file) throws RocksDBException {
        try (EnvOptions writing = new EnvOptions().setBytesPerSync(options.bytesPerSync());
                SstFileWriter table = new SstFileWriter(writing, options)) {
            table.open(file.toString());
            long end = rowBytes + options.targetFileSizeBase();
            boolean more = true;
            while (more && rowBytes < end) {
                put(table, bucket, rows.key(), rows.value());
                more = rows.next();
            }
            table.finish();
            return more;
        }
    }

    /** RocksDB moves a table by a hard link, and copies it instead only after some of the errors that refuse links. */
    static void ingest(Families families, Bucket bucket, List<String> files, boolean move) throws RocksDBException {
        try (IngestExternalFileOptions how = new IngestExternalFileOptions().setMoveFiles(move)) {
            families.db().ingestExternalFile(families.of(bucket), files, how);
        } catch (RocksDBException e) {
            if (!move) {
                throw e;
            }
            ingest(families, bucket, files, false); // reports errors that are not about links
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
