/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.api.model.Member;
import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.offline.MemberImport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A migration commits only the complete member that it has written. Each import has its own log index. */
@Timeout(300)
@Tag("slow")
class ConcurrentImportTest {
    private static final long FIRST = 10;
    private static final long SECOND = 20;
    private static final MemberImport.Identity IDENTITY = new MemberImport.Identity(
            1, 2, List.of(new Member(1, "a", List.of("http://127.0.0.1:1"), List.of(), false)), List.of());

    @TempDir
    Path work;

    private Path oldMember(String name) throws IOException {
        Path data = work.resolve(name);
        Files.createFile(Files.createDirectories(data.resolve("member")).resolve("old"));
        return ObservedFiles.quick(data);
    }

    private static void run(Path data, long index, boolean finishes) {
        try (MemberImport made = MemberImport.create(data, "h2", index)) {
            if (finishes) {
                made.finish(IDENTITY);
            }
        }
    }

    /** The second import runs before each change of a file by the first one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheResultOfOneOfTwoConcurrentImports(boolean secondFinishes) throws IOException {
        List<Throwable> second = new ArrayList<>(); // null for a success
        for (int step = 0; second.size() == step; step++) {
            Path data = oldMember("step-" + step);
            AtomicInteger remaining = new AtomicInteger(step);
            Path observed = ObservedFiles.of(work.resolve("step-" + step), (operation, paths) -> {
                if (remaining.getAndDecrement() == 0) {
                    second.add(catchThrowable(() -> run(data, SECOND, secondFinishes)));
                }
            });
            Throwable first = catchThrowable(() -> run(observed, FIRST, true));

            boolean secondRan = second.size() > step && second.get(step) == null;
            boolean secondWon = secondRan && secondFinishes;
            if (first != null || secondWon) {
                assertThat(secondRan).as("step %d: %s", step, first).isTrue();
                assertThat(FailureText.of(first)).as("step %d", step).containsAnyOf("migrated before", "moving.lock");
            }
            if (first == null || secondWon) {
                assertThat(work.resolve("step-" + step).toFile().list())
                        .as("step %d", step)
                        .containsExactlyInAnyOrder("member", "member.v2");
                assertThat(DataDir.appliedIndex(data, "h2")).isEqualTo(secondWon ? SECOND : FIRST);
            }
            assertThat(data.resolve(first == null || secondWon ? "member.v2/old" : "member/old"))
                    .exists();
        }
        assertThat(second).containsNull().anyMatch(e -> String.valueOf(e).contains("in use"));
    }

    @Test
    void keepsTheOldMemberInPlaceIfTheNewOneIsMissing() throws IOException {
        Path data = oldMember("data");
        assertThatThrownBy(() -> DataDir.replaceMember(data, data.resolve("member/wal"), ""))
                .hasMessageContaining("the new data is missing");
        assertThat(data.resolve("member/old")).exists();
    }

    @Test
    void failsIfTheNewMemberIsDeletedDuringTheCommit() throws IOException {
        Path data = oldMember("data");
        Path observed = ObservedFiles.of(work.resolve("data"), (operation, paths) -> {
            if (operation.equals("move") && paths.get(1).endsWith("member.v2")) {
                DurableFiles.deleteTree(data.resolve("importing.tmp/member"));
            }
        });
        assertThatThrownBy(() -> run(observed, FIRST, true)).hasMessageContaining("the new data is missing");
        assertThat(data.resolve("member.v2/old")).exists();
    }

    @Test
    void keepsTheNewMemberIfEtcdStartsBetweenTheRenames() throws IOException {
        Path data = oldMember("data");
        Path observed = ObservedFiles.of(work.resolve("data"), (operation, paths) -> {
            if (operation.equals("move") && paths.get(1).endsWith("member")) {
                Files.createDirectories(data.resolve("member/snap"));
            }
        });
        assertThatThrownBy(() -> run(observed, FIRST, true)).hasMessageContaining("cannot replace the member");

        DurableFiles.deleteTree(data.resolve("member"));
        DataDir.open(data, null).close();

        assertThat(DataDir.storedEngine(data)).contains("h2");
        assertThat(DataDir.appliedIndex(data, "h2")).isEqualTo(FIRST);
        assertThat(data.resolve("member.v2/old")).exists();
    }

    @Test
    void keepsTheNewMemberOfAnInterruptedCommit() throws IOException {
        Path data = oldMember("data");
        run(data, FIRST, true);
        Files.move(
                data.resolve("member"),
                Files.createDirectory(data.resolve("importing.tmp")).resolve("member"));
        assertThatThrownBy(() -> run(data, SECOND, false)).hasMessageContaining("migrated before");
        assertThat(DataDir.appliedIndex(data, "h2")).isEqualTo(FIRST);
    }

    @Test
    void leavesTheFilesOfALaterImportWhenItIsClosedAgain() throws IOException {
        Path data = oldMember("data");
        MemberImport first = MemberImport.create(data, "h2", FIRST);
        first.close();
        try (MemberImport second = MemberImport.create(data, "h2", SECOND)) {
            first.close();
            second.finish(IDENTITY);
        }
        assertThat(DataDir.appliedIndex(data, "h2")).isEqualTo(SECOND);
    }
}
