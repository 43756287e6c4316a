/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.waiting.Conditions;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Contract tests for engines that store files. */
public abstract class DurableStorageEngineContract extends StorageEngineContract {
    /** System property: number of processes to kill. */
    public static final String KILLS = "quorate.storage.kills";

    /** System property: number of bytes to corrupt. */
    public static final String FLIPS = "quorate.storage.flips";

    private static final NumberedBatches BATCHES = new NumberedBatches(2000);

    /**
     * Returns the files without which the store cannot be opened.
     *
     * @return paths in the directory of the closed store
     * @throws IOException if the directory cannot be read
     */
    protected abstract List<Path> vitalFiles() throws IOException;

    @Override
    protected final StorageEngine reopenIfDurable(StorageEngine open) {
        open.close();
        return open();
    }

    @Test
    void keepsAllBatchesAfterAReopen() {
        BATCHES.write(engine, 1, 300);
        engine = reopenIfDurable(engine);
        assertThat(BATCHES.check(engine)).isEqualTo(300);
        assertThat(engine.durableMark()).isEqualTo(300);
        try (StorageSnapshot snapshot = engine.snapshot()) {
            assertThat(snapshot.mark()).isEqualTo(300);
        }
        BATCHES.write(engine, 301, 400);
        engine.compact();
        engine = reopenIfDurable(engine);
        assertThat(BATCHES.check(engine)).isEqualTo(400);
    }

    /** Some programs open a store for each job. Like revisions, the keys ascend. */
    @Test
    @Tag("slow")
    void addsNoFileForEachRestart() {
        int restarts = 40;
        for (int run = 1; run <= restarts; run++) {
            engine.write(new WriteBatch().put(NumberedBatches.ROWS, bytes("%02d".formatted(run)), bytes("value")), run);
            engine = reopenIfDurable(engine);
        }
        Conditions.await(
                "fewer files than restarts",
                () -> Objects.requireNonNull(directory().toFile().list()).length < restarts * 3 / 4);
        for (int run = 1; run <= restarts; run++) {
            assertThat(engine.get(NumberedBatches.ROWS, bytes("%02d".formatted(run))))
                    .isEqualTo(bytes("value"));
        }
    }

    @Test
    void reportsTheSizeOfItsRowsWithoutCompression() {
        for (int row = 0; row < 100; row++) {
            Bytes zeroes = Bytes.wrap(new byte[10_000]);
            engine.write(new WriteBatch().put(NumberedBatches.ROWS, Bytes.utf8("row" + row), zeroes), row + 1);
        }
        engine.flush();
        assertThat(engine.uncompressedSize()).isBetween(900_000L, 2_000_000L);
    }

    /** Old revisions of keys are rows that were written together and are deleted together. */
    @Test
    @Tag("slow")
    void compactionReturnsTheSpaceOfDeletedRows() {
        Random random = new Random(1);
        byte[] value = new byte[10_000];
        for (int row = 0; row < 10_000; row++) {
            random.nextBytes(value);
            engine.write(
                    new WriteBatch().put(NumberedBatches.ROWS, Bytes.utf8("%08d".formatted(row)), Bytes.copyOf(value)),
                    row + 1);
            if (row == 4_999) {
                engine.flush(); // all rows before are deleted later, and none after
            }
        }
        engine.flush();
        long before = engine.sizeOnDisk();
        for (int row = 0; row < 5_000; row++) {
            engine.write(
                    new WriteBatch().delete(NumberedBatches.ROWS, Bytes.utf8("%08d".formatted(row))), 10_001 + row);
        }
        engine.flush();
        engine.compact();
        assertThat(engine.sizeOnDisk()).isLessThan(before * 2 / 3);
    }

    @Test
    void reportsTheDurableMark() {
        assertThat(engine.durableMark()).isZero();
        BATCHES.write(engine, 1, 10);
        engine.flush();
        assertThat(engine.durableMark()).isEqualTo(10);
        BATCHES.write(engine, 11, 12);
        assertThat(engine.durableMark()).isBetween(10L, 12L);
        engine.flush();
        assertThat(engine.durableMark()).isEqualTo(12);
    }

    /** Returns whether the engine must keep {@linkplain StorageEngine#writeStamp stamps}; by default it need not. */
    protected boolean keepsStamps() {
        return false;
    }

    @Test
    void keepsTheStampBesideTheRowsOrNone() {
        Bytes stamp = Bytes.utf8("s".repeat(32));
        BATCHES.write(engine, 1, 10);
        engine.flush();
        assertThat(engine.stamp()).isEqualTo(Bytes.EMPTY);
        engine.writeStamp(stamp);
        Bytes kept = keepsStamps() || !engine.stamp().isEmpty() ? stamp : Bytes.EMPTY;
        engine = reopenIfDurable(engine);
        assertThat(engine.stamp()).isEqualTo(kept);
        assertThat(engine.durableMark()).isEqualTo(10);

        BATCHES.write(engine, 11, 20);
        engine.compact();
        engine = reopenIfDurable(engine);
        assertThat(engine.stamp()).isEqualTo(kept);
        assertThat(BATCHES.check(engine)).isEqualTo(20);

        engine.writeStamp(Bytes.EMPTY);
        engine = reopenIfDurable(engine);
        assertThat(engine.stamp()).isEqualTo(Bytes.EMPTY);
    }

    @Test
    void opensFromACheckpointIfItWritesOne() {
        BATCHES.write(engine, 1, 100);
        Path copy = temporary.resolve("copy");
        if (!NumberedBatches.checkpoint(engine, copy)) {
            assertThat(copy).doesNotExist();
            return;
        }
        BATCHES.write(engine, 101, 150);
        try (StorageEngine opened = provider().open(copy, NumberedBatches.BUCKETS)) {
            assertThat(BATCHES.check(opened)).isEqualTo(100);
            BATCHES.write(opened, 101, 110);
        }
        assertThat(BATCHES.check(engine)).isEqualTo(150);
        try (StorageEngine opened = provider().open(copy, NumberedBatches.BUCKETS)) {
            assertThat(BATCHES.check(opened)).isEqualTo(110);
        }
    }

    @Test
    void refusesToOpenADirectoryTwice() {
        BATCHES.write(engine, 1, 10);
        assertThatThrownBy(this::open)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(directory().toString())
                .hasMessageContaining("in use")
                .matches(e -> !ChecksumException.isIn(e));
        BATCHES.write(engine, 11, 20);
        engine = reopenIfDurable(engine);
        assertThat(BATCHES.check(engine)).isEqualTo(20);
    }

    @Test
    void refusesDamagedFilesWithoutChangingThem() throws IOException {
        BATCHES.write(engine, 1, 200);
        engine.close();
        List<Path> files = vitalFiles();
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            byte[] whole = Files.readAllBytes(file);
            byte[] garbage = new byte[whole.length];
            new Random(7).nextBytes(garbage);
            refuses(file, garbage);
            refuses(file, Arrays.copyOf(whole, whole.length / 3));
            Files.write(file, whole);
        }
        engine = open();
        assertThat(BATCHES.check(engine)).isEqualTo(200);
    }

    /**
     * Returns the oldest state that the engine may recover after a byte of its files was corrupted, as the number of a
     * batch. This is the last batch, unless the engine cannot distinguish a corrupted end of a file from one that a
     * crash has truncated.
     */
    protected long oldestAfterChangedByte(long last) {
        return last;
    }

    /** Returns whether the engine can tell a changed byte from a missing file or an unknown format. */
    protected boolean hasChecksumFor(Path file, int offset) throws IOException {
        return true;
    }

    /** The engine detects a corrupted byte when it opens or reads the file. It never returns wrong data. */
    @Test
    @Tag("slow")
    void detectsCorruptedBytes() throws IOException {
        BATCHES.write(engine, 1, 200);
        engine.flush();
        BATCHES.write(engine, 201, 300);
        engine.close();
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        List<Path> files = vitalFiles();
        Map<Path, byte[]> whole = bytesOfFiles();
        int found = 0;
        for (int i = 0; i < Integer.getInteger(FLIPS, 60); i++) {
            Path file = files.get(random.nextInt(files.size()));
            byte[] changed = Objects.requireNonNull(whole.get(file)).clone();
            int at = random.nextInt(changed.length);
            changed[at] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, changed);
            StorageEngine opened = null;
            try {
                opened = open();
                assertThat(BATCHES.check(opened))
                        .as("seed %d: byte %d of %s", seed, at, file)
                        .isBetween(oldestAfterChangedByte(300), 300L);
            } catch (StorageException e) {
                assertThat(e).hasMessageContaining(directory().toString());
                assertThat(ChecksumException.isIn(e) || !hasChecksumFor(file, at))
                        .as("seed %d: byte %d of %s: %s", seed, at, file, e)
                        .isTrue();
                found++;
            } finally {
                closeDamaged(opened);
            }
            restore(whole);
        }
        assertThat(found).isPositive();
        engine = open();
        assertThat(BATCHES.check(engine)).isEqualTo(300);
    }

    /** Finds the value in the files, so an engine that encrypts it overrides this test. */
    @Test
    protected void reportsFlippedBitsInRowsAsChecksumFailures() throws IOException {
        byte[] value = new byte[1 << 16];
        new Random(1).nextBytes(value);
        engine.write(new WriteBatch().put(NumberedBatches.ROWS, Bytes.utf8("key"), Bytes.wrap(value)), 1);
        engine.close();
        Map<Path, byte[]> whole = bytesOfFiles();
        for (int from : new int[] {0, value.length / 2, value.length - 16}) {
            String part = new String(value, from, 16, StandardCharsets.ISO_8859_1);
            for (Path file : vitalFiles()) {
                byte[] changed = Files.readAllBytes(file);
                int at = new String(changed, StandardCharsets.ISO_8859_1).indexOf(part);
                if (at >= 0) {
                    changed[at] ^= 1;
                    Files.write(file, changed);
                }
            }
            Throwable failure = failureOfAFullRead();
            assertThat(failure).as("byte %d of the value", from).matches(ChecksumException::isIn);
            assertThat(FailureText.of(failure)).isEqualTo(failure.getMessage()).doesNotContain("Exception");
            restore(whole);
        }
    }

    @Test
    void reportsNoChecksumFailureForTruncatedOrForeignFiles() throws IOException {
        BATCHES.write(engine, 1, 50);
        engine.close();
        Map<Path, byte[]> whole = bytesOfFiles();
        for (Path file : vitalFiles()) {
            Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) / 3));
            assertThat(failureOfAFullRead()).as("a third of %s", file).matches(e -> !ChecksumException.isIn(e));
            restore(whole);
        }
        for (Path file : vitalFiles()) {
            Files.writeString(file, "x".repeat((int) Files.size(file)));
        }
        assertThat(failureOfAFullRead()).matches(e -> !ChecksumException.isIn(e));
    }

    private StorageException failureOfAFullRead() {
        StorageEngine opened = null;
        try {
            opened = open();
            try (StorageReader.Cursor rows = opened.scan(NumberedBatches.ROWS, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    assertThat(rows.value()).isNotNull();
                }
            }
        } catch (StorageException e) {
            return e;
        } finally {
            closeDamaged(opened);
        }
        throw new AssertionError("the damage was not detected");
    }

    private Map<Path, byte[]> bytesOfFiles() throws IOException {
        Map<Path, byte[]> bytes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                bytes.put(file, Files.readAllBytes(file));
            }
        }
        return bytes;
    }

    private void restore(Map<Path, byte[]> whole) throws IOException {
        for (Path file : bytesOfFiles().keySet()) {
            Files.delete(file);
        }
        for (Map.Entry<Path, byte[]> file : whole.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    private static void closeDamaged(@Nullable StorageEngine engine) {
        try {
            if (engine != null) {
                engine.close();
            }
        } catch (StorageException e) {
            assertThat(e).hasMessageContaining("store");
        }
    }

    private void refuses(Path file, byte[] content) throws IOException {
        Files.write(file, content);
        Map<Path, List<Byte>> before = contents();
        assertThatThrownBy(this::open)
                .as("%s with %d bytes", file, content.length)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(directory().toString());
        assertThat(contents()).as("after %s", file).isEqualTo(before);
    }

    /** Returns the content of all files except logs and lock files of the engine. */
    private Map<Path, List<Byte>> contents() throws IOException {
        Map<Path, List<Byte>> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = file.getFileName().toString();
                if (!name.startsWith("LOG") && !name.equals("LOCK")) {
                    byte[] bytes = Files.readAllBytes(file);
                    contents.put(file, List.of((byte) bytes.length, (byte) Arrays.hashCode(bytes)));
                }
            }
        }
        return contents;
    }

    @Test
    @Tag("slow")
    void keepsAPrefixWithAllFlushedBatchesWhenItsProcessIsKilled() throws IOException, InterruptedException {
        engine.close();
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        for (int kill = Integer.getInteger(KILLS, 4); kill > 0; kill--) {
            Process child = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                            KilledWriter.class.getName(),
                            provider().name(),
                            directory().toString(),
                            Long.toString(random.nextLong()))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            long flushed = -1;
            try (DataInputStream marks =
                    new DataInputStream(Conditions.killedAfterLimit(child).getInputStream())) {
                int reports = 1 + random.nextInt(20);
                for (int i = 0; i < reports; i++) {
                    flushed = marks.readLong();
                }
                long until = System.nanoTime() + random.nextInt(30_000_000);
                while (System.nanoTime() < until) {
                    Thread.onSpinWait();
                }
                child.toHandle().destroyForcibly(); // Process.destroyForcibly would close the stream
                flushed = rest(marks, flushed);
            } finally {
                child.destroyForcibly();
                child.waitFor();
            }
            engine = open();
            assertThat(BATCHES.check(engine)).as("seed %d", seed).isGreaterThanOrEqualTo(flushed);
            assertThat(engine.durableMark()).as("seed %d", seed).isEqualTo(BATCHES.check(engine));
            engine.close();
        }
    }

    private static long rest(DataInputStream marks, long last) throws IOException {
        long flushed = last;
        while (true) {
            try {
                flushed = marks.readLong();
            } catch (EOFException e) {
                return flushed;
            }
        }
    }
}
