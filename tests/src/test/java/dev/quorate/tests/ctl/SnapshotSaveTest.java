/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.FileTrace;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotSaveTest {
    @TempDir
    Path folder;

    @Test
    void syncsTheFileAndThenItsName() throws IOException {
        try (EmbeddedMember member = start()) {
            List<String> operations = trace(member);
            String part = operations.getFirst().replace("write ", "");

            assertThat(part).startsWith("db.").endsWith(".part");
            assertThat(operations).containsExactly("write " + part, "sync " + part, "sync .");
            assertThat(trace(member))
                    .as("with one name, a run could publish the unfinished file of another")
                    .doesNotContain("write " + part);
        }
    }

    @Test
    void deletesTheUnfinishedFileOfADeadRunOnly() throws IOException {
        long parent = ProcessHandle.current().parent().orElseThrow().pid();
        Path running = Files.createFile(folder.resolve("db." + parent + "-1f.part"));
        Path dead = Files.createFile(folder.resolve("db.999999999-1f.part"));
        try (EmbeddedMember member = start()) {
            assertThat(save(member, folder.resolve("db")).exitCode()).isZero();
        }
        assertThat(running).exists();
        assertThat(dead).doesNotExist();
    }

    @Test
    void doesNotAdviseToReplaceADeviceOrADirectory() throws IOException {
        Path directory = Files.createDirectory(folder.resolve("backups"));
        try (EmbeddedMember member = start()) {
            assertThat(save(member, directory).err())
                    .contains("is not a regular file")
                    .doesNotContain("--no-clobber");
        }
    }

    private static EmbeddedMember start() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    private List<String> trace(EmbeddedMember member) throws IOException {
        return FileTrace.ofFlightRecorder(
                folder,
                root -> assertThat(save(member, root.resolve("db")).out()).startsWith("Snapshot saved"));
    }

    private static Program save(EmbeddedMember member, Path file) {
        return new RunningCommand(member.clientUrls().get(0), "snapshot save " + file, InputStream.nullInputStream())
                .result();
    }
}
