/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the script that gives a build its version, on sources in several states. */
@Tag("slow")
class BuildVersionTest {
    private static final String REPOSITORY = """
            set -e; cd "$1"; unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE
            export GIT_CONFIG_GLOBAL=/dev/null GIT_COMMITTER_DATE='2020-01-02T03:04:05+02:00' TZ=JST-9
            git init -q main; cd main; touch file; git add file
            git -c user.name=a -c user.email=a@example.org commit -qm first
            git rev-parse --short=8 HEAD
            """;

    @ParameterizedTest
    @CsvSource({
        ":, 20200102010405.COMMIT",
        "git worktree add -q ../tree; cd ../tree, 20200102010405.COMMIT",
        "echo > file, NOW.COMMIT.dirty",
        "touch new, NOW.COMMIT.dirty",
        "mkdir unpacked; cd unpacked, NOW.unknown",
        "mkdir ../copy; cd ../copy; echo gitdir: gone > .git, NOW.unknown"
    })
    void namesTimeAndCommit(String commands, String expected, @TempDir Path work)
            throws IOException, InterruptedException {
        TestPrograms.skipWithout("git");
        Path script = Path.of("../dist/src/main/launch/build-version").toAbsolutePath();

        Program result = Program.run(List.of(
                "sh", "-c", REPOSITORY + commands + "; sh \"$2\" . 1.0", "sh", work.toString(), script.toString()));

        assertThat(result.exitCode()).as(result.err()).isZero();
        List<String> lines = result.out().lines().toList();
        assertThat(lines.get(1))
                .matches("1.0\\+" + expected.replace("COMMIT", lines.get(0)).replace("NOW", "(?!2020)\\d{14}"));
    }
}
