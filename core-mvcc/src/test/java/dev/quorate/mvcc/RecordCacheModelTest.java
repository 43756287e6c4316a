/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A store with a cache gives the responses of one without, also those that it has given earlier, within its memory. */
class RecordCacheModelTest {
    private static final KeyRange ALL = KeyRange.prefix(Bytes.utf8("k"));

    private final Random random = TestSeed.random();
    private final StoreFixture cached = new StoreFixture();
    private final StoreFixture plain = new StoreFixture();

    private PutRequest put(int keys) {
        byte[] value = new byte[random.nextBoolean() ? random.nextInt(100) : random.nextInt(6000)];
        random.nextBytes(value);
        return PutRequest.of(key(keys), Bytes.wrap(value));
    }

    private Bytes key(int keys) {
        return Bytes.utf8("k" + random.nextInt(keys));
    }

    private void onBoth(Function<MvccWriter, Object> entry) {
        assertThat(cached.apply(entry)).isEqualTo(plain.apply(entry));
        cached.store.writer().takeChanges();
        plain.store.writer().takeChanges();
    }

    @ParameterizedTest
    @ValueSource(ints = {512 << 10, 8 << 20})
    @Tag("slow")
    void agreesUnderUpdatesDeletionsCompactionsAndReceivedSnapshots(int bytes) {
        MemoryShare share = new MemoryShare(2L * bytes);
        cached.store.cacheRecords(share, bytes);
        IdentityHashMap<RangeResponse, Bytes> held = new IdentityHashMap<>();
        for (int step = 0; step < 3000; step++) {
            long oldest = Math.max(1, plain.store.compactRevision());
            long revision = oldest + random.nextLong(plain.store.revision() - oldest + 1);
            int kind = random.nextInt(200);
            if (kind == 0) {
                receiveSnapshot();
            } else if (kind < 3 && revision > oldest) {
                onBoth(writer -> writer.compact(new CompactionRequest(revision, false)));
                cached.compactAll();
                plain.compactAll();
            } else if (kind < 15) {
                DeleteRangeRequest deletion = DeleteRangeRequest.of(KeyRange.prefix(key(200)));
                onBoth(writer -> writer.deleteRange(deletion));
            } else if (kind < 150) {
                List<PutRequest> puts = List.of(put(200), put(200));
                onBoth(writer -> puts.stream()
                        .map(one -> List.of(writer.put(one), writer.view().range(RangeRequest.of(one.key()))))
                        .toList());
            } else {
                RangeRequest range = RangeRequest.builder(ALL)
                        .revision(random.nextBoolean() ? 0 : revision)
                        .build();
                held.put(
                        cached.store.range(range),
                        plain.store.range(range).kvs().packed());
                Bytes key = key(200);
                assertThat(cached.store.recordAt(key, revision)).isEqualTo(plain.store.recordAt(key, revision));
            }
            assertThat(share.usedBytes()).isLessThanOrEqualTo(bytes);
            if (held.size() == 20) {
                held.forEach((response, expected) ->
                        assertThat(response.kvs().packed()).isEqualTo(expected));
                held.clear();
            }
        }
    }

    /** The snapshot has other values at the same revisions, as it has for a member that is repaired. */
    private void receiveSnapshot() {
        WriteBatch batch = new WriteBatch();
        try (StorageReader.Cursor rows = plain.engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (rows.next()) {
                KeyValue old = KeyValue.decode(rows.value());
                if (old.version() > 0) {
                    KeyValue other = new KeyValue(
                            old.key(), old.createRevision(), old.modRevision(), old.version(), put(1).value(), 0);
                    batch.put(Buckets.KEY, rows.key(), other.encode());
                }
            }
        }
        for (StoreFixture member : List.of(cached, plain)) {
            member.store.writer().replace(() -> member.write(batch));
        }
    }

    /** The records share one array, so the test needs little memory. */
    @ParameterizedTest
    @CsvSource({"0, 700", "100, 400", "600, 600"})
    void fillsWhatTheEngineAndTheAuditLogLeaveOfTheShare(long engineMebibytes, long usedMebibytes) {
        MemoryShare share = new MemoryShare(800 << 20);
        share.take(engineMebibytes << 20);
        cached.store.cacheRecords(share);

        Bytes record = Bytes.wrap(new byte[1 << 20]);
        for (int main = 1; main <= 1000; main++) {
            cached.store.cache().inherit(main, 0, record);
        }

        assertThat(share.usedBytes()).isBetween((usedMebibytes - 2) << 20, usedMebibytes << 20);
    }

    @Test
    void keepsAKeyCachedThroughUpdatesAndReleasesWhatIsOutdated() {
        MemoryShare share = new MemoryShare(256 << 20);
        cached.store.cacheRecords(share);
        long empty = share.usedBytes();
        cached.put("k", "first");
        cached.range("k", "l");
        cached.range("k", "l");

        long revision = 0;
        for (int i = 0; i < 2000; i++) {
            revision = cached.put("k", "v".repeat(3000));
        }

        Bytes record = cached.store.cache().get(revision, 0);
        assertThat(cached.range("k", "l").kvs().parts())
                .anySatisfy(part -> assertThat(part).isSameAs(record));
        assertThat(cached.store.recordAt(Bytes.utf8("k"), revision - 1))
                .isSameAs(cached.store.cache().get(revision - 1, 0));
        assertThat(share.usedBytes() - empty).isLessThan(1 << 20);
    }
}
