/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers ignore a missing or incomplete class-data archive silently, and then start several times slower. */
@Tag("extended")
class ClassDataIT {
    @ParameterizedTest
    @ValueSource(strings = {"etcd", "etcdctl"})
    void archivesTheClassesOfAHandshake(String launcher) throws IOException, InterruptedException {
        Program listing = Program.run(
                List.of(TestPrograms.quorate().resolveSibling(launcher).toString(), "--help"),
                Map.of("QUORATE_JAVA_OPTS", "-XX:+PrintSharedArchiveAndExit"));

        assertThat((listing.out() + listing.err()).lines().filter(line -> line.contains("sun.security.ssl.Finished")))
                .isNotEmpty();
    }

    @Test
    @Timeout(240)
    void archivesTheClassesOfAMovedDistribution(@TempDir Path work) throws IOException, InterruptedException {
        Path home = TestPrograms.quorate().resolveSibling("..").normalize();
        Path moved = work.resolve("new place");
        assertThat(Program.run(List.of("cp", "-R", home.toString(), moved.toString()))
                        .exitCode())
                .isZero();
        assertThat(usesArchive(moved)).isFalse();

        Program archiving =
                Program.run(List.of(moved.resolve("bin/quorate-archive-classes").toString(), "quoratectl"));

        assertThat(archiving).isEqualTo(new Program(0, "", ""));
        assertThat(usesArchive(moved)).isTrue();

        Path movedAgain = Files.move(moved, work.resolve("third"));
        assertThat(usesArchive(movedAgain)).isFalse();
        // At the lowest priority, the creation would wait for the other tests, however long they take.
        Path tools = Files.createDirectory(work.resolve("tools"));
        Files.writeString(tools.resolve("nice"), "#!/bin/sh\nshift 2\nexec \"$@\"\n");
        assertThat(tools.resolve("nice").toFile().setExecutable(true)).isTrue();

        Program first = Program.run(
                List.of(movedAgain.resolve("bin/quoratectl").toString(), "version"),
                Map.of("PATH", tools + ":" + System.getenv("PATH"), "QUORATE_AUTO_ARCHIVE", "true"));

        assertThat(first).isEqualTo(new Program(0, first.out(), ""));
        Path lock = movedAgain.resolve("lib/quoratectl.work");
        Conditions.retry("the use of an archive", () -> !Files.exists(lock) && usesArchive(movedAgain), used -> used);
        Conditions.await("the end of the creation", () -> !Files.exists(lock));
    }

    @Test
    @Timeout(240)
    void recordsTheClassesThatTheBuildHasLeftOut(@TempDir Path work) throws IOException, InterruptedException {
        Path home = work.resolve("home");
        Program archiving = Program.run(List.of(
                "sh",
                "-ec",
                "cp -R \"$1\" \"$2\"; cd \"$2\"; rm -f lib/*.classes lib/*.jsa; bin/quorate-archive-classes quoratectl",
                "sh",
                TestPrograms.quorate().resolveSibling("..").normalize().toString(),
                home.toString()));

        assertThat(archiving).isEqualTo(new Program(0, "", ""));
        assertThat(usesArchive(home)).isTrue();
        assertThat(prints(home, "-XX:+PrintSharedArchiveAndExit", "sun.security.ssl.Finished"))
                .isTrue();
    }

    private static boolean usesArchive(Path home) throws IOException, InterruptedException {
        return prints(home, "-Xlog:class+load:stderr", "dev.quorate.ctl.Main source: shared objects file");
    }

    private static boolean prints(Path home, String options, String text) throws IOException, InterruptedException {
        Program version = Program.run(
                List.of(home.resolve("bin/quoratectl").toString(), "version"),
                Map.of("QUORATE_JAVA_OPTS", options, "QUORATE_AUTO_ARCHIVE", "false"));
        return (version.out() + version.err()).contains(text);
    }
}
