/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacement of a store, interrupted at each step. */
class ConvertedStoreTest {
    @TempDir
    Path data;

    private Path member = Path.of("");

    @BeforeEach
    void create() throws IOException {
        member = data.resolve("member");
        Files.createDirectories(member.resolve("snap"));
    }

    private void file(String name, String content) throws IOException {
        Path path = member.resolve(name);
        Files.createDirectories(path.getParent());
        Files.writeString(path, content);
    }

    private void open() {
        DataDir.open(data, null).close();
    }

    @Test
    void keepsTheOldStoreWhileTheNewOneIsIncomplete() throws IOException {
        file("store-h2/data", "old");
        file("converting.tmp/data", "half");
        assertThat(DataDir.storedEngine(data)).contains("h2");
        open();
        assertThat(member.resolve("store-h2/data")).hasContent("old");
    }

    @Test
    void installsACompleteStoreAtTheNextStart() throws IOException {
        file("snap/db", "old");
        file("converted-rocksdb/data", "new");
        assertThat(DataDir.storedEngine(data)).contains("rocksdb");
        open();
        assertThat(member.resolve("store-rocksdb/data")).hasContent("new");
        assertThat(member.resolve("snap/db")).doesNotExist();
        assertThat(member.resolve("converted-rocksdb")).doesNotExist();
    }

    @Test
    void installsAFileOfEtcdOnlyOnce() throws IOException {
        file("store-rocksdb/data", "old");
        file("converted-bbolt/db", "new");
        open();
        assertThat(member.resolve("snap/db")).hasContent("new");
        assertThat(member.resolve("store-rocksdb")).doesNotExist();

        Files.createDirectory(member.resolve("converted-bbolt")); // the process ended before it deleted the directory
        open();
        assertThat(member.resolve("snap/db")).hasContent("new");
        assertThat(member.resolve("converted-bbolt")).doesNotExist();
        assertThat(DataDir.storedEngine(data)).contains("bbolt");
    }
}
