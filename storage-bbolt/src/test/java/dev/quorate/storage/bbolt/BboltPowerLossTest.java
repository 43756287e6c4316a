/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Power failures of the disk. Afterwards, the store must contain a prefix of the batches that includes the last flush,
 * and the file must pass the check of snapshot files.
 */
final class BboltPowerLossTest {
    /** System property: number of power failures. */
    private static final int CRASHES = Integer.getInteger("quorate.crashes", 600);

    private static final Path DIRECTORY = Path.of("/store");
    private static final int CRASHES_OF_ONE_STORE = 12;

    /** Without commits in the background, the order of the operations depends only on the seed. */
    private static final BboltSettings SETTINGS =
            new BboltSettings(new CommitSettings(1_000_000_000, Integer.MAX_VALUE), 1 << 20, 100_000, 1 << 20);

    private final NumberedBatches batches = new NumberedBatches(1500);

    @TempDir
    private Path temporary;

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
    void detectsMissingSyncs() throws IOException {
        long losses = 0;
        for (int seed = 0; seed < 10; seed++) {
            losses += loss(seed, false).isEmpty() ? 0 : 1;
        }
        assertThat(losses).isPositive();
    }

    /** Crashes a store several times. Returns the first error, or an empty string. */
    private String loss(long seed, boolean syncing) throws IOException {
        Random random = new Random(seed);
        SimulatedDisk disk = new SimulatedDisk(random);
        if (!syncing) {
            disk.ignoreSyncs();
        }
        long flushed = 0;
        for (int crash = 0; crash < CRASHES_OF_ONE_STORE; crash++) {
            disk.losePowerAfter(random.nextInt(100));
            flushed = Math.max(flushed, run(disk, random));
            disk.restart();
            try (StorageEngine engine =
                    BboltEngine.open(disk, DIRECTORY, NumberedBatches.BUCKETS, SETTINGS, CommitPhases.unmeasured())) {
                long held = batches.check(engine);
                if (held < flushed) {
                    return "crash " + crash + ": " + flushed + " were flushed, " + held + " are there";
                }
                flushed = held;
            } catch (AssertionError | RuntimeException e) {
                return "crash " + crash + ": " + e;
            }
        }
        Path file = temporary.resolve("db");
        Files.write(file, disk.bytes(DIRECTORY.resolve(BboltEngine.FILE)));
        BboltFile.open(file).close();
        return "";
    }

    /** Writes until the power fails. Returns the last flushed batch. */
    private long run(SimulatedDisk disk, Random random) {
        long flushed = 0;
        BboltEngine engine = null;
        try {
            engine = BboltEngine.open(disk, DIRECTORY, NumberedBatches.BUCKETS, SETTINGS, CommitPhases.unmeasured());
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
            close(engine);
        }
    }

    private static void close(@Nullable BboltEngine engine) {
        try {
            if (engine != null) {
                engine.close();
            }
        } catch (StorageException e) {
            assertThat(e).hasMessageContaining("the power is off");
        }
    }
}
