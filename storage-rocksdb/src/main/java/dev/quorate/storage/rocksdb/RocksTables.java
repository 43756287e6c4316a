/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.TableProperties;

/** Tables {@code base.0.sst}, {@code base.1.sst} and so on. The store adopts them by hard links. */
final class RocksTables implements TableFiles {
    private final RocksEngine engine;
    private final Path store;

    RocksTables(RocksEngine engine, Path store) {
        this.engine = engine;
        this.store = store;
    }

    private static Path file(Path base, String suffix) {
        return base.resolveSibling(base.getFileName() + "." + suffix);
    }

    private static Path table(Path base, int number) {
        return file(base, number + ".sst");
    }

    @Override
    public boolean canShare(Path base) {
        try {
            Files.delete(Files.createLink(file(base, "probe"), store.resolve("CURRENT")));
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false; // another mount, or a file system without hard links
        }
    }

    @Override
    public int write(Bucket bucket, Cursor rows, Path base) {
        try (Options options = engine.copyOptions()) {
            SortedTables tables = new SortedTables(options);
            int count = 0;
            boolean more = rows.next();
            while (more) {
                more = tables.write(bucket, rows, table(base, count++));
            }
            return count;
        } catch (RocksDBException e) {
            throw new StorageException("cannot write a table of " + base + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void verify(Path base, int count) {
        try (Options options = engine.copyOptions()) {
            for (int i = 0; i < count; i++) {
                try (SstFileReader reader = new SstFileReader(options)) {
                    reader.open(table(base, i).toString());
                    reader.verifyChecksum();
                }
            }
        } catch (RocksDBException e) {
            throw unreadable(base, e);
        }
    }

    @Override
    public void adopt(Bucket bucket, Path base, int count) {
        List<String> links = new ArrayList<>();
        long rowBytes = 0;
        boolean linked = true;
        try (Options options = engine.copyOptions()) {
            for (int i = 0; i < count; i++) {
                Path table = table(base, i);
                try (SstFileReader reader = new SstFileReader(options)) {
                    reader.open(table.toString());
                    TableProperties sums = reader.getTableProperties();
                    rowBytes +=
                            RocksEngine.rowBytes(sums.getRawKeySize(), sums.getRawValueSize(), sums.getNumEntries());
                }
                Path link = file(base, i + ".link"); // RocksDB deletes the name that it is given
                linked = linked && tryLink(link, table);
                links.add((linked ? link : table).toString());
            }
        } catch (RocksDBException e) {
            throw unreadable(base, e);
        }
        if (count > 0) {
            engine.ingest(bucket, links, linked, rowBytes);
        }
    }

    private static boolean tryLink(Path link, Path table) {
        try {
            Files.deleteIfExists(link);
            Files.createLink(link, table);
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false; // the directory was moved to another file system, so the tables are copied
        }
    }

    private static StorageException unreadable(Path base, RocksDBException e) {
        return new StorageException(
                "cannot read the tables of " + base + ": " + e.getMessage(), RocksEngine.classified(e));
    }

    @Override
    public Cursor scan(Path base, int count) {
        return new Rows(engine.copyOptions(), base, count);
    }

    /** Rows of all tables, of which one is open at a time. */
    private static final class Rows implements Cursor {
        private final Options options;
        private final ReadOptions reading = new ReadOptions().setFillCache(false);
        private final Path base;
        private final int count;
        private int opened;
        private @Nullable SstFileReader reader;
        private @Nullable SstFileReaderIterator iterator;
        private Bytes key = Bytes.EMPTY;
        private Bytes value = Bytes.EMPTY;

        Rows(Options options, Path base, int count) {
            this.options = options;
            this.base = base;
            this.count = count;
        }

        @Override
        public boolean next() {
            try {
                SstFileReaderIterator rows = iterator;
                while (rows == null || !rows.isValid()) {
                    if (rows != null) {
                        rows.status();
                    }
                    if (opened == count) {
                        return false;
                    }
                    rows = openNext();
                }
                byte[] prefixed = rows.key();
                key = Bytes.wrap(prefixed, 1, prefixed.length - 1);
                value = Bytes.wrap(rows.value());
                rows.next();
                return true;
            } catch (RocksDBException e) {
                throw unreadable(base, e);
            }
        }

        private SstFileReaderIterator openNext() throws RocksDBException {
            closeTable();
            SstFileReader table = new SstFileReader(options);
            reader = table;
            table.open(table(base, opened++).toString());
            SstFileReaderIterator rows = table.newIterator(reading);
            iterator = rows;
            rows.seekToFirst();
            return rows;
        }

        private void closeTable() {
            if (iterator != null) {
                iterator.close();
                iterator = null;
            }
            if (reader != null) {
                reader.close();
                reader = null;
            }
        }

        @Override
        public Bytes key() {
            return key;
        }

        @Override
        public Bytes value() {
            return value;
        }

        @Override
        public void close() {
            closeTable();
            reading.close();
            options.close();
        }
    }
}
