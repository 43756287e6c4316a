/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Feature;
import com.google.common.jimfs.Jimfs;
import dev.quorate.api.testing.FileTrace;
import dev.quorate.api.testing.ObservedFiles;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs on the disk, and on a file system that behaves like that of Windows: no POSIX attributes, no open directory. */
class DurableFilesTest {
    private final FileSystem windows = Jimfs.newFileSystem(Configuration.windows());

    @TempDir
    Path disk;

    @AfterEach
    void close() throws IOException {
        windows.close();
    }

    private Path root(String system) {
        return system.equals("disk") ? disk : windows.getPath("C:\\work");
    }

    private static List<String> names(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        }
    }

    private static String mode(Path file) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "windows"})
    void createsFilesAndDirectories(String system) throws IOException {
        Path folder = root(system).resolve("a").resolve("b");
        DurableFiles.createPrivateDirectories(folder);
        DurableFiles.createPrivateDirectories(folder);
        DurableFiles.createPrivateFile(folder.resolve("created"));
        DurableFiles.openPrivate(folder.resolve("opened"), CREATE, WRITE).close();
        DurableFiles.syncDirectory(folder);

        assertThat(names(folder)).containsExactlyInAnyOrder("created", "opened");
        assertThatThrownBy(() -> DurableFiles.createPrivateFile(folder.resolve("created")))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThatThrownBy(() -> DurableFiles.createPrivateDirectories(folder.resolve("created")))
                .isInstanceOf(FileAlreadyExistsException.class);
    }

    @Test
    void givesOnlyTheOwnerAccessToNewFiles() throws IOException {
        assumeTrue(disk.getFileSystem().supportedFileAttributeViews().contains("posix"));
        Files.setPosixFilePermissions(disk, PosixFilePermissions.fromString("rwxr-x---"));
        Files.setPosixFilePermissions(
                Files.createFile(disk.resolve("written.tmp")), PosixFilePermissions.fromString("rw-rw-rw-"));

        DurableFiles.createPrivateDirectories(disk.resolve("a/b"));
        DurableFiles.createPrivateFile(disk.resolve("created"));
        DurableFiles.openPrivate(disk.resolve("opened"), CREATE, WRITE).close();
        DurableFiles.write(disk.resolve("written"), new byte[1]);

        assertThat(mode(disk)).isEqualTo("rwxr-x---");
        assertThat(List.of(mode(disk.resolve("a")), mode(disk.resolve("a/b")))).containsOnly("rwx------");
        for (String name : List.of("created", "opened", "written")) {
            assertThat(mode(disk.resolve(name))).as(name).isEqualTo("rw-------");
        }
    }

    /** A drop directory for snapshots has such permissions. They do not restrict root. */
    @Test
    void writesToADirectoryThatCannotBeListed() throws IOException {
        assumeTrue(disk.getFileSystem().supportedFileAttributeViews().contains("posix"));
        Files.setPosixFilePermissions(disk, PosixFilePermissions.fromString("-wx------"));
        try {
            DurableFiles.write(disk.resolve("file"), new byte[] {1});
            DurableFiles.createPrivateDirectories(disk.resolve("folder"));
        } finally {
            DurableFiles.makeDirectoryPrivate(disk);
        }

        assertThat(names(disk)).containsExactlyInAnyOrder("file", "folder");
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "windows"})
    void replacesAFileAndLeavesNoOtherOne(String system) throws IOException {
        Path file = root(system).resolve("file");
        Files.writeString(root(system).resolve("file.tmp"), "left by a crash");
        DurableFiles.write(file, new byte[] {1, 2});
        DurableFiles.write(file, new byte[] {3});

        assertThat(Files.readAllBytes(file)).containsExactly(3);
        assertThat(names(root(system))).containsExactly("file");
    }

    @Test
    void leavesNoFileAfterAFailedWrite() throws IOException {
        Path file = root("disk").resolve("file");

        assertThatThrownBy(() -> DurableFiles.write(file, out -> {
                    out.write(1);
                    throw new IOException("No space left on device");
                }))
                .hasMessageContaining("No space");

        assertThat(names(root("disk"))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "windows"})
    void movesADirectoryToAnotherParent(String system) throws IOException {
        Path source = Files.createDirectories(root(system).resolve("a").resolve("b"));
        Files.writeString(source.resolve("file"), "content");

        DurableFiles.replace(source, root(system).resolve("c"));

        assertThat(Files.readString(root(system).resolve("c").resolve("file"))).isEqualTo("content");
        assertThat(Files.exists(source)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "windows"})
    void renamesOnlyToAFreeName(String system) throws IOException {
        checkRename(root(system));
    }

    @Test
    void renamesWithoutHardLinks() throws IOException {
        try (FileSystem plain = Jimfs.newFileSystem(Configuration.windows().toBuilder()
                .setSupportedFeatures(Feature.FILE_CHANNEL)
                .build())) {
            checkRename(plain.getPath("C:\\work"));
        }
    }

    private static void checkRename(Path root) throws IOException {
        Path source = Files.writeString(root.resolve("source"), "new");
        Path taken = Files.writeString(root.resolve("taken"), "old");

        assertThat(DurableFiles.renameIfAbsent(source, taken)).isFalse();
        assertThat(DurableFiles.renameIfAbsent(source, root.resolve("free"))).isTrue();

        assertThat(Files.readString(taken)).isEqualTo("old");
        assertThat(Files.readString(root.resolve("free"))).isEqualTo("new");
        assertThatThrownBy(() -> DurableFiles.renameIfAbsent(source, root.resolve("other")))
                .isInstanceOf(NoSuchFileException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk", "windows"})
    void deletesATreeButNotTheTargetsOfItsLinks(String system) throws IOException {
        Path kept = Files.createDirectories(root(system).resolve("kept"));
        Files.createFile(kept.resolve("file"));
        Path tree = root(system).resolve("tree");
        Files.createFile(Files.createDirectories(tree.resolve("inner")).resolve("file"));
        Files.createSymbolicLink(tree.resolve("link"), kept);
        Path link = Files.createSymbolicLink(root(system).resolve("link"), kept);

        DurableFiles.deleteTree(tree);
        DurableFiles.deleteTree(tree);
        DurableFiles.deleteTree(link);

        assertThat(names(root(system))).containsExactly("kept");
        assertThat(names(kept)).containsExactly("file");
    }

    @Test
    void refusesASecondLockUntilTheFirstChannelIsClosed() throws IOException {
        Path file = disk.resolve("lock");
        try (FileChannel second = DurableFiles.openPrivate(file, CREATE, WRITE)) {
            try (FileChannel first = FileChannel.open(file, WRITE)) {
                assertThat(DurableFiles.tryLock(first, false)).isTrue();
                assertThat(DurableFiles.tryLock(second, false)).isFalse();
            }
            assertThat(DurableFiles.tryLock(second, false)).isTrue();
        }
    }

    @Test
    void syncsAFileBeforeItsRenameAndTheDirectoryAfterIt() throws IOException {
        assertThat(FileTrace.of(disk, root -> DurableFiles.write(root.resolve("a"), new byte[1])))
                .containsExactly("write a.tmp", "sync a.tmp", "move a.tmp a", "sync .");
        assertThat(FileTrace.of(disk, root -> DurableFiles.renameIfAbsent(root.resolve("a"), root.resolve("b"))))
                .containsExactly("move a b", "sync .");
    }

    @Test
    void syncsTheParentOfEachNewDirectoryAndBothParentsOfAMovedOne() throws IOException {
        assertThat(FileTrace.of(disk, root -> DurableFiles.createPrivateDirectories(root.resolve("a/b"))))
                .containsExactly("mkdir a", "sync .", "mkdir a/b", "sync a");
        assertThat(FileTrace.of(disk, root -> DurableFiles.replace(root.resolve("a/b"), root.resolve("c"))))
                .containsExactly("move a/b c", "sync .", "sync a");
    }

    @Test
    void repeatsTheSyncOfADirectoryAfterAnInterrupt() throws IOException {
        AtomicInteger syncs = new AtomicInteger();
        DurableFiles.syncDirectory(ObservedFiles.of(disk, (operation, paths) -> {
            if (syncs.incrementAndGet() == 1) {
                Thread.currentThread().interrupt();
                throw new ClosedByInterruptException();
            }
        }));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(syncs).hasValue(2);
    }

    @Test
    void retriesOnWindowsWhileAFileIsInUse() throws IOException {
        assertThat(attempts(root("windows"), 2, new AccessDeniedException("file")))
                .isEqualTo(3);
        assertThat(attempts(root("windows"), 2, new FileSystemException("file", null, "in use")))
                .isEqualTo(3);
    }

    @Test
    @Tag("slow")
    void reportsAFileThatStaysInUse() {
        IOException denied = new AccessDeniedException("file");
        assertThatThrownBy(() -> attempts(root("windows"), 100, denied)).isSameAs(denied);
    }

    @Test
    void reportsOtherFailuresOfARenameAtOnce() throws IOException {
        IOException missing = new NoSuchFileException("file");
        assertThatThrownBy(() -> attempts(root("windows"), 1, missing)).isSameAs(missing);
        IOException denied = new AccessDeniedException("file");
        try (FileSystem unix = Jimfs.newFileSystem(
                Configuration.unix().toBuilder().setAttributeViews("posix").build())) {
            assertThatThrownBy(() -> attempts(unix.getPath("file"), 1, denied)).isSameAs(denied);
        }
    }

    private static int attempts(Path file, int failures, IOException failure) throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        DurableFiles.retryWhileInUse(file, () -> {
            if (attempts.incrementAndGet() <= failures) {
                throw failure;
            }
        });
        return attempts.get();
    }
}
