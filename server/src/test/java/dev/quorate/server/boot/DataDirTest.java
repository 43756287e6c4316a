/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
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
}
