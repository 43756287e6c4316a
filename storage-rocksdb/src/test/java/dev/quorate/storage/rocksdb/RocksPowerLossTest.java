/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates power failures on copies of the store's directory. Each must open with a prefix of the batches that
 * includes all flushed ones.
 *
 * <p>When a flush has returned, all relevant files are synced; this state is copied first. The directory is then copied
 * again during further writes, flushes and compactions. A power failure keeps an arbitrary prefix of the manifest that
 * was written in between. RocksDB syncs a table before it adds it to the manifest, so tables listed in the kept part
 * are complete; other tables are complete, truncated or missing. If tables are compacted away in the meantime, the
 * manifest of the first copy is used, because a table is only deleted after the sync of a later one.
 */
final class RocksPowerLossTest {
    /** System property: number of power failures for each layout. */
    private static final int LOSSES = Integer.getInteger("quorate.storage.losses", 6);

    @TempDir
    private Path temporary;

    @Test
    void keepsFlushedBatchesWithOneSeed() {
        TestSeed.forEach(1, this::check);
    }

    @Test
    @Tag("slow")
    void keepsFlushedBatches() {
        TestSeed.forEach(LOSSES, this::check);
    }

    private void check(long seed) throws IOException, InterruptedException {
        for (String layout : List.of(RocksLayoutTest.ONE_FAMILY, RocksLayoutTest.TWO_FAMILIES)) {
            Path folder = Files.createDirectory(temporary.resolve(layout + "-seed" + seed));
            long flushed = lose(folder, layout, new Random(seed));
            try (StorageEngine engine = open(folder.resolve("left"))) {
                assertThat(new NumberedBatches(3000).check(engine))
                        .as(layout)
                        .isGreaterThanOrEqualTo(flushed)
                        .isEqualTo(engine.durableMark());
            }
        }
    }

    private static StorageEngine open(Path folder) {
        return new RocksEngineProvider().open(folder, NumberedBatches.BUCKETS);
    }

    /** Creates the directory {@code left}. Returns the last batch that was certainly flushed. */
    private static long lose(Path folder, String layout, Random random) throws IOException, InterruptedException {
        NumberedBatches batches = new NumberedBatches(3000);
        Path live = Files.createDirectory(folder.resolve(layout));
        Path left = Files.createDirectory(folder.resolve("left"));
        Path later = Files.createDirectory(folder.resolve("later"));
        try (StorageEngine engine = open(live)) {
            long flushed = 1L + random.nextInt(300);
            batches.write(engine, 1, flushed);
            engine.flush();
            copy(live, left);
            boolean compacting = random.nextInt(4) == 0;
            AtomicBoolean copied = new AtomicBoolean();
            long first = flushed + 1;
            Thread writer = new Thread(
                    () -> {
                        long number = first;
                        int flushes = compacting ? 10 : 2; // RocksDB starts a compaction with the fourth table
                        for (int flush = 0; flush < flushes; flush++) {
                            batches.write(engine, number, number + 30);
                            number += 31;
                            engine.flush();
                        }
                        while (!copied.get()) {
                            batches.write(engine, number, number);
                            number++;
                        }
                    },
                    "writer");
            writer.start();
            for (int spin = random.nextInt(2_000_000); spin > 0; spin--) {
                Thread.onSpinWait();
            }
            copy(live, later);
            copied.set(true);
            writer.join();
            cut(left, later, compacting, random);
            return flushed;
        }
    }

    /** Copies the manifest first, so that all tables listed in it are copied too, unless a compaction deletes them. */
    private static void copy(Path from, Path to) throws IOException {
        List<Path> files;
        try (Stream<Path> list = Files.list(from)) {
            files = list.filter(
                            file -> !name(file).startsWith("LOG") && !name(file).equals("LOCK"))
                    .toList();
        }
        for (boolean tables : new boolean[] {false, true}) {
            for (Path file : files) {
                if (name(file).endsWith(".sst") == tables) {
                    copyFile(file, to);
                }
            }
        }
        if (files.isEmpty()) {
            throw new IOException("nothing in " + from);
        }
        try (Stream<Path> list = Files.list(from)) {
            for (Path table : list.filter(file -> name(file).endsWith(".sst")).toList()) {
                if (!Files.exists(to.resolve(name(table)))) {
                    copyFile(table, to);
                }
            }
        }
    }

    private static void copyFile(Path file, Path to) throws IOException {
        try {
            Files.copy(file, to.resolve(name(file)));
        } catch (NoSuchFileException e) {
            return; // deleted by a compaction
        }
    }

    private static String name(Path file) {
        return file.getFileName().toString();
    }

    /** Adds those parts of the second copy that survive the power failure to the first copy. */
    private static void cut(Path left, Path later, boolean compacting, Random random) throws IOException {
        Path manifest;
        try (Stream<Path> list = Files.list(left)) {
            manifest = list.filter(file -> name(file).startsWith("MANIFEST"))
                    .findFirst()
                    .orElseThrow();
        }
        long synced = Files.size(manifest);
        byte[] manifestLater = Files.readAllBytes(later.resolve(name(manifest)));
        long kept = compacting || random.nextInt(3) == 0
                ? synced
                : synced + (long) (random.nextDouble() * (manifestLater.length - synced + 1));
        try (Stream<Path> list = Files.list(later)) {
            for (Path table : list.filter(file -> name(file).endsWith(".sst")).toList()) {
                Path target = left.resolve(name(table));
                if (Files.exists(target)) {
                    continue;
                }
                int fate = kept > synced ? 0 : random.nextInt(3);
                if (fate < 2) {
                    Files.copy(table, target);
                }
                if (fate == 1) {
                    truncate(target, (long) (random.nextDouble() * Files.size(target)));
                }
            }
        }
        Files.write(manifest, Arrays.copyOf(manifestLater, (int) kept));
    }

    private static void truncate(Path file, long size) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(size);
        }
    }
}
