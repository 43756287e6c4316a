/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An index that is built from copied records is the one that a start would build. */
class IndexBuilderTest {
    private static final RangeRequest ALL = RangeRequest.of(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY));

    private final JournalEngine engine = new JournalEngine();
    private final MemoryIndexFile file = new MemoryIndexFile();
    private final MapLeaseAttachments leases = new MapLeaseAttachments();
    private final MvccStore store = MvccStore.open(engine, leases);

    @BeforeEach
    void write() {
        engine.extraBytes = 1 << 30;
        leases.grant(5);
        for (int i = 0; i < 30; i++) {
            WriteBatch batch = new WriteBatch();
            store.writer().begin(batch);
            store.writer()
                    .put(PutRequest.of(Bytes.utf8("key" + i % 7), Bytes.utf8("v" + i))
                            .withLease(i % 2 * 5L));
            engine.write(batch, 0);
            store.writer().publish();
        }
    }

    private IndexBuilder built(long memoryBytesMax, long lastRevision) {
        IndexBuilder builder = new IndexBuilder(memoryBytesMax);
        try (Cursor rows = engine.scan(Buckets.KEY, Bytes.EMPTY, RevisionKeys.of(lastRevision + 1, 0), false)) {
            while (rows.next()) {
                builder.add(rows.key(), rows.value());
            }
        }
        return builder;
    }

    @Test
    void savesKeysAndLeasesIncludingThoseOfLaterRecords() throws IOException {
        built(1 << 30, store.revision() - 2).save(engine, file);

        MapLeaseAttachments loaded = new MapLeaseAttachments();
        loaded.grant(5);
        SavedIndex index = new SavedIndex(engine, loaded, file);
        assertThat(index.revision()).isEqualTo(store.revision());
        assertThat(index.store().range(ALL).kvs())
                .hasSize(7)
                .isEqualTo(store.range(ALL).kvs());
        assertThat(loaded.attached()).isEqualTo(leases.attached());
    }

    @Test
    void givesUpBeyondItsMemory() {
        assertThatThrownBy(() -> built(100, store.revision()).save(engine, file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("heap");
        assertThat(file.content).isEmpty();
    }

    @Test
    void givesUpAtAnInvalidRecord() {
        IndexBuilder builder = built(1 << 30, store.revision());
        builder.add(Bytes.utf8("short"), Bytes.EMPTY);

        assertThatThrownBy(() -> builder.save(engine, file))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("invalid length 5");
        assertThat(file.content).isEmpty();
    }
}
