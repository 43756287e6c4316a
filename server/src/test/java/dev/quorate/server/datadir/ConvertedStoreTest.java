/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.api.testing.ObservedFiles;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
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

    @Test
    void syncsEachStepOfAConversionBeforeTheNextOne() throws IOException {
        file("store-h2/data", "old");

        assertThat(FileTrace.of(member, root -> ConvertedStore.create(root, "rocksdb")))
                .containsExactly("sync .", "mkdir store-rocksdb", "sync .");
        assertThat(FileTrace.of(member, root -> ConvertedStore.commit(root, "h2", "rocksdb")))
                .containsExactly("sync store-rocksdb", "move discard-rocksdb discard-h2", "sync .");
        assertThat(FileTrace.of(member, ConvertedStore::cleanUp))
                .containsExactly(
                        "sync .",
                        "delete store-h2/data",
                        "sync store-h2",
                        "delete store-h2",
                        "sync .",
                        "delete discard-h2",
                        "sync .");
    }

    @Test
    void syncsTheDeletionOfAFileOfEtcd() throws IOException {
        file("snap/db", "old");

        assertThat(FileTrace.of(member, root -> StoreFolders.delete(root, "bbolt")))
                .containsExactly("delete snap/db", "sync snap");
    }

    @Test
    void syncsACopyOnAnotherFileSystemBeforeItDeletesTheOriginal() throws IOException {
        file("converted-bbolt/db", "new");
        FileTrace trace = new FileTrace(member);
        ConvertedStore.install(ObservedFiles.of(member, (operation, paths) -> {
            if (operation.equals("move") && paths.get(0).endsWith("converted-bbolt/db")) {
                throw new AtomicMoveNotSupportedException(null, null, "Invalid cross-device link");
            }
            trace.before(operation, paths);
        }));

        assertThat(trace.take())
                .endsWith(
                        "copy converted-bbolt/db snap/converting.tmp/db",
                        "sync snap/converting.tmp/db",
                        "move snap/converting.tmp/db snap/db",
                        "sync snap",
                        "sync snap/converting.tmp",
                        "delete converted-bbolt/db",
                        "delete converted-bbolt",
                        "sync .");
    }
}
