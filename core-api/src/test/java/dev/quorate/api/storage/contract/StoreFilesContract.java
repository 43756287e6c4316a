/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.waiting.Conditions;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Contract tests for the read-only mode, the locks and the permissions of a store. They apply to engines that override
 * {@link StorageEngineProvider#openReadOnly}, in addition to {@link DurableStorageEngineContract}.
 */
@SuppressWarnings("NullAway.Init") // JUnit sets the directory
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public abstract class StoreFilesContract {
    private static final NumberedBatches BATCHES = new NumberedBatches(2000);

    /** Parent of the engine directory. */
    @TempDir
    protected Path temporary;

    private Path directory;

    /**
     * Returns the provider of the engine under test.
     *
     * @return the provider
     */
    protected abstract StorageEngineProvider provider();

    @BeforeEach
    final void createDirectory() throws IOException {
        directory = Files.createDirectory(temporary.resolve("store"));
    }

    private StorageEngine open() {
        return provider().open(directory, NumberedBatches.BUCKETS);
    }

    private StorageEngine openReadOnly() {
        return provider().openReadOnly(directory, NumberedBatches.BUCKETS);
    }

    private void fill() {
        try (StorageEngine engine = open()) {
            BATCHES.write(engine, 1, 100);
        }
    }

    @Test
    void readsWithoutWritePermission() throws Exception {
        fill();
        List<Bucket> more = new ArrayList<>(NumberedBatches.BUCKETS);
        Bucket unknown = new Bucket("unknown", 9);
        more.add(unknown);
        files(directory).forEach(file -> file.toFile().setWritable(false));
        try {
            withoutChanges(() -> {
                try (StorageEngine engine = provider().openReadOnly(directory, more);
                        StorageSnapshot snapshot = engine.snapshot()) {
                    assertThat(BATCHES.check(engine)).isEqualTo(100);
                    assertThat(BATCHES.check(snapshot)).isEqualTo(100);
                    assertThat(snapshot.mark()).isEqualTo(100);
                    assertThat(engine.durableMark()).isEqualTo(100);
                    assertThat(engine.get(unknown, Bytes.utf8("a"))).isNull();
                    assertThat(engine.sizeInUse()).isBetween(1L, engine.sizeOnDisk());
                    assertThatThrownBy(() -> BATCHES.write(engine, 101, 101)).isInstanceOf(IllegalStateException.class);
                    assertThatThrownBy(engine::compact).isInstanceOf(IllegalStateException.class);
                    engine.flush();
                    NumberedBatches.checkpoint(engine, temporary.resolve("copy"));
                    return BATCHES.check(engine);
                }
            });
        } finally {
            files(directory).forEach(file -> file.toFile().setWritable(true));
        }
        if (Files.exists(temporary.resolve("copy"))) {
            try (StorageEngine copy = provider().openReadOnly(temporary.resolve("copy"), more)) {
                assertThat(BATCHES.check(copy)).isEqualTo(100);
            }
        }
    }

    @Test
    void createsNoStoreForAReader() throws Exception {
        withoutChanges(() -> assertThatThrownBy(this::openReadOnly)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining(directory.toString()));
        Files.delete(directory);
        assertThatThrownBy(this::openReadOnly).isInstanceOf(StorageException.class);
        assertThat(directory).doesNotExist();
    }

    @Test
    @Tag("slow")
    void refusesAReaderUntilTheWritingProcessIsKilled() throws Exception {
        Process writer = writer().redirectError(ProcessBuilder.Redirect.INHERIT).start();
        long flushed = 0;
        try (DataInputStream marks =
                new DataInputStream(Conditions.killedAfterLimit(writer).getInputStream())) {
            for (int i = 0; i < 3; i++) {
                flushed = marks.readLong();
            }
            assertInUse(this::openReadOnly);
            writer.toHandle().destroyForcibly(); // before the stream is closed, which would end the writer cleanly
        } finally {
            writer.destroyForcibly().waitFor();
        }
        long read = withoutChanges(() -> {
            try (StorageEngine engine = openReadOnly()) {
                return BATCHES.check(engine);
            }
        });
        try (StorageEngine engine = open()) {
            assertThat(read).isGreaterThanOrEqualTo(flushed).isEqualTo(BATCHES.check(engine));
        }
    }

    @Test
    void refusesAWriterWhileAReaderIsOpen() {
        fill();
        try (StorageEngine reader = openReadOnly()) {
            assertInUse(this::open);
            assertThat(BATCHES.check(reader)).isEqualTo(100);
        }
        open().close();
    }

    /** On POSIX systems, a process loses its locks on a file when it closes any descriptor of that file. */
    @Test
    void keepsItsLockAfterRefusalsAndCheckpoints() throws Exception {
        try (StorageEngine engine = open()) {
            BATCHES.write(engine, 1, 10);
            assertInUse(this::open);
            assertInUse(this::openReadOnly);
            NumberedBatches.checkpoint(engine, temporary.resolve("copy"));
            Process writer = Conditions.killedAfterLimit(writer().start());
            try {
                assertThat(writer.getInputStream().read())
                        .as("output of a second writer")
                        .isNegative();
                assertThat(new String(writer.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
                        .contains("in use");
            } finally {
                writer.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void hidesItsRowsFromOtherUsers() throws IOException {
        assumeTrue(directory.getFileSystem().supportedFileAttributeViews().contains("posix"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path copy = temporary.resolve("copy");
        try (StorageEngine engine = open()) {
            BATCHES.write(engine, 1, 10);
            engine.compact();
            NumberedBatches.checkpoint(engine, copy);
        }
        assertThat(Files.notExists(copy) || isPrivate(copy)).isTrue();
        for (Path file : files(directory)) {
            assertThat(Files.isDirectory(file) || isPrivate(directory) || isPrivate(file))
                    .as("%s is private", file)
                    .isTrue();
        }
    }

    @Test
    void syncsOnAnInterruptedThread() {
        Thread.currentThread().interrupt();
        try (StorageEngine engine = open()) {
            BATCHES.write(engine, 1, 10);
            engine.flush();
            engine.compact();
            NumberedBatches.checkpoint(engine, temporary.resolve("copy"));
            BATCHES.write(engine, 11, 20);
            engine.flush();
            assertThat(engine.durableMark()).isEqualTo(20);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    private static boolean isPrivate(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path))
                .endsWith("------");
    }

    private static void assertInUse(Callable<StorageEngine> open) {
        assertThatThrownBy(() -> open.call().close())
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("in use");
    }

    private ProcessBuilder writer() {
        return new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                KilledWriter.class.getName(),
                provider().name(),
                directory.toString(),
                "1");
    }

    /** Compares times too: permissions do not restrain the superuser, and a file may be created and removed again. */
    private <T> T withoutChanges(Callable<T> action) throws Exception {
        for (Path file : files(directory)) {
            Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000_000_000L));
        }
        Map<Path, String> before = fingerprints();
        T result = action.call();
        assertThat(fingerprints()).isEqualTo(before);
        return result;
    }

    private Map<Path, String> fingerprints() throws IOException {
        Map<Path, String> prints = new TreeMap<>();
        for (Path file : files(directory)) {
            int hash = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
            prints.put(file, Files.getLastModifiedTime(file) + " " + hash);
        }
        return prints;
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.toList();
        }
    }
}
