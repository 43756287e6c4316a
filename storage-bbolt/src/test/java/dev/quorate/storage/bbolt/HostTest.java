/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The engine on other systems: without native calls, on NFS, and with the rules of Windows. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class HostTest {
    private static final BboltSettings SETTINGS = BboltSettings.of(CommitSettings.DEFAULTS);
    private static final NumberedBatches BATCHES = new NumberedBatches(2000);
    private static final Host WITHOUT_FLOCK = new Host(null, "no native access", true);
    private static final Host WINDOWS = new Host(null, "Windows has no flock", false);
    private static final int EBADF = 9;
    private static final int EWOULDBLOCK = 11;
    private static final int ENOLCK = 37;

    @TempDir
    private Path directory;

    private BboltEngine open(Host host) {
        return BboltEngine.open(new LocalDisk(true, host), directory, BUCKETS, SETTINGS, CommitPhases.unmeasured());
    }

    private BboltEngine openReadOnly(Host host) {
        return BboltEngine.openReadOnly(new LocalDisk(true, host), directory, BUCKETS, SETTINGS);
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void refusesAFileOfEtcdWithoutFlock() throws IOException {
        Path file = directory.resolve(BboltEngine.FILE);
        try (InputStream packed = Objects.requireNonNull(getClass().getResourceAsStream("etcd-3.7.1.snapshot.gz"));
                InputStream bytes = new GZIPInputStream(packed)) {
            Files.copy(bytes, file);
        }
        byte[] before = Files.readAllBytes(file);

        assertThatThrownBy(() -> openReadOnly(WITHOUT_FLOCK)).hasMessageContaining("etcd wrote it last");
        assertThatThrownBy(() -> open(WITHOUT_FLOCK))
                .isInstanceOf(StorageException.class)
                .hasMessageContainingAll(file.toString(), "no native access", LocalDisk.ETCD_STOPPED);
        assertThat(file).hasBinaryContent(before);

        System.setProperty(LocalDisk.ETCD_STOPPED, "true");
        try (BboltEngine engine = open(WITHOUT_FLOCK)) {
            assertThat(engine.durableMark()).isPositive();
        } finally {
            System.clearProperty(LocalDisk.ETCD_STOPPED);
        }
    }

    @Test
    void locksItsOwnFileWithoutFlockAlsoAfterADefragmentation() throws IOException {
        try (BboltEngine engine = open(WITHOUT_FLOCK)) {
            BATCHES.write(engine, 1, 10);
            engine.compact();
            assertThatThrownBy(() -> open(WITHOUT_FLOCK)).hasMessageContaining("in use");
            assertThatThrownBy(() -> openReadOnly(WITHOUT_FLOCK)).hasMessageContaining("in use");
        }
        assertThat(names()).containsExactly("db", "db.lock");
        Files.delete(directory.resolve("db.lock"));
        try (BboltEngine engine = openReadOnly(WITHOUT_FLOCK)) {
            assertThat(BATCHES.check(engine)).isEqualTo(10);
        }
        assertThat(names()).containsExactly("db");
    }

    @Test
    void keepsANameForEachOpenFileOnWindows() throws IOException {
        Files.createFile(directory.resolve("db.tmp.replaced.1")); // left by a crash
        try (BboltEngine engine = open(WINDOWS)) {
            BATCHES.write(engine, 1, 100);
        }
        try (BboltEngine engine = open(WINDOWS)) {
            try (StorageSnapshot old = engine.snapshot()) {
                BATCHES.write(engine, 101, 200);
                engine.compact();
                assertThat(names()).containsExactly("db", "db.lock", "db.tmp.replaced.0");
                engine.compact();
                assertThat(BATCHES.check(old)).isEqualTo(100);
            }
            BATCHES.write(engine, 201, 210);
            engine.flush();
            assertThat(names()).containsExactly("db", "db.lock");
        }
        try (BboltEngine engine = open(WINDOWS)) {
            assertThat(BATCHES.check(engine)).isEqualTo(210);
        }
    }

    @Test
    void locksOnNfs() {
        open(nfs(0)).close();
        try (BboltEngine engine = openReadOnly(nfs(0))) {
            assertThat(BATCHES.check(engine)).isZero();
        }
    }

    @Test
    void reportsOnlyAHeldLockAsInUse() {
        open(nfs(0)).close();
        assertThatThrownBy(() -> open(nfs(EWOULDBLOCK))).hasMessageContaining("in use");
        assertThatThrownBy(() -> open(nfs(ENOLCK)))
                .hasMessageContaining("cannot be locked: error 37")
                .hasMessageNotContaining("in use");
    }

    /** An exclusive lock needs a descriptor that is open for writing. The descriptor is the mode of its file. */
    private static Host nfs(int lockError) {
        Flock.Calls calls = new Flock.Calls() {
            @Override
            public int open(String path, int flags) {
                return flags;
            }

            @Override
            public int flock(int descriptor, int operation) {
                return (operation & Flock.EXCLUSIVE) != 0 && descriptor != Flock.READ_WRITE ? -EBADF : -lockError;
            }

            @Override
            public void close(int descriptor) {}

            @Override
            public boolean wouldBlock(int error) {
                return error == EWOULDBLOCK;
            }

            @Override
            public String describe(int error) {
                return "error " + error;
            }
        };
        return new Host(new Flock(calls), "", true);
    }
}
