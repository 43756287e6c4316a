/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.raft.log.LogFiles.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskFilesTest {
    private static final int SIZE = 4 * LogFiles.ALIGNMENT;

    @TempDir
    Path folder;

    private static ByteBuffer block() {
        byte[] content = new byte[LogFiles.ALIGNMENT];
        Arrays.fill(content, (byte) 7);
        return ByteBuffer.allocateDirect(2 * LogFiles.ALIGNMENT)
                .alignedSlice(LogFiles.ALIGNMENT)
                .put(content)
                .flip();
    }

    @Test
    void writesWithoutDirectIoIfTheFileSystemHasLargerBlocks() throws IOException {
        List<Boolean> direct = new ArrayList<>();
        DiskFiles files = new DiskFiles(folder, true, "Linux", (file, options) -> {
            direct.add(options.contains(DiskFiles.UNCACHED));
            FileChannel opened = FileChannel.open(file, options);
            return options.contains(DiskFiles.UNCACHED) ? new LargeBlockChannel(opened) : opened;
        });
        for (String name : List.of("a", "b")) {
            try (LogFile file = files.create(name, SIZE)) {
                file.write(LogFiles.ALIGNMENT, block());
            }
            ByteBuffer read = ByteBuffer.allocate(1);
            files.read(name, LogFiles.ALIGNMENT, read);
            assertThat(read.get(0)).isEqualTo((byte) 7);
        }
        assertThat(direct).as("direct I/O is tried once").containsExactly(true, false, false);
    }

    @Test
    void continuesAShortWriteWhereItEnded() throws IOException {
        DiskFiles files = new DiskFiles(folder, false, "Linux", (file, options) -> {
            FileChannel opened = FileChannel.open(file, options);
            return new LargeBlockChannel(opened) {
                @Override
                public int write(ByteBuffer source, long position) throws IOException {
                    byte[] part = new byte[512];
                    source.get(part);
                    return opened.write(ByteBuffer.wrap(part), position);
                }
            };
        });
        try (LogFile file = files.create("a", SIZE)) {
            file.write(LogFiles.ALIGNMENT, block());
        }
        byte[] expected = new byte[SIZE];
        block().get(expected, LogFiles.ALIGNMENT, LogFiles.ALIGNMENT);
        assertThat(folder.resolve("a")).hasBinaryContent(expected);
    }

    @Test
    void usesNoDirectIoOnOtherSystemsThanLinux() throws IOException {
        List<OpenOption> used = new ArrayList<>();
        DiskFiles files = new DiskFiles(folder, true, "Mac OS X", (file, options) -> {
            used.addAll(options);
            return FileChannel.open(file, options);
        });
        files.create("a", SIZE).close();
        assertThat(used).containsOnly(StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    @Test
    void leavesNoHoleWithoutDirectIo() throws IOException {
        DiskFiles files = new DiskFiles(folder, true, "Mac OS X", FileChannel::open);
        files.create("a", SIZE).close();
        try (LogFile file = files.createSparse("b", SIZE)) {
            assertThat(file.isSparse()).isFalse();
        }
    }

    @Test
    void rejectsASecondWriterOfAFile() throws IOException {
        DiskFiles files = new DiskFiles(folder, true);
        try (LogFile file = files.create("a", SIZE)) {
            assertThat(file).isNotNull();
            assertThatThrownBy(() -> new DiskFiles(folder, true).open("a"))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("locked by another process");
        }
        files.open("a").close();
    }

    @Test
    void rejectsAFileThatAnotherProcessHasLocked() {
        DiskFiles files = new DiskFiles(folder, false, "Linux", (file, options) -> {
            FileChannel opened = FileChannel.open(file, options);
            return new LargeBlockChannel(opened) {
                @Override
                public @Nullable FileLock tryLock(long position, long size, boolean shared) {
                    return null; // a lock of this JVM causes an exception instead
                }
            };
        });
        assertThatThrownBy(() -> files.create("a", SIZE)).hasMessageContaining("locked by another process");
    }

    /** The opener accepts direct I/O and ignores it, so that both ways of writing run on each file system. */
    @ParameterizedTest
    @ValueSource(strings = {"Linux", "Mac OS X"})
    void syncsANewFileAndEachWriteBeforeItReturns(String system) throws IOException {
        FileTrace trace = new FileTrace(folder);
        DiskFiles files = new DiskFiles(trace.root(), true, system, (file, options) -> {
            Set<OpenOption> cached = new HashSet<>(options);
            cached.remove(DiskFiles.UNCACHED);
            return FileChannel.open(file, cached);
        });
        for (String name : List.of("first", "later")) { // only the later one is known to have direct I/O
            try (LogFile file = files.create(name, SIZE)) {
                assertThat(trace.take()).containsExactly("write " + name, "sync " + name);
                for (int position = 0; position < SIZE; position += LogFiles.ALIGNMENT) {
                    file.write(position, block());
                    assertThat(trace.take()).containsExactly("write " + name, "sync " + name);
                }
            }
        }
    }

    @Test
    void syncsEachOtherChangeBeforeItReturns() throws IOException {
        FileTrace trace = new FileTrace(folder);
        DiskFiles files = new DiskFiles(trace.root(), true);

        files.write("a", new byte[SIZE]);
        assertThat(trace.take()).containsExactly("write a.tmp", "sync a.tmp", "move a.tmp a", "sync .");
        files.copy("a", "b", SIZE);
        assertThat(trace.take()).containsExactly("write b.tmp", "sync b.tmp", "move b.tmp b", "sync .");
        files.rename("b", "c");
        assertThat(trace.take()).containsExactly("move b c", "sync .");
        files.erase("c", 0, 1);
        assertThat(trace.take()).containsExactly("write c", "sync c");
        files.truncate("c", 1);
        assertThat(trace.take()).containsExactly("truncate c", "sync c");
        files.sync("c");
        assertThat(trace.take()).containsExactly("sync c", "sync .");
    }
}
