/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Ascending keys with one mark, as a restore writes them. */
class BulkLoadTest {
    private static final Bucket ROWS = new Bucket("rows", 1);
    private static final long MARK = 7;

    @Test
    void writesTablesThatDoNotOverlap(@TempDir Path folder) throws RocksDBException {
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
