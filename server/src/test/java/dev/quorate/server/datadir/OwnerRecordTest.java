/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Judges records against an imitated {@code /proc}, in which the open files of the owner are not visible. */
class OwnerRecordTest {
    private static final long OWNER = 42;

    @TempDir
    Path folder;

    private Path proc;
    private Path lock;
    private Path record;

    @BeforeEach
    void startOwner() throws IOException {
        proc = folder.resolve("proc");
        lock = Files.createFile(Files.createDirectory(folder.resolve("member")).resolve("LOCK"));
        boot("0a-1b");
        process(1, "S", 5);
        process(OWNER, "S", 900);
        Files.createSymbolicLink(proc.resolve("self"), Path.of("1"));
        record = OwnerRecord.pathOf(lock, OWNER, proc);
        assertThat(OwnerRecord.owner(lock, record, proc)).hasValue(OWNER);
    }

    private void boot(String id) throws IOException {
        Files.writeString(
                Files.createDirectories(proc.resolve("sys/kernel/random")).resolve("boot_id"), id + "\n");
    }

    private void process(long pid, String state, long ticks) throws IOException {
        Files.writeString(
                Files.createDirectories(proc.resolve(Long.toString(pid))).resolve("stat"),
                pid + " (a) Z (b) " + state + " 0".repeat(18) + " " + ticks + " 0 0\n");
    }

    @Test
    void isStaleAfterAReboot() throws IOException {
        boot("0a-2c");
        assertThat(OwnerRecord.owner(lock, record, proc)).isEmpty();
    }

    @Test
    void isStaleIfAnotherProcessHasTheId() throws IOException {
        process(OWNER, "S", 901);
        assertThat(OwnerRecord.owner(lock, record, proc)).isEmpty();
    }

    @Test
    void isStaleForAZombieOrAHiddenProcess() throws IOException {
        process(OWNER, "Z", 900);
        assertThat(OwnerRecord.owner(lock, record, proc)).isEmpty();
        DurableFiles.deleteTree(proc.resolve(Long.toString(OWNER)));
        assertThat(OwnerRecord.owner(lock, record, proc)).isEmpty();
    }

    @Test
    void isStaleInACopyAndForItsOwnProcess() throws IOException {
        Path copy = Files.createDirectory(folder.resolve("copy"));
        assertThat(OwnerRecord.owner(copy.resolve("LOCK"), copy.resolve(record.getFileName()), proc))
                .isEmpty();
        assertThat(OwnerRecord.owner(lock, OwnerRecord.pathOf(lock, 1, proc), proc))
                .isEmpty();
    }

    @Test
    void asksTheJdkWithoutProc() throws IOException {
        Path none = folder.resolve("none");
        Process owner = new ProcessBuilder("cat").start();
        try {
            record = OwnerRecord.pathOf(lock, owner.pid(), none);
            assertThat(OwnerRecord.owner(lock, record, none)).hasValue(owner.pid());
        } finally {
            owner.destroyForcibly().onExit().join();
        }
        assertThat(OwnerRecord.owner(lock, record, none)).isEmpty();
    }

    @Test
    void looksTemporaryOnlyBesideTheWal() throws IOException {
        Path proc = Path.of("/proc");
        assertThat(OwnerRecord.pathOf(lock, 1, proc).toString()).doesNotEndWith(".tmp");
        assertThat(OwnerRecord.pathOf(lock.resolveSibling(DataDir.LOG_LOCK), 1, proc)
                        .toString())
                .endsWith(".tmp");
    }

    @Test
    void takesNoSpaceAndKeepsForeignFiles() throws IOException {
        List<Path> foreign = List.of(
                Files.createFile(lock.resolveSibling("LOCK.owner-1.tmp")),
                Files.createFile(lock.resolveSibling("LOCK.owner-" + "9".repeat(20) + "-1-1.tmp")));
        Files.createFile(record);
        try (OwnerRecord own = OwnerRecord.write(lock)) {
            assertThat(OwnerRecord.findOwner(lock, own)).isEmpty();
            assertThat(OwnerRecord.findOwner(lock, null)).isPresent();
            assertThat(Files.getAttribute(lock, "unix:nlink")).isEqualTo(2);
            assertThat(lock).isEmptyFile();
        }
        assertThat(record).doesNotExist();
        assertThat(foreign).allMatch(Files::exists);
    }
}
