/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class DataDirTest {
    @TempDir
    Path folder;

    private Path one;
    private Path other;
    private Path log;

    @BeforeEach
    void name() {
        one = folder.resolve("one");
        other = folder.resolve("other");
        log = folder.resolve("log");
    }

    @Test
    void refusesTheLogOfAnotherMember() {
        try (DataDir first = DataDir.open(one, log)) {
            assertThatThrownBy(() -> DataDir.open(other, first.wal()))
                    .isInstanceOf(BootException.class)
                    .hasMessageContaining("the log in " + log + " is in use by another process");
        }
        DataDir.open(other, log).close();
    }

    /** A running etcd locks the last file of its log, and no other known file. */
    @Test
    void refusesALogWhoseNewestFileIsLocked() throws IOException {
        Files.createDirectory(log);
        Files.createFile(log.resolve("0000000000000000-0000000000000000.wal"));
        Path newest = log.resolve("0000000000000001-0000000000000009.wal");
        try (FileChannel file = FileChannel.open(newest, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            assertThat(file.tryLock()).isNotNull();
            assertThatThrownBy(() -> DataDir.open(one, log))
                    .isInstanceOf(BootException.class)
                    .hasMessageContaining(newest + " is locked");
        }
        DataDir.open(one, log).close();
    }

    @Test
    void releasesTheDataDirWhenTheLogDirCannotBeCreated() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));
        assertThatThrownBy(() -> DataDir.open(one, file.resolve("log")))
                .isInstanceOf(BootException.class)
                .hasMessageContaining("cannot write to data dir");
        DataDir.open(one, log).close();
    }

    /** Ends with the number of the given files that another process has locked. */
    static final class LockCount {
        private LockCount() {}

        public static void main(String[] files) throws IOException {
            int locked = 0;
            for (String name : files) {
                try (FileChannel file = FileChannel.open(Path.of(name), StandardOpenOption.WRITE)) {
                    locked += file.tryLock() == null ? 1 : 0;
                }
            }
            System.exit(locked);
        }
    }

    @Test
    @Timeout(60)
    void keepsItsLocksWhenThisJvmOpensTheDirectoryAgain() throws IOException, InterruptedException, URISyntaxException {
        try (DataDir first = DataDir.open(one, log)) {
            Path link = Files.createSymbolicLink(folder.resolve("link"), one);
            for (Path data : List.of(one, link, other)) {
                assertThatThrownBy(() -> DataDir.open(data, log)).hasMessageContaining("in use");
                assertThatThrownBy(() -> DataDir.openReadOnly(data, log)).hasMessageContaining("in use");
            }
            assertThat(DataDir.isLogInUse(log)).isTrue();
            Path classes = Path.of(LockCount.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Process count = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            classes.toString(),
                            LockCount.class.getName(),
                            one.resolve("member/LOCK").toString(),
                            first.wal().resolve(DataDir.LOG_LOCK).toString())
                    .start();
            assertThat(count.waitFor()).isEqualTo(2);
        }
    }
}
