/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Interleaves the scans and steps of compactions with writes, further compactions, crashes and snapshots, while another
 * thread reads. The model keeps every row, and compacts all at once.
 */
class CompactionModelTest {
    private static final int ACTIONS = 1500;

    private final StoreFixture fixture = new StoreFixture();

    /** All rows that were ever written. */
    private final NavigableMap<Bytes, Bytes> history = new ConcurrentSkipListMap<>();

    /** The rows that the finished compactions have left. */
    private final NavigableMap<Bytes, Bytes> rows = new TreeMap<>();

    private final NavigableMap<Long, List<Long>> hashes = new ConcurrentSkipListMap<>();
    private final Deque<Scheduled> scheduled = new ArrayDeque<>();
    private volatile MvccStore store = fixture.store;
    private volatile long recordedRevision = 1;
    private final Tally<Check> tally = new Tally<>(Check.class);
    private volatile boolean done;
    private @Nullable Runnable scan; // handed out, but not run yet
    private long finished = -1;
    private long compacted = -1;

    private record Scheduled(long revision, boolean hashed) {}

    /** The conditional rules. */
    private enum Check {
        ROWS,
        CURRENT_HASH
    }

    @Test
    void leavesTheRowsAndHashesOfTheModelWithOneSeed() throws Exception {
        run(TestSeed.VALUE);
    }

    @Test
    @Tag("slow")
    void leavesTheRowsAndHashesOfTheModel() {
        int seeds = Integer.getInteger("compaction.seeds", 20);
        Tally.requireEach(Check.class, seeds, seeds, seed -> new CompactionModelTest().run(seed));
    }

    private Tally<Check> run(long seed) throws Exception {
        Random random = new Random(seed);
        int keys = 1 + random.nextInt(seed % 3 == 0 ? 4 : 40);
        // Odd seeds leave the hashes deferred over many compactions.
        CompletableFuture<Void> reader = CompletableFuture.runAsync(
                () -> read(new Random(-seed), seed % 2 == 0), task -> new Thread(task, "reader").start());
        try {
            for (int i = 0; i < ACTIONS; i++) {
                act(random, keys);
            }
            while (!scheduled.isEmpty()) {
                advance(random);
            }
            compareHashes();
            return tally;
        } finally {
            done = true;
            reader.get(1, TimeUnit.MINUTES);
        }
    }

    private void act(Random random, int keys) {
        int kind = random.nextInt(1000);
        if (kind < 300) {
            write(random, keys);
        } else if (kind < (scheduled.isEmpty() ? 380 : 310)) {
            compact(store.revision() - (random.nextBoolean() ? 0 : random.nextInt(6)));
        } else if (kind < 991) {
            advance(random);
        } else if (kind < 995) {
            compareHashes();
        } else if (kind < 998) {
            install(random);
        } else {
            crash();
        }
    }

    private void write(Random random, int keys) {
        fixture.apply(writer -> writer.inOneRevision(() -> {
            for (int i = random.nextInt(3); i >= 0; i--) {
                Bytes key = Bytes.utf8("k" + random.nextInt(keys));
                int kind = random.nextInt(100);
                if (kind < 80) {
                    writer.put(PutRequest.of(key, Bytes.utf8("v".repeat(random.nextInt(300)))));
                } else {
                    writer.deleteRange(
                            DeleteRangeRequest.of(new KeyRange(key, kind < 99 ? Bytes.EMPTY : KeyRange.FROM_KEY)));
                }
            }
            return "";
        }));
        store.writer().takeChanges();
        Map<Bytes, Bytes> added = stored().tailMap(RevisionKeys.of(recordedRevision + 1, 0));
        history.putAll(added);
        rows.putAll(added);
        recordedRevision = store.revision();
    }

    private void compact(long revision) {
        if (revision > compacted) {
            fixture.apply(writer -> writer.compact(new CompactionRequest(revision, false)));
            scheduled.add(new Scheduled(revision, true));
            compacted = revision;
        }
    }

    /** Either runs the scan, or writes its result and takes the next one. */
    private void advance(Random random) {
        if (scan != null) {
            scan.run();
            scan = null;
            return;
        }
        WriteBatch batch = new WriteBatch();
        store.writer().compactionStep(batch, 1 + random.nextInt(8));
        fixture.write(batch);
        if (tally.applies(Check.ROWS, store.writer().compactedRevision() != finished)) {
            finish(scheduled.remove());
            assertThat(stored()).isEqualTo(rows);
            assertThat(fixture.engine.get(Buckets.META, Buckets.FINISHED_COMPACT_REVISION))
                    .isEqualTo(RevisionKeys.of(finished, 0));
        }
        assertThat(store.writer().compactionPending()).isEqualTo(!scheduled.isEmpty());
        scan = store.writer().compactionScan(1 + random.nextInt(8), 200L * random.nextInt(10) * random.nextInt(1, 10));
    }

    private void finish(Scheduled compaction) {
        long revision = compaction.revision();
        Set<Bytes> kept = new HashSet<>(live(revision).values());
        rows.keySet().stream()
                .filter(key -> RevisionKeys.isTombstone(key) && RevisionKeys.main(key) == revision)
                .forEach(kept::add);
        if (compaction.hashed()) {
            hashes.put(revision, List.of(hash(rows, kept, finished, revision), finished));
            if (hashes.size() > 10) {
                hashes.pollFirstEntry();
            }
        }
        rows.keySet().removeIf(key -> RevisionKeys.main(key) <= revision && !kept.contains(key));
        finished = revision;
    }

    private void crash() {
        fixture.reopen();
        hashes.clear();
        store = fixture.store;
        scan = null;
        resume();
        assertThat(store.revision()).isEqualTo(recordedRevision);
        compareRange(store, recordedRevision);
    }

    /** Installs the store of a member that has not begun the pending compactions, or has finished them. */
    private void install(Random random) {
        while (random.nextBoolean() && !scheduled.isEmpty()) {
            finish(new Scheduled(scheduled.remove().revision(), false));
        }
        WriteBatch batch = new WriteBatch();
        stored().keySet().stream().filter(key -> !rows.containsKey(key)).forEach(key -> batch.delete(Buckets.KEY, key));
        rows.forEach((key, value) -> batch.put(Buckets.KEY, key, value));
        if (finished >= 0) {
            batch.put(Buckets.META, Buckets.FINISHED_COMPACT_REVISION, RevisionKeys.of(finished, 0));
        }
        store.writer().replace(() -> {
            fixture.write(batch);
            if (scan != null && random.nextBoolean()) {
                advance(random);
            }
        });
        resume();
    }

    /** Storage knows only the last scheduled compaction. */
    private void resume() {
        scheduled.clear();
        if (compacted > finished) {
            scheduled.add(new Scheduled(compacted, false));
        }
    }

    private void compareHashes() {
        hashes.forEach((revision, hash) -> assertThat(hashOf(store.hashKv(revision)))
                .as("compaction of %d", revision)
                .isEqualTo(hash));
        assertThat(store.compactionHashes()).hasSameSizeAs(hashes.keySet());
        if (hashes.containsKey(0L)) {
            return; // a request for revision 0 gets the hash of that compaction, compared above
        }
        Set<Bytes> live = new HashSet<>(live(recordedRevision).values());
        // Otherwise the hash depends on the progress, as in etcd.
        if (tally.applies(Check.CURRENT_HASH, !live.isEmpty() || scheduled.isEmpty())) {
            assertThat(hashOf(store.hashKv(0)))
                    .isEqualTo(List.of(hash(rows, live, compacted, recordedRevision), compacted));
        }
    }

    private static List<Long> hashOf(HashKvResponse response) {
        return List.of((long) response.hash(), response.compactRevision());
    }

    private static long hash(Map<Bytes, Bytes> rows, Set<Bytes> kept, long compact, long revision) {
        CRC32C crc = new CRC32C();
        crc.update(Bytes.utf8("key").toArray());
        rows.forEach((key, value) -> {
            long main = RevisionKeys.main(key);
            boolean dead = main <= compact && !kept.isEmpty() && !kept.contains(key);
            if (main <= revision && !dead && !(main == compact && RevisionKeys.isTombstone(key))) {
                crc.update(key.toArray());
                crc.update(value.toArray());
            }
        });
        return (int) crc.getValue();
    }

    /** Returns the row of each key that exists at a revision. */
    private Map<Bytes, Bytes> live(long revision) {
        Map<Bytes, Bytes> live = new TreeMap<>();
        history.headMap(RevisionKeys.of(revision + 1, 0))
                .forEach((row, value) -> live.put(RecordCodec.key(value), row));
        live.values().removeIf(RevisionKeys::isTombstone);
        return live;
    }

    private NavigableMap<Bytes, Bytes> stored() {
        NavigableMap<Bytes, Bytes> stored = new TreeMap<>();
        try (StorageReader.Cursor cursor = fixture.engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                stored.put(cursor.key(), cursor.value());
            }
        }
        return stored;
    }

    private void compareRange(MvccStore from, long revision) {
        RangeResponse response = from.range(
                RangeRequest.builder(KvHasher.ALL_KEYS).revision(revision).build());
        List<Bytes> records = new ArrayList<>();
        for (KeyValue pair : response.kvs()) {
            records.add(pair.encode());
        }
        assertThat(records)
                .isEqualTo(live(revision).values().stream().map(history::get).toList());
    }

    private void read(Random random, boolean asksForHashes) {
        while (!done) {
            MvccStore from = store;
            try {
                compareRange(from, Math.max(1, recordedRevision - random.nextInt(8)));
                Map.Entry<Long, List<Long>> hash = hashes.lastEntry();
                if (asksForHashes && hash != null) {
                    from.hashKv(hash.getKey()); // completes deferred hashes beside the deletions
                }
            } catch (RuntimeException | AssertionError e) {
                boolean expected = e instanceof StoreReplacedException
                        || (e instanceof EtcdException known && known.is(EtcdError.COMPACTED));
                if (!expected && from.equals(store)) { // a store that has crashed does not follow its rows
                    throw e;
                }
            }
        }
    }
}
