/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static dev.quorate.api.storage.contract.NumberedBatches.ROWS;
import static dev.quorate.api.storage.contract.NumberedBatches.TURNS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.EngineContext;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.TableFiles;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Stores with one and with two column families. */
final class RocksLayoutTest {
    static final String ONE_FAMILY = "store-rocksdb";
    static final String TWO_FAMILIES = "store-rocksdb2";

    private static final long BUDGET_BYTES = 24 << 20;

    private final NumberedBatches batches = new NumberedBatches(3000);
    private final Random random = new Random(1);

    @TempDir
    private Path work;

    private RocksEngine open(String folder) throws IOException {
        RocksDB.loadLibrary();
        Path directory = Files.createDirectories(work.resolve(folder));
        return RocksEngine.open(
                directory, BUCKETS, RocksEngine.Access.WRITE, EngineContext.STOPPED_CLOCK, Metrics.NONE, BUDGET_BYTES);
    }

    private static Bytes key(int row) {
        return Bytes.utf8("k" + (1000 + row));
    }

    private Bytes noise(int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        return Bytes.wrap(value);
    }

    @ParameterizedTest
    @CsvSource({ONE_FAMILY + ",1", TWO_FAMILIES + ",2"})
    void keepsItsLayoutWhileEmptyAndInACheckpoint(String folder, int families) throws IOException {
        open(folder).close();
        try (RocksEngine engine = open(folder)) {
            batches.write(engine, 1, 30);
            engine.checkpoint(work.resolve("copy"));
        }
        try (RocksEngine copy = open("copy")) {
            assertThat(copy.families().all()).hasSize(families);
            assertThat(batches.check(copy)).isEqualTo(30);
        }
    }

    @Test
    void completesANewStoreThatHasOnlyItsFirstFamily() throws IOException {
        open(ONE_FAMILY).close();
        Path folder = Files.move(work.resolve(ONE_FAMILY), work.resolve(TWO_FAMILIES));
        try (StorageEngine preview =
                new RocksEngineProvider().preview(folder, BUCKETS).orElseThrow()) {
            assertThat(preview.durableMark()).isZero();
        }
        try (RocksEngine engine = open(TWO_FAMILIES)) {
            assertThat(engine.families().all()).hasSize(2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_FAMILY, TWO_FAMILIES})
    void givesItsMemoryTablesHalfOfTheBudget(String folder) throws IOException, RocksDBException {
        try (RocksEngine engine = open(folder)) {
            long bytes = 0;
            for (ColumnFamilyHandle family : engine.families().all()) {
                try (var options = family.getDescriptor().getOptions()) {
                    bytes += options.writeBufferSize() * options.maxWriteBufferNumber();
                }
            }
            assertThat(bytes).isEqualTo(BUDGET_BYTES / 2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {ONE_FAMILY, TWO_FAMILIES})
    void ingestsMeasuresAndDefragmentsEachBucket(String folder) throws IOException {
        try (RocksEngine source = open("source");
                RocksEngine engine = open(folder)) {
            TableFiles tables = engine.tableFiles().orElseThrow();
            for (Bucket bucket : BUCKETS) {
                source.write(new WriteBatch().put(bucket, key(0), noise(99_995)), 1);
                Path base = work.resolve(bucket.name());
                try (Cursor rows = source.scan(bucket, Bytes.EMPTY, null, false)) {
                    tables.adopt(bucket, base, tables.write(bucket, rows, base));
                }
                assertThat(engine.get(bucket, key(0))).isEqualTo(source.get(bucket, key(0)));
            }
            engine.write(new WriteBatch().put(ROWS, key(1), noise(99_995)), 0); // has no mark, so the rows are counted
        }
        try (RocksEngine engine = open(folder)) {
            assertThat(engine.uncompressedSize()).isEqualTo(400_000);
            assertThat(engine.sizeInUse()).isBetween(400_000L, 420_000L);
            BUCKETS.forEach(bucket -> engine.write(new WriteBatch().delete(bucket, key(0)), 1));
            engine.compact();
            assertThat(engine.sizeOnDisk()).isBetween(100_000L, 110_000L);
        }
    }

    @Test
    void flushesBothFamiliesWhenOneIsFull() throws IOException {
        for (Bucket full : List.of(ROWS, TURNS)) {
            try (RocksEngine engine = open(full.name())) {
                engine.write(new WriteBatch().put(ROWS, key(0), key(0)).put(full, key(1), noise(4 << 20)), 1);
                engine.write(new WriteBatch(), 2);
                Conditions.await("the flush", () -> engine.durableMark() == 1);
                assertThat(engine.db().getLiveFilesMetaData()).hasSize(2);
            }
        }
    }

    /** A manifest begins with the tables of one family after the other, and each flush adds a record per family. */
    @Test
    @Tag("slow")
    void readsWholeBatchesWhereverTheManifestEnds() throws IOException {
        for (int start = 0; start < 2; start++) {
            try (RocksEngine engine = open(TWO_FAMILIES)) {
                batches.write(engine, 5L * start + 1, 5L * start + 5);
            }
        }
        Path folder = work.resolve(TWO_FAMILIES);
        Path manifest =
                folder.resolve(Files.readString(folder.resolve("CURRENT")).strip());
        byte[] whole = Files.readAllBytes(manifest);
        Set<Long> marks = new HashSet<>();
        for (int length = whole.length; length > 0; length -= 7) { // a record is longer than that
            Files.write(manifest, Arrays.copyOf(whole, length));
            try (StorageEngine engine = new RocksEngineProvider().openReadOnly(folder, BUCKETS)) {
                assertThat(batches.check(engine)).isEqualTo(engine.durableMark());
                marks.add(engine.durableMark());
            } catch (StorageException e) {
                assertThat(e).hasMessageContaining("cannot open the store");
            }
        }
        assertThat(marks).containsExactlyInAnyOrder(5L, 10L);
    }

    @Test
    @Tag("slow")
    void rewritesRevisionsOnlyToJoinManySmallTables() throws IOException {
        try (RocksEngine engine = open(TWO_FAMILIES)) {
            for (int row = 1; row <= 100; row++) {
                engine.write(new WriteBatch().put(ROWS, key(row), key(row)).put(TURNS, key(0), key(row)), row);
                engine.flush();
                Conditions.await(
                        "the merges",
                        () -> engine.db()
                                        .getColumnFamilyMetaData()
                                        .levels()
                                        .get(0)
                                        .files()
                                        .size()
                                < 4);
                assertThat(engine.db().getColumnFamilyMetaData().fileCount()).isBetween(row <= 32 ? row : 1L, 40L);
            }
            for (int row = 1; row <= 100; row++) {
                assertThat(engine.get(ROWS, key(row))).isEqualTo(key(row));
            }
            assertThat(engine.uncompressedSize()).isEqualTo(101 * 10);
        }
    }
}
