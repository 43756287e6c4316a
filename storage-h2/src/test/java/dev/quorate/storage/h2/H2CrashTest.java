/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.contract.NumberedBatches;
import dev.quorate.api.testing.H2Age;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Random;
import org.h2.store.fs.FilePath;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Power failures of the disk. Afterwards, the store must contain a prefix of the batches that includes the last flush.
 */
final class H2CrashTest {
    /** System property: number of power failures. */
    private static final int CRASHES = Integer.getInteger("quorate.crashes", 120);

    private static final String SCHEME = AtomicFilePath.SCHEME + ":" + CrashDiskPath.SCHEME + ":";
    private static final Path DIRECTORY = Path.of("/store");
    private static final int CRASHES_OF_ONE_STORE = 12;

    private final NumberedBatches batches = new NumberedBatches(1500);
    private boolean wrapping;

    @AfterEach
    void removeDisk() {
        FilePath.unregister(new CrashDiskPath(new CrashDisk(new Random(0)), ""));
    }

    @Test
    void keepsFlushedBatchesWithOneSeed() {
        TestSeed.forEach(1, seed -> assertThat(loss(seed, true)).isEmpty());
    }

    @Test
    @Tag("slow")
    void keepsFlushedBatches() {
        TestSeed.forEach(
                (CRASHES + CRASHES_OF_ONE_STORE - 1) / CRASHES_OF_ONE_STORE,
                seed -> assertThat(loss(seed, true)).isEmpty());
    }

    @Test
    @Tag("slow")
    void keepsFlushedBatchesWhileChunkIdsWrap() {
        wrapping = true;
        TestSeed.forEach(
                Math.max(1, CRASHES / CRASHES_OF_ONE_STORE / 2),
                seed -> assertThat(loss(seed, true)).isEmpty());
    }

    @Test
    void detectsMissingSyncs() {
        long losses = 0;
        for (int seed = 0; seed < 10; seed++) {
            losses += loss(seed, false).isEmpty() ? 0 : 1;
        }
        assertThat(losses).isPositive();
    }

    /**
     * MVStore finds its last chunk by hints in the header and in earlier chunks, and the space of dead chunks is used
     * again at once. The simulated disk has no locks, so a second engine can look at the file after each sync.
     */
    @Test
    void findsTheLastFlushAndKeepsSnapshotsWhileSpaceIsReused() {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        FilePath.register(new CrashDiskPath(new CrashDisk(random), ""));
        long number = 0;
        for (int start = 0; start < Math.max(2, CRASHES / 60); start++) {
            try (StorageEngine engine = H2EngineProvider.open(SCHEME, DIRECTORY, NumberedBatches.BUCKETS, false)) {
                try (StorageSnapshot uncached = engine.snapshot()) {
                    long first = number;
                    number = flushAndRecover(engine, number, 10, random, seed);
                    assertThat(batches.check(uncached))
                            .as("-Dquorate.seed=%d", seed)
                            .isEqualTo(first);
                }
                number = flushAndRecover(engine, number, 60, random, seed);
            }
        }
    }

    private long flushAndRecover(StorageEngine engine, long last, int flushes, Random random, long seed) {
        long number = last;
        for (int flush = 0; flush < flushes; flush++) {
            int count = 1 + random.nextInt(1 << random.nextInt(7));
            batches.write(engine, number + 1, number + count);
            number += count;
            engine.flush();
            try (StorageEngine recovered = H2EngineProvider.open(SCHEME, DIRECTORY, NumberedBatches.BUCKETS, true)) {
                assertThat(flush % 20 == 19 ? batches.check(recovered) : recovered.durableMark())
                        .as("-Dquorate.seed=%d", seed)
                        .isEqualTo(number);
            }
        }
        return number;
    }

    /** A chunk may overwrite the one that the old header refers to. */
    @Test
    void neverSyncsALargeChunkWithoutItsHeader() throws IOException {
        CrashDisk disk = new CrashDisk(new Random(1));
        FilePath.register(new CrashDiskPath(disk, ""));
        FilePath.register(new AtomicFilePath());
        try (FileChannel file = FilePath.get(SCHEME + "/large").open("rw")) {
            assertThat(file.tryLock(0, Long.MAX_VALUE, false)).isNotNull();
            disk.losePowerAfter(0);
            file.write(ByteBuffer.allocate(65 << 20), 8192);
            file.write(ByteBuffer.allocate(8192), 0);
            assertThatThrownBy(() -> file.write(ByteBuffer.allocate(4096), 70 << 20))
                    .as("the sync before the next chunk")
                    .hasMessage("no power");
        }
    }

    /** Crashes a store several times. Returns the first error, or an empty string. */
    private String loss(long seed, boolean syncing) {
        Random random = new Random(seed);
        CrashDisk disk = new CrashDisk(random);
        FilePath.register(new CrashDiskPath(disk, ""));
        if (!syncing) {
            disk.forgetSyncs();
        }
        long flushed = 0;
        for (int crash = 0; crash < CRASHES_OF_ONE_STORE; crash++) {
            disk.losePowerAfter(random.nextInt(80));
            flushed = Math.max(flushed, run(random));
            disk.restart();
            try {
                long read = readWithoutWrites(disk);
                long held;
                try (StorageEngine engine = H2EngineProvider.open(SCHEME, DIRECTORY, NumberedBatches.BUCKETS, false)) {
                    held = batches.check(engine);
                    if (wrapping && crash % 3 == 2) {
                        H2Age.nearWrap(engine, random.nextInt(4));
                    }
                }
                assertThat(read).as("batches that a reader finds").isEqualTo(held);
                if (held < flushed) {
                    return "crash " + crash + ": " + flushed + " were flushed, " + held + " are there";
                }
                flushed = held;
            } catch (AssertionError | RuntimeException e) {
                return "crash " + crash + ": " + e;
            }
        }
        return "";
    }

    /** Returns the number of batches that a read-only engine finds on a disk that refuses all changes. */
    private long readWithoutWrites(CrashDisk disk) {
        if (!disk.exists(SCHEME.substring(SCHEME.indexOf(':') + 1) + DIRECTORY.resolve(H2EngineProvider.FILE))) {
            return 0;
        }
        disk.losePowerAfter(0);
        try (StorageEngine engine = H2EngineProvider.open(SCHEME, DIRECTORY, NumberedBatches.BUCKETS, true)) {
            return batches.check(engine);
        } finally {
            disk.restart();
        }
    }

    /** Writes until the power fails. Returns the last flushed batch. */
    private long run(Random random) {
        long flushed = 0;
        StorageEngine engine = null;
        try {
            engine = H2EngineProvider.open(SCHEME, DIRECTORY, NumberedBatches.BUCKETS, false);
            long number = batches.check(engine);
            while (true) {
                number++;
                engine.write(batches.batch(number), number);
                if (random.nextInt(8) == 0) {
                    engine.flush();
                    flushed = number;
                }
                if (random.nextInt(60) == 0) {
                    engine.compact();
                    flushed = number;
                }
            }
        } catch (StorageException e) {
            return flushed;
        } finally {
            if (engine != null) {
                engine.close();
            }
        }
    }
}
