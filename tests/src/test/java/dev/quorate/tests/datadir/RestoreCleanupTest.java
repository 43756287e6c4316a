/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.offline.SnapshotRestore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore deletes only its own files, and a failed one can be repeated. */
@Timeout(300)
@Tag("slow")
class RestoreCleanupTest {
    private final Random random = TestSeed.random();

    @TempDir
    Path work;

    private Path data;
    private Path wal;
    private Path snapshot;

    @BeforeEach
    void name() {
        data = work.resolve("data");
        wal = work.resolve("wal");
        snapshot = work.resolve("saved.db");
    }

    private String content() {
        return Members.content(ObservedFiles.quick(data), ObservedFiles.quick(wal));
    }

    private SnapshotRestore restore(Path target, Path log) {
        return SnapshotRestore.of(snapshot, target)
                .storage("h2")
                .bumpRevision(0)
                .walDir(log);
    }

    @Test
    void leavesNoLogWhenTheDiskIsFull() throws IOException {
        String saved = Members.save(snapshot, random);
        Path full = ObservedFiles.of(wal, (operation, paths) -> {
            if (operation.equals("write")) {
                throw new IOException("No space left on device");
            }
        });
        assertThatThrownBy(() -> restore(data, full).run()).hasRootCauseMessage("No space left on device");
        assertThat(wal).doesNotExist();
        assertThat(data).doesNotExist();
        restore(data, ObservedFiles.quick(wal)).run();
        assertThat(content()).isEqualTo(saved);
    }

    @Test
    void restoresAfterAnInterruptedRestoreOfAnEarlierRelease() throws IOException {
        String saved = Members.save(snapshot, random);
        Files.writeString(
                Files.createDirectories(data.resolve("restoring.tmp/member/snap"))
                        .resolve("db"),
                "half");
        Files.createFile(Files.createDirectory(wal).resolve("lock.tmp"));
        assertThatThrownBy(this::content).hasMessageContaining("quoratectl snapshot restore");
        restore(data, ObservedFiles.quick(wal)).run();
        assertThat(content()).isEqualTo(saved);
    }

    @Test
    void keepsALogThatAMemberHasUsedSinceAnInterruptedRestore() throws IOException {
        Members.save(snapshot, random);
        Members.create(work.resolve("other"), wal, "h2", random);
        Files.createDirectories(data.resolve("restoring.tmp"));
        Files.writeString(wal.resolve("restored-for.tmp"), data.toString());
        FileTree before = FileTree.read(wal);
        assertThatThrownBy(() -> restore(data, wal).run()).hasMessageContaining("exists");
        assertThat(FileTree.read(wal)).isEqualTo(before);
    }

    @Test
    void keepsALogThatAnotherRestoreHasWrittenSinceAnInterruptedOne() throws IOException {
        Members.save(snapshot, random);
        Files.writeString(Files.createDirectories(data.resolve("restoring.tmp")).resolve("wal-dir"), wal.toString());
        restore(work.resolve("other"), ObservedFiles.quick(wal)).run();
        FileTree before = FileTree.read(wal);
        assertThatThrownBy(() -> restore(data, wal).run()).hasMessageContaining("exists");
        assertThat(FileTree.read(wal)).isEqualTo(before);
    }

    @Test
    void restoresWithTheLogInTheDataDirItself() throws IOException {
        String saved = Members.save(snapshot, random);
        restore(data, data).run();
        try (EmbeddedMember member = Members.start(data, data, "h2")) {
            assertThat(Members.content(member)).isEqualTo(saved);
        }
    }

    @ParameterizedTest
    @CsvSource({"other.tmp, false", "other.tmp, true", "other.wal, true"})
    void keepsFilesOfOthersAfterAnInterruptedRestore(String name, boolean noted) throws IOException {
        Members.save(snapshot, random);
        Files.createDirectories(data.resolve("restoring.tmp"));
        Path other = Files.createFile(Files.createDirectory(wal).resolve(name));
        if (noted) {
            Files.writeString(wal.resolve("restored-for.tmp"), data.toString());
        }
        assertThatThrownBy(() -> restore(data, wal).run()).hasMessageContaining("exists");
        assertThat(other).exists();
    }

    /** The second restore runs before each change of a file by the first one, which may fail at its end. */
    @ParameterizedTest
    @CsvSource({"data, false", "data, true", "other, false", "other, true"})
    void keepsTheResultOfOneOfTwoConcurrentRestores(String secondData, boolean firstFails) throws IOException {
        String firstSaved = Members.save(snapshot, random);
        Path secondSnapshot = Files.createDirectory(work.resolve("second")).resolve("saved.db");
        String secondSaved = Members.save(secondSnapshot, random);
        List<Throwable> second = new ArrayList<>(); // null for a success
        for (int step = 0; second.size() == step; step++) {
            Path root = Files.createDirectory(work.resolve("step-" + step));
            Path plain = ObservedFiles.quick(root);
            AtomicInteger remaining = new AtomicInteger(step);
            Path observed = ObservedFiles.of(root, (operation, paths) -> {
                if (remaining.getAndDecrement() == 0) {
                    second.add(catchThrowable(SnapshotRestore.of(secondSnapshot, plain.resolve(secondData))
                            .storage("h2")
                            .token("second")
                            .bumpRevision(0)
                            .walDir(plain.resolve("wal"))::run));
                }
                if (firstFails && operation.equals("move") && paths.get(0).endsWith("member")) {
                    throw new IOException("Input/output error");
                }
            });
            Throwable first = catchThrowable(restore(observed.resolve("data"), observed.resolve("wal"))::run);

            if (second.size() > step && second.get(step) == null) {
                assertThat(FailureText.of(first))
                        .as("step %d", step)
                        .containsAnyOf("data-dir", "wal-dir", "moving.lock", "Input/output error");
                assertThat(Members.content(plain.resolve(secondData), plain.resolve("wal")))
                        .isEqualTo(secondSaved);
            } else if (firstFails) {
                assertThat(root).as("step %d", step).isEmptyDirectory();
            } else {
                assertThat(first).as("step %d", step).isNull();
                assertThat(Members.content(plain.resolve("data"), plain.resolve("wal")))
                        .isEqualTo(firstSaved);
            }
        }
        assertThat(second).containsNull().anyMatch(e -> String.valueOf(e).contains("in use"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"data/restoring.tmp/log", "link/restoring.tmp/log", "link/member/log"})
    void refusesALogInADirectoryThatItRenamesOrDeletes(String log) throws IOException {
        Members.save(snapshot, random);
        Files.createSymbolicLink(work.resolve("link"), data);
        assertThatThrownBy(restore(data, work.resolve(log))::run).hasMessageContaining("choose another one");
        assertThat(data).doesNotExist();

        Files.createDirectory(data);
        assertThatThrownBy(restore(data, work.resolve(log)).dryRun(true)::run)
                .hasMessageContaining("choose another one");
        restore(data, work.resolve("link/member/wal")).run();
        assertThat(data.toFile().list()).containsExactly("member");
    }

    @Test
    void leavesNothingIfItCannotCreateTheLog() throws IOException {
        Members.save(snapshot, random);
        assertThatThrownBy(restore(data, snapshot.resolve("wal"))::run).hasMessageContaining("cannot write");
        assertThat(data).doesNotExist();
    }

    @Test
    void restoresAfterAFailureToLockALogInTheDataDir() throws IOException {
        String saved = Members.save(snapshot, random);
        wal = data.resolve("wal");
        Path failing = ObservedFiles.of(wal, (operation, paths) -> {
            if (paths.get(0).endsWith("lock.tmp")) {
                Files.createFile(paths.get(0));
                throw new IOException("No locks available");
            }
        });
        assertThatThrownBy(restore(ObservedFiles.quick(data), failing)::run).hasRootCauseMessage("No locks available");
        restore(data, wal).run();
        assertThat(content()).isEqualTo(saved);
    }

    @Test
    void refusesALogAboveTheDataDirIfItHoldsOtherFiles() throws IOException {
        Members.save(snapshot, random);
        data = wal.resolve("etcd/data");
        Files.createDirectories(data.resolve("restoring.tmp"));
        Path other = Files.createFile(data.resolveSibling("other"));
        assertThatThrownBy(restore(data, wal)::run).hasMessageContaining("exists");

        Files.delete(other);
        restore(data, wal).run();
    }

    @Test
    void leavesALogToARestoreThatIsStillCleaningUp() throws IOException {
        Members.save(snapshot, random);
        Path note = wal.resolve("restored-for.tmp");
        Path late = ObservedFiles.of(data, (operation, paths) -> {
            if (Files.notExists(wal)) {
                Files.createDirectory(wal);
                Files.writeString(note, work.resolve("other").toString());
            }
        });
        assertThatThrownBy(restore(late, wal)::run).hasMessageContaining("exists");
        assertThat(note).hasContent(work.resolve("other").toString());
        assertThat(data).doesNotExist();
    }

    /** The files are those of a restore that was killed before it wrote its note. */
    @ParameterizedTest
    @CsvSource({"data, wal", "data, data", "wal/data, wal", "data, data/logs/wal", "data, link/logs/wal"})
    void restoresAfterAKilledAndAFailedRestore(String dataDir, String walDir) throws IOException {
        String saved = Members.save(snapshot, random);
        data = work.resolve(dataDir);
        Files.createDirectories(data.resolve("restoring.tmp/member"));
        Files.createSymbolicLink(work.resolve("link"), data);
        wal = Files.createDirectories(work.resolve(walDir));
        for (String name : List.of("lock.tmp", "lock.tmp.owner-1-1-1-1.tmp", "restored-for.tmp.tmp")) {
            Files.createFile(wal.resolve(name));
        }
        SnapshotRestore failing = restore(data, wal).progress(bytes -> {
            throw new IllegalStateException("cancelled");
        });
        assertThatThrownBy(failing::run).hasMessage("cancelled");
        assertThatThrownBy(this::content).hasMessageContaining("quoratectl snapshot restore");
        restore(data, wal).run();
        assertThat(content()).isEqualTo(saved);
    }
}
