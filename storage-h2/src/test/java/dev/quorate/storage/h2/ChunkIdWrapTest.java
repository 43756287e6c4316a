/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import dev.quorate.api.testing.H2Age;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.h2.mvstore.MVStore;
import org.h2.store.fs.FilePath;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stores whose chunk IDs wrap. No WAL replays what an engine loses here. The simulated disk has no locks, so a reader
 * can open the file after each commit of a running writer.
 */
final class ChunkIdWrapTest {
    private static final String SCHEME = AtomicFilePath.SCHEME + ":" + CrashDiskPath.SCHEME + ":";
    private static final Path DIRECTORY = Path.of("/store");
    private static final Bucket COLD = new Bucket("cold", 2);
    private static final Bucket FILLER = new Bucket("filler", 3);
    private static final Bucket END = new Bucket("end", 4);
    private static final List<Bucket> BUCKETS = Stream.concat(
                    NumberedBatches.BUCKETS.stream(), Stream.of(COLD, FILLER, END))
            .toList();
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int COMMITS = 40;

    private final NumberedBatches batches = new NumberedBatches(1500);
    private final List<Integer> ids = new ArrayList<>(); // of each commit
    private final Map<Bytes, Bytes> cold = new TreeMap<>();
    private Random random = new Random(TestSeed.VALUE);
    private long written;

    @BeforeEach
    void createDisk() {
        FilePath.register(new AtomicFilePath());
        FilePath.register(new CrashDiskPath(new CrashDisk(new Random(0)), ""));
    }

    @AfterEach
    void removeDisk() {
        FilePath.unregister(new CrashDiskPath(new CrashDisk(new Random(0)), ""));
    }

    private static StorageEngine open() {
        return H2EngineProvider.open(SCHEME, DIRECTORY, BUCKETS, false);
    }

    private static StorageEngine openReader() {
        return H2EngineProvider.open(SCHEME, DIRECTORY, BUCKETS, true);
    }

    /** Commits of different sizes leave holes, and most keep some live pages. */
    private void commit(StorageEngine engine) {
        int count = 1 + random.nextInt(1 << random.nextInt(5));
        batches.write(engine, written + 1, written + count);
        written += count;
        engine.flush();
        ids.add(H2Age.lastChunkId(engine));
    }

    private void assertWhole() {
        try (StorageEngine reader = openReader()) {
            assertThat(batches.check(reader))
                    .as("batches after the IDs %s", ids)
                    .isEqualTo(written);
            cold.forEach((key, value) -> assertThat(reader.get(COLD, key)).isEqualTo(value));
        }
    }

    private void writeColdRow(StorageEngine engine, long mark) {
        String key = "%02d".formatted(cold.size());
        Bytes value = Bytes.utf8(key.repeat(10_000));
        cold.put(Bytes.utf8(key), value);
        engine.write(new WriteBatch().put(COLD, Bytes.utf8(key), value), mark);
    }

    /** Every third chunk gets a large row that never changes, so that its ID stays in use. */
    private void fillAndAge(StorageEngine engine) {
        for (int i = 0; i < COMMITS; i++) {
            if (i % 3 == 0) {
                writeColdRow(engine, written);
            }
            commit(engine);
        }
        H2Age.nearWrap(engine, 3);
        ids.clear();
    }

    private void assertWrappedAndSkipped() {
        assertThat(ids.getLast()).as("the last of %s", ids).isBetween(COMMITS, 10 * COMMITS);
    }

    @Test
    void keepsAllCommitsWithARestartAfterEach() {
        try (StorageEngine engine = open()) {
            fillAndAge(engine);
        }
        for (int i = 0; i < COMMITS; i++) {
            try (StorageEngine engine = open()) {
                commit(engine);
            }
            assertWhole();
        }
        assertWrappedAndSkipped();
    }

    @Test
    void findsEachCommitOfARunningWriter() {
        try (StorageEngine engine = open()) {
            fillAndAge(engine);
            for (int i = 0; i < COMMITS; i++) {
                commit(engine);
                assertWhole();
            }
        }
        assertWrappedAndSkipped();
    }

    @Test
    @Tag("slow")
    void survivesSeveralWrapsWithRestartsAndDefragmentations() {
        TestSeed.forEach(2, seed -> {
            createDisk();
            random = new Random(seed);
            written = 0;
            for (int run = 0; run < 24; run++) {
                try (StorageEngine engine = open()) {
                    if (run % 6 == 1) {
                        H2Age.nearWrap(engine, random.nextInt(6));
                    }
                    for (int left = random.nextInt(8); left > 0; left--) {
                        commit(engine);
                        if (random.nextInt(12) == 0) {
                            engine.compact();
                        }
                        assertWhole();
                    }
                }
            }
        });
    }

    @Test
    void writesTheHeaderAfterASkippedId() {
        findsEachCommitInAHole(ChunkIdWrapTest::open, () -> openWithoutCorrections(true));
    }

    @Test
    void opensAFileThatHasWrappedWithoutTheCorrections() {
        findsEachCommitInAHole(() -> openWithoutCorrections(false), ChunkIdWrapTest::openReader);
    }

    /** MVStore omits the header if a chunk is not the last in the file, and is where its predecessor has predicted. */
    private void findsEachCommitInAHole(Supplier<StorageEngine> writers, Supplier<StorageEngine> readers) {
        try (StorageEngine engine = writers.get()) {
            engine.flush(); // otherwise the names of the maps would keep the chunk of the filler
            engine.write(new WriteBatch().put(FILLER, KEY, Bytes.wrap(new byte[4 << 20])), 0);
            engine.flush();
            engine.write(new WriteBatch().put(END, KEY, Bytes.wrap(new byte[100_000])), 0);
            engine.flush();
            engine.write(new WriteBatch().delete(FILLER, KEY), 0);
            fillAndAge(engine);
            for (int i = 0; i < COMMITS; i++) {
                writeColdRow(engine, ++written);
                engine.flush();
                ids.add(H2Age.lastChunkId(engine));
                try (StorageEngine reader = readers.get()) {
                    assertThat(reader.durableMark())
                            .as("the mark after the IDs %s", ids)
                            .isEqualTo(written);
                }
            }
        }
        assertWrappedAndSkipped();
    }

    @Test
    void ignoresAFreedChunkAtTheEndWhoseIdIsUsedAgain() {
        try (StorageEngine engine = openWithoutTruncation()) {
            engine.flush();
            engine.write(new WriteBatch().put(FILLER, KEY, Bytes.wrap(new byte[4 << 20])), 0);
            engine.flush();
            engine.write(new WriteBatch().delete(FILLER, KEY), 0);
            for (int i = 0; i < COMMITS / 4; i++) {
                engine.write(new WriteBatch(), 0);
                engine.flush();
            }
            H2Age.nearWrap(engine, 3);
            for (int i = 0; i < COMMITS / 2; i++) {
                writeColdRow(engine, written);
                commit(engine);
                assertWhole();
            }
        }
        assertThat(ids.getLast()).as("the last of %s", ids).isLessThan(COMMITS);
    }

    /** MVStore syncs before it truncates the file. This engine leaves each file as a crash between the two does. */
    private static StorageEngine openWithoutTruncation() {
        Path file = DIRECTORY.resolve(H2EngineProvider.FILE);
        WrapSafeFile chunks = new WrapSafeFile(Map.of()) {
            @Override
            public void truncate(long size) {
                // the freed chunks stay at the end
            }
        };
        chunks.open(SCHEME + file.toAbsolutePath(), false, null);
        return engineOn(new MVStore.Builder().adoptFileStore(chunks), file);
    }

    private static StorageEngine openWithoutCorrections(boolean readOnly) {
        Path file = DIRECTORY.resolve(H2EngineProvider.FILE);
        MVStore.Builder builder = new MVStore.Builder().fileName(SCHEME + file.toAbsolutePath());
        return engineOn(readOnly ? builder.readOnly() : builder, file);
    }

    private static StorageEngine engineOn(MVStore.Builder builder, Path file) {
        MVStore store = builder.autoCommitDisabled().autoCommitBufferSize(0).open();
        store.setRetentionTime(0);
        store.setVersionsToKeep(0);
        return new MvStoreEngine(store, file, BUCKETS, Long.MAX_VALUE);
    }

    @Test
    void agesAClosedStoreOnARealDisk(@TempDir Path folder) {
        H2EngineProvider provider = new H2EngineProvider();
        try (StorageEngine engine = provider.open(folder, BUCKETS)) {
            commit(engine);
        }
        H2Age.nearWrap(folder, 2);
        for (int i = 0; i < 4; i++) {
            try (StorageEngine engine = provider.open(folder, BUCKETS)) {
                assertThat(batches.check(engine)).isEqualTo(written);
                commit(engine);
            }
        }
        assertThat(ids.getLast()).isLessThan(ids.get(1));
    }
}
