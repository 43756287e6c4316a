/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static dev.quorate.api.storage.contract.NumberedBatches.ROWS;
import static dev.quorate.api.storage.contract.NumberedBatches.TURNS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The size of the tables, and reads from a table that is damaged while the store is open. */
class RocksTablesTest {
    private static final int COUNT = 300;
    private static final int VALUE_BYTES = 1000;

    @TempDir
    private Path directory;

    private final List<Bytes> keys = new ArrayList<>();
    private final List<Bytes> values = new ArrayList<>();

    /** Opens a store with one table, whose values are one third random. */
    private RocksEngine filled() {
        Random random = new Random(1);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < COUNT; i++) {
            byte[] noise = new byte[VALUE_BYTES / 3];
            random.nextBytes(noise);
            keys.add(Bytes.utf8("k" + (1000 + i)));
            values.add(Bytes.wrap(noise).concat(Bytes.utf8("v".repeat(VALUE_BYTES - noise.length))));
            batch.put(ROWS, keys.get(i), values.get(i));
        }
        RocksEngine engine = (RocksEngine) new RocksEngineProvider().open(directory, BUCKETS);
        engine.write(batch, 1);
        engine.flush();
        return engine;
    }

    @Test
    void compressesNewTables() {
        try (RocksEngine engine = filled()) {
            assertThat(engine.sizeOnDisk()).isLessThan(COUNT * VALUE_BYTES * 45 / 100);
        }
    }

    @Test
    void mergesEachBucketIntoTablesOfItsOwn() {
        try (RocksEngine engine = filled()) {
            engine.write(new WriteBatch().put(TURNS, keys.get(0), Bytes.EMPTY), 2);
            engine.compact();
            assertThat(engine.db().getLiveFilesMetaData())
                    .hasSize(3)
                    .allMatch(table -> table.smallestKey()[0] == table.largestKey()[0]);
        }
    }

    @Test
    void reportsATableThatIsDamagedWhileItIsOpen() throws IOException {
        try (RocksEngine engine = filled()) {
            try (RandomAccessFile table = table(engine)) {
                table.seek(table.length() / 2);
                table.write(new byte[16]);
            }
            assertReadsUpToTheDamage(engine, true);
        }
    }

    @Test
    void reportsATableThatIsTruncatedWhileItIsOpen() throws IOException {
        try (RocksEngine engine = filled()) {
            try (RandomAccessFile table = table(engine)) {
                table.setLength(table.length() / 2);
            }
            assertReadsUpToTheDamage(engine, false);
        }
    }

    /** A failed merge in the background reaches the writer in the same way. */
    @Test
    void reportsAChecksumFailureOfAMergeToLaterWrites() throws IOException {
        try (RocksEngine engine = filled()) {
            try (RandomAccessFile table = table(engine)) {
                table.seek(table.length() / 2);
                table.write(new byte[16]);
            }
            assertThatThrownBy(engine::compact).matches(ChecksumException::isIn);
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThatThrownBy(() -> engine.write(new WriteBatch(), 2)).matches(ChecksumException::isIn);
            }
        }
    }

    /** RocksDB parses the properties of a table before it verifies their checksum. */
    @Test
    void reportsAGarbledPropertyAsAChecksumFailure() throws IOException {
        Path file;
        try (RocksEngine engine = filled()) {
            file = Path.of(directory + engine.db().getLiveFilesMetaData().get(0).fileName());
        }
        byte[] table = Files.readAllBytes(file);
        table[new String(table, StandardCharsets.ISO_8859_1).indexOf("raw.key.size")] = 'a';
        Files.write(file, table);
        assertThatThrownBy(() -> new RocksEngineProvider().open(directory, BUCKETS))
                .matches(ChecksumException::isIn);
    }

    @Test
    void reportsNoChecksumFailureForAMissingTableOrANewerFormat() throws IOException {
        Path file;
        try (RocksEngine engine = filled()) {
            file = Path.of(directory + engine.db().getLiveFilesMetaData().get(0).fileName());
        }
        byte[] whole = Files.readAllBytes(file);
        whole[whole.length - 12] = 99; // the format version, before the magic number
        Files.write(file, whole);
        assertThatThrownBy(this::open).isInstanceOf(StorageException.class).matches(e -> !ChecksumException.isIn(e));
        Files.delete(file);
        assertThatThrownBy(this::open).isInstanceOf(StorageException.class).matches(e -> !ChecksumException.isIn(e));
    }

    private void open() {
        new RocksEngineProvider().open(directory, BUCKETS).close();
    }

    private RandomAccessFile table(RocksEngine engine) throws IOException {
        return new RandomAccessFile(
                directory + engine.db().getLiveFilesMetaData().get(0).fileName(), "rw");
    }

    /** Reads as a range does: ahead as far as possible, then singly. */
    private void assertReadsUpToTheDamage(RocksEngine engine, boolean garbled) {
        List<Bytes> read = new ArrayList<>();
        assertThatThrownBy(() -> {
                    read.addAll(engine.readAhead(ROWS, keys));
                    keys.subList(read.size(), COUNT).forEach(key -> read.add(engine.get(ROWS, key)));
                })
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("cannot read the store in " + directory)
                .matches(e -> ChecksumException.isIn(e) == garbled);
        assertThat(read).isEqualTo(values.subList(0, read.size()));
    }
}
