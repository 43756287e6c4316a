/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Ascending keys with one mark, as a restore or a conversion writes them. */
class BulkLoadTest {
    private static final Bucket ROWS = new Bucket("rows", 1);
    private static final long MARK = 7;

    /** Rows around the size of the buffers, and enough of them for two tables. */
    @Test
    void loadsRowsIntoTablesOfTheLastLevel(@TempDir Path source, @TempDir Path folder) {
        int count = 1100;
        Bytes noise = Bytes.utf8("abcdefg".repeat(10_000));
        try (StorageEngine from = new RocksEngineProvider().open(source, List.of(ROWS));
                StorageEngine engine = new RocksEngineProvider().open(folder, List.of(ROWS))) {
            for (int i = 0; i < count; i++) {
                from.write(new WriteBatch().put(ROWS, key(i), noise.slice(0, length(i))), MARK);
            }
            try (Cursor rows = from.scan(ROWS, Bytes.EMPTY, null, false)) {
                engine.load(ROWS, rows, MARK);
            }
        }

        try (RocksEngine engine = (RocksEngine) new RocksEngineProvider().open(folder, List.of(ROWS));
                Cursor rows = engine.scan(ROWS, Bytes.EMPTY, null, false)) {
            for (int i = 0; i < count; i++) {
                assertThat(rows.next()).isTrue();
                assertThat(rows.key()).isEqualTo(key(i));
                assertThat(rows.valueLength()).isEqualTo(length(i));
                assertThat(rows.value()).isEqualTo(noise.slice(0, length(i)));
            }
            assertThat(rows.next()).isFalse();
            assertThat(engine.durableMark()).isEqualTo(MARK);
            assertThat(engine.sizeInUse()).isGreaterThan(engine.sizeOnDisk() * 9 / 10);
            assertThat(engine.db().getLiveFilesMetaData())
                    .filteredOn(table -> table.level() > 0)
                    .hasSize(2);
        }
    }

    private static Bytes key(int row) {
        return Bytes.utf8("k" + (10_000 + row));
    }

    private static int length(int row) {
        return row == 0 ? 0 : 65_000 + row;
    }

    @Test
    void writesTablesThatDoNotOverlap(@TempDir Path member) throws IOException, RocksDBException {
        Path folder = Files.createDirectory(member.resolve(RocksLayoutTest.ONE_FAMILY));
        for (String key : List.of("a", "b")) {
            try (StorageEngine engine = new RocksEngineProvider().open(folder, List.of(ROWS))) {
                engine.write(new WriteBatch().put(ROWS, Bytes.utf8(key), Bytes.EMPTY), MARK);
                engine.flush();
                assertThat(engine.durableMark()).isEqualTo(MARK);
            }
        }

        try (RocksOptions options = new RocksOptions(1 << 30);
                RocksDB db = RocksDB.openReadOnly(options.options(), folder.toString())) {
            assertThat(db.getLiveFilesMetaData())
                    .extracting(LiveFileMetaData::smallestKey)
                    .containsExactlyInAnyOrder(new byte[] {0}, new byte[] {1, 'b'});
        }
    }
}
