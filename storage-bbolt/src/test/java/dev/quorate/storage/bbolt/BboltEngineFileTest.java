/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import dev.quorate.api.testing.FileTrace;
import dev.quorate.api.testing.ObservedFiles;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The file of the engine: reuse of space, other writers of the format, and trees of many shapes. */
final class BboltEngineFileTest {
    private static final BboltSettings SETTINGS =
            new BboltSettings(new CommitSettings(1_000_000_000, Integer.MAX_VALUE), 1 << 20, 1 << 20, 1 << 20);

    @TempDir
    private Path directory;

    private BboltEngine open() {
        return BboltEngine.open(
                new LocalDisk(true), directory, NumberedBatches.BUCKETS, SETTINGS, CommitPhases.unmeasured());
    }

    private static WriteBatch batch(int round) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < 100; i++) {
            batch.put(NumberedBatches.ROWS, Bytes.utf8("row" + i), Bytes.wrap(new byte[200 + round % 7]));
        }
        return batch;
    }

    @Test
    void namesTheErrorThatHasInterruptedACommit() {
        OutOfMemoryError error = new OutOfMemoryError("Java heap space");
        Clock failing = (Clock) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Clock.class}, (proxy, method, arguments) -> {
                    throw error;
                });
        open().close();
        CommitPhases phases = new CommitPhases(failing, Metrics.NONE);
        try (BboltEngine engine =
                BboltEngine.open(new LocalDisk(true), directory, NumberedBatches.BUCKETS, SETTINGS, phases)) {
            engine.write(batch(1), 1);
            assertThatThrownBy(engine::flush).isSameAs(error);
            assertThatThrownBy(() -> engine.write(batch(2), 2)).cause().isSameAs(error);
        }
    }

    /** No port is called between taking the changes and writing them, so the error comes from a replaced field. */
    @Test
    void storesNoMarkWithoutTheChangesThatAFailedCommitHasTaken() throws ReflectiveOperationException {
        Field names = BboltEngine.class.getDeclaredField("names");
        names.setAccessible(true);
        try (BboltEngine engine = open()) {
            engine.write(batch(1), 1);
            List<?> usual = (List<?>) names.get(engine);
            names.set(engine, new AbstractList<Bytes>() {
                @Override
                public int size() {
                    return usual.size();
                }

                @Override
                public Bytes get(int index) {
                    throw new OutOfMemoryError("Java heap space");
                }
            });
            assertThatThrownBy(engine::flush).isInstanceOf(OutOfMemoryError.class);
            names.set(engine, usual);
        }
        try (BboltEngine engine = open()) {
            assertThat(engine.get(NumberedBatches.ROWS, Bytes.utf8("row1"))).isNull();
            assertThat(engine.durableMark()).isZero();
        }
    }

    @Test
    void reusesSpaceOfOldVersions() {
        try (BboltEngine engine = open()) {
            for (int round = 0; round < 300; round++) {
                engine.write(batch(round), round);
                engine.flush();
            }
            assertThat(engine.sizeOnDisk()).isLessThan(200_000);
        }
    }

    @Test
    void keepsSpaceOfASnapshotUntilItIsClosed() {
        try (BboltEngine engine = open()) {
            engine.write(batch(0), 0);
            engine.flush();
            long grown;
            try (StorageSnapshot snapshot = engine.snapshot()) {
                for (int round = 1; round < 100; round++) {
                    engine.write(batch(round), round);
                    engine.flush();
                }
                grown = engine.sizeOnDisk();
                assertThat(grown).isGreaterThan(1_000_000);
                Bytes value = snapshot.get(NumberedBatches.ROWS, Bytes.utf8("row7"));
                assertThat(value).isEqualTo(Bytes.wrap(new byte[200]));
            }
            for (int round = 100; round < 200; round++) {
                engine.write(batch(round), round);
                engine.flush();
            }
            assertThat(engine.sizeOnDisk()).isEqualTo(grown);
        }
    }

    @Test
    void opensSnapshotsWithAFreeList() throws IOException {
        Contents contents = Contents.random(new Random(5));
        Files.write(directory.resolve(BboltEngine.FILE), contents.file());
        Bytes key = Bytes.utf8("\uffff new");
        try (BboltEngine engine = BboltEngine.open(
                new LocalDisk(true), directory, Contents.BUCKETS, SETTINGS, CommitPhases.unmeasured())) {
            engine.write(new WriteBatch().put(Contents.BUCKETS.get(0), key, Bytes.EMPTY), 1);
        }
        assertThat(Contents.read(directory.resolve(BboltEngine.FILE)).rows)
                .isEqualTo(contents.with("meta", key, Bytes.EMPTY).rows);
    }

    /** bbolt leaves the rest of a meta page zero. */
    @Test
    void takesMarkOfFilesOfEtcdFromConsistentIndex() throws IOException {
        Bytes index = Bytes.wrap(new byte[] {0, 0, 0, 0, 0, 0, 1, 2});
        Files.write(
                directory.resolve(BboltEngine.FILE),
                Contents.empty()
                        .with("meta", Bytes.utf8("consistent_index"), index)
                        .file());
        try (BboltEngine engine = BboltEngine.open(
                new LocalDisk(true), directory, Contents.BUCKETS, SETTINGS, CommitPhases.unmeasured())) {
            assertThat(engine.durableMark()).isEqualTo(258);
        }
    }

    @Test
    @Tag("slow")
    void copiesRowsThatChangeDuringADefragmentation() throws InterruptedException {
        NumberedBatches batches = new NumberedBatches(3000);
        AtomicBoolean written = new AtomicBoolean();
        AtomicInteger defragmentations = new AtomicInteger();
        try (BboltEngine engine = open()) {
            Thread defragmenting = new Thread(
                    () -> {
                        while (!written.get()) {
                            engine.compact();
                            defragmentations.incrementAndGet();
                        }
                    },
                    "defragmenting");
            defragmenting.start();
            long last = 0;
            while (last < 2000 || defragmentations.get() < 3) {
                last++;
                batches.write(engine, last, last);
                if (last % 10 == 0) {
                    engine.flush();
                }
            }
            written.set(true);
            defragmenting.join();
            assertThat(batches.check(engine)).isEqualTo(last);
        }
        try (BboltEngine engine = open()) {
            assertThat(batches.check(engine)).isGreaterThanOrEqualTo(2000);
        }
    }

    @Test
    void syncsADefragmentationInSteps() {
        UnsyncedBytes disk = new UnsyncedBytes(new LocalDisk(false));
        long count = 50;
        try (BboltEngine engine =
                BboltEngine.open(disk, directory, NumberedBatches.BUCKETS, SETTINGS, CommitPhases.unmeasured())) {
            for (long i = 0; i < count; i++) {
                engine.write(
                        new WriteBatch()
                                .put(NumberedBatches.ROWS, Bytes.utf8("row" + i), Bytes.wrap(new byte[1 << 20])),
                        i);
            }
            engine.flush();
            disk.reset();
            engine.compact();
            assertThat(disk.total()).isGreaterThan(count << 20);
            assertThat(disk.longest()).isBetween(32L << 20, 42L << 20);
        }
    }

    @Test
    void refusesAFileThatAnotherEngineUses() {
        try (BboltEngine engine = open()) {
            assertThatThrownBy(this::open).isInstanceOf(StorageException.class).hasMessageContaining("in use");
            engine.compact();
            assertThatThrownBy(this::open).isInstanceOf(StorageException.class).hasMessageContaining("in use");
        }
        open().close();
    }

    /** Compares the rows with a map, and verifies the file, after insertions and deletions of all sizes. */
    @Test
    @Tag("slow")
    void keepsTreesValid() {
        TestSeed.forEach(20, seed -> keepsTreeValid(new Random(seed), "seed " + seed));
    }

    @Test
    void keepsTreeValidWithOneSeed() {
        keepsTreeValid(TestSeed.random(), "seed " + TestSeed.VALUE);
    }

    private void keepsTreeValid(Random random, String seed) {
        TreeMap<Bytes, Bytes> model = new TreeMap<>();
        int keySpace = 1 << random.nextInt(15);
        int keyBytes = 4 + (random.nextInt(5) == 0 ? random.nextInt(3000) : random.nextInt(30));
        int valueBytesMax = 1 + (random.nextInt(4) == 0 ? random.nextInt(9000) : random.nextInt(200));
        try (BboltEngine engine = open()) {
            for (int commit = 1; commit <= 30; commit++) {
                WriteBatch batch = new WriteBatch();
                boolean deleting = random.nextInt(3) == 0;
                for (int i = random.nextInt(400); i >= 0; i--) {
                    byte[] bytes = new byte[keyBytes];
                    ByteBuffer.wrap(bytes).putInt(random.nextInt(keySpace));
                    Bytes key = Bytes.wrap(bytes);
                    if (deleting) {
                        Bytes first = model.ceilingKey(key);
                        if (first != null) {
                            batch.delete(NumberedBatches.ROWS, first);
                            model.remove(first);
                        }
                    } else {
                        Bytes value = Contents.bytes(random, random.nextInt(valueBytesMax));
                        batch.put(NumberedBatches.ROWS, key, value);
                        model.put(key, value);
                    }
                }
                engine.write(batch, commit);
                engine.flush();
            }
        }
        Contents contents = Contents.read(directory.resolve(BboltEngine.FILE));
        assertThat(contents.rows.get("rows")).as(seed).isEqualTo(model);
        try (BboltEngine engine = open()) {
            WriteBatch rest = new WriteBatch();
            List.copyOf(model.keySet()).forEach(key -> rest.delete(NumberedBatches.ROWS, key));
            engine.write(rest, 31);
        }
        assertThat(Contents.read(directory.resolve(BboltEngine.FILE)).rows.get("rows"))
                .as(seed)
                .isEmpty();
        try {
            Files.delete(directory.resolve(BboltEngine.FILE));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** {@link BboltPowerLossTest} checks the order of writes and syncs, but on a simulated disk. */
    @Test
    void syncsTheRealFileForACommitADefragmentationAndACheckpoint() {
        List<String> replacement = List.of("sync db.tmp.quorate", "move db.tmp.quorate db", "sync .");
        FileTrace trace = new FileTrace(directory);
        try (StorageEngine engine = new BboltEngineProvider().open(trace.root(), NumberedBatches.BUCKETS)) {
            assertThat(trace.take()).containsSubsequence(replacement);
            engine.write(batch(1), 1);
            engine.flush();
            assertThat(trace.take()).containsExactly("sync db");
            engine.compact();
            assertThat(trace.take()).containsSubsequence(replacement);
            engine.checkpoint(trace.root().resolve("copy"));
            assertThat(trace.take()).endsWith("sync copy/db", "sync copy");
        }
    }

    @Test
    void syncsThePagesOfACommitBeforeItWritesTheMetaPage() throws IOException {
        open().close();
        Path file = directory.resolve(BboltEngine.FILE);
        List<Bytes> metaPages = new ArrayList<>(); // at each sync
        Path observed = ObservedFiles.of(directory, (operation, paths) -> {
            if (operation.equals("sync")) {
                metaPages.add(metaPages(file));
            }
        });
        try (StorageEngine engine = new BboltEngineProvider().open(observed, NumberedBatches.BUCKETS)) {
            Bytes before = metaPages(file);
            metaPages.clear();
            engine.write(batch(1), 1);
            engine.flush();

            assertThat(metaPages).containsExactly(before, metaPages(file)).doesNotHaveDuplicates();
        }
    }

    private static Bytes metaPages(Path file) throws IOException {
        return Bytes.wrap(Files.readAllBytes(file)).slice(0, 2 * 4096);
    }
}
