/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Whatever happens to a store and to its saved index, the store after a start equals the one from all records. The
 * property {@code quorate.index.seeds} sets the length of the run.
 */
class SavedIndexModelTest {
    private static final int ROUNDS = 40;
    private static final int LEASES = 3;
    private static final KeyRange ALL = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);

    /** An event between two runs. */
    private enum Fault {
        NONE,
        CHANGED_BYTE,
        TRUNCATED,
        EXTENDED,
        OLDER_FILE,
        OLDER_STORE,
        /** The store is replaced by one with the same beginning and another continuation. */
        OTHER_HISTORY,
        /** As before, but the histories differ in a single key: revisions and last records are equal. */
        TWIN_HISTORY,
        /** A program that knows no stamp writes and compacts. */
        OTHER_PROGRAM
    }

    private final MemoryIndexFile file = new MemoryIndexFile();
    private final List<byte[]> olderFiles = new ArrayList<>();
    private JournalEngine engine = new JournalEngine();
    private Random random = new Random(0);

    /** Revision of the last complete save that no fault or snapshot has followed; else 0. */
    private long savedRevision;

    static LongStream seeds() {
        return TestSeed.range(Long.getLong("quorate.index.seeds", 8));
    }

    @Test
    void equalsTheIndexOfAllRecordsWithOneSeed() throws IOException {
        equalsTheIndexOfAllRecords(TestSeed.VALUE);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void equalsTheIndexOfAllRecords(long seed) throws IOException {
        random = new Random(seed);
        int caughtUp = 0;
        int intactSaves = 0;
        Set<Fault> refused = EnumSet.noneOf(Fault.class);
        Fault fault = Fault.NONE;
        for (int round = 0;
                round < ROUNDS || caughtUp == 0 || intactSaves == 0 || refused.size() < Fault.values().length;
                round++) {
            assertThat(round).as("rounds, with refusals after %s", refused).isLessThan(20 * ROUNDS);
            MapLeaseAttachments leases = leases();
            SavedIndex index = new SavedIndex(engine, leases, file);
            long used = index.revision();
            assertThat(engine.scannedFrom).isEqualTo(used == 0 ? Bytes.EMPTY : RevisionKeys.of(used + 1, 0));
            if (savedRevision > 0) {
                intactSaves++;
                assertThat(used).isEqualTo(index.store().compactRevision() <= savedRevision ? savedRevision : 0);
            }
            caughtUp += used > 0 && used < index.store().revision() ? 1 : 0;
            if (index.rejection() != null) {
                refused.add(fault);
            }
            compare(index.store(), leases);

            run(index, leases);
            compare(index.store(), leases);
            engine = engine.crash(random);
            fault = random.nextBoolean() ? Fault.NONE : Fault.values()[random.nextInt(Fault.values().length)];
            inject(fault);
        }
    }

    private static MapLeaseAttachments leases() {
        MapLeaseAttachments leases = new MapLeaseAttachments();
        LongStream.rangeClosed(1, LEASES).forEach(leases::grant);
        return leases;
    }

    private void compare(MvccStore store, MapLeaseAttachments leases) {
        MapLeaseAttachments scannedLeases = leases();
        MvccStore scanned = MvccStore.open(engine, scannedLeases);
        assertThat(store.revision()).isEqualTo(scanned.revision());
        assertThat(store.compactRevision()).isEqualTo(scanned.compactRevision());
        assertThat(store.recordBytesMax()).isGreaterThanOrEqualTo(scanned.recordBytesMax());
        assertThat(leases.attached()).isEqualTo(scannedLeases.attached());
        assertThat(store.hashKv(0)).isEqualTo(scanned.hashKv(0));
        for (long at = Math.max(1, store.compactRevision()); at <= store.revision(); at++) {
            RangeRequest.Builder all = RangeRequest.builder(ALL).revision(at);
            RangeRequest request = all.countOnly(at < store.revision() && random.nextInt(16) > 0)
                    .build();
            assertThat(store.range(request)).isEqualTo(scanned.range(request));
        }
    }

    /** Writes continue between a copy and its save, and the run may end before the save. */
    private void run(SavedIndex index, MapLeaseAttachments leases) throws IOException {
        SavedIndex.@Nullable Copy copy = null;
        long copiedRevision = 0;
        for (int steps = random.nextInt(40); steps > 0; steps--) {
            int kind = random.nextInt(120);
            if (kind == 0) {
                install(index.store(), leases);
                savedRevision = 0;
                copiedRevision = 0;
            } else if (kind > 20) {
                change(engine, index.store(), random);
            } else if (copy == null) {
                if (random.nextBoolean()) {
                    index.deleteIfInvalid();
                }
                copy = index.copy();
                copiedRevision = index.store().revision();
            } else {
                file.full = random.nextInt(5) == 0;
                try {
                    copy.save();
                    savedRevision = copiedRevision;
                    olderFiles.add(file.content);
                } catch (IOException e) {
                    assertThat(file.full).isTrue();
                }
                copy = null;
            }
        }
    }

    private static void change(JournalEngine target, MvccStore store, Random random) {
        MvccWriter writer = store.writer();
        WriteBatch batch = new WriteBatch();
        int kind = random.nextInt(40);
        if (kind < 10 && writer.compactionPending()) {
            int limit = 1 + random.nextInt(200);
            writer.compactionScan(limit, Long.MAX_VALUE).run();
            writer.compactionStep(batch, limit);
            target.write(batch, 0);
            return;
        }
        writer.begin(batch);
        long oldest = Math.max(1, store.compactRevision() + 1);
        if (kind == 10 && oldest <= store.revision()) {
            long revision = Math.max(oldest, store.revision() - random.nextInt(random.nextBoolean() ? 3 : 60));
            writer.compact(new CompactionRequest(revision, false));
        } else if (kind > 33) {
            Bytes key = key(random);
            writer.deleteRange(
                    DeleteRangeRequest.of(kind > 38 ? KeyRange.prefix(key.slice(0, 2)) : KeyRange.single(key)));
        } else {
            int first = random.nextInt(150);
            writer.inOneRevision(() -> {
                for (int i = random.nextInt(4); i >= 0; i--) {
                    Bytes value = Bytes.utf8("v".repeat(random.nextInt(50)));
                    writer.put(PutRequest.of(key(first + i), value).withLease(random.nextInt(LEASES + 1)));
                }
                return first;
            });
        }
        target.write(batch, 0);
        writer.publish();
        writer.takeChanges();
    }

    private static Bytes key(Random random) {
        return key(random.nextInt(150));
    }

    /** The keys fill several pages. */
    private static Bytes key(int number) {
        return Bytes.utf8("k" + number + "/".repeat(number % 50 == 7 ? 3000 : 40));
    }

    /** Replaces the rows by those of another history. */
    private void install(MvccStore store, MapLeaseAttachments leases) {
        JournalEngine other = otherHistory();
        store.writer().replace(() -> {
            WriteBatch batch = new WriteBatch();
            for (var bucket : List.of(Buckets.KEY, Buckets.META)) {
                try (StorageReader.Cursor old = engine.scan(bucket, Bytes.EMPTY, null, false);
                        StorageReader.Cursor next = other.scan(bucket, Bytes.EMPTY, null, false)) {
                    while (old.next()) {
                        batch.delete(bucket, old.key());
                    }
                    while (next.next()) {
                        batch.put(bucket, next.key(), next.value());
                    }
                }
            }
            engine.write(batch, 0);
            leases.attached().forEach((id, keys) -> List.copyOf(keys).forEach(key -> leases.detach(id, key)));
        });
    }

    private JournalEngine olderStore() {
        return engine.after(Math.max(0, engine.steps() - random.nextInt(30)));
    }

    private JournalEngine otherHistory() {
        JournalEngine other = olderStore();
        continueWithoutFile(other);
        return other;
    }

    private void continueWithoutFile(JournalEngine target) {
        MvccStore store = MvccStore.open(target, leases());
        for (int steps = 1 + random.nextInt(40); steps > 0; steps--) {
            change(target, store, random);
        }
        target.flush();
    }

    /** Returns a copy of the store with one more key and with changes that follow from a seed, and saves its index. */
    private JournalEngine twin(String key, long seed) throws IOException {
        JournalEngine twin = engine.after(engine.steps());
        SavedIndex index = new SavedIndex(twin, leases(), file);
        WriteBatch batch = new WriteBatch();
        index.store().writer().begin(batch);
        index.store().writer().put(PutRequest.of(Bytes.utf8(key), Bytes.EMPTY));
        twin.write(batch, 0);
        index.store().writer().publish();
        Random same = new Random(seed);
        for (int i = 0; i < 5; i++) {
            change(twin, index.store(), same);
        }
        file.full = false;
        Objects.requireNonNull(index.copy()).save();
        return twin;
    }

    private void inject(Fault fault) throws IOException {
        byte[] content = file.content;
        savedRevision = fault == Fault.NONE ? savedRevision : 0;
        switch (fault) {
            case NONE -> {}
            case CHANGED_BYTE -> {
                file.content = Arrays.copyOf(content, Math.max(1, content.length));
                file.content[random.nextInt(file.content.length)] ^= (byte) (1 + random.nextInt(255));
            }
            case TRUNCATED -> file.content = Arrays.copyOf(content, random.nextInt(content.length + 1));
            case EXTENDED -> file.content = Arrays.copyOf(content, content.length + 1 + random.nextInt(9));
            case OLDER_FILE ->
                file.content = olderFiles.isEmpty()
                        ? content
                        : olderFiles.get(Math.max(0, olderFiles.size() - 2 - random.nextInt(3)));
            case OLDER_STORE -> engine = olderStore();
            case OTHER_HISTORY -> engine = otherHistory();
            case TWIN_HISTORY -> {
                long seed = random.nextLong();
                JournalEngine one = twin("a" + seed, seed);
                file.content = content;
                twin("b" + seed, seed);
                engine = one;
            }
            case OTHER_PROGRAM -> {
                engine.writeStamp(Bytes.EMPTY);
                continueWithoutFile(engine);
            }
        }
    }
}
