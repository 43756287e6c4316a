/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.dist.harness.Program;
import dev.quorate.dist.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers ignore a missing or incomplete class-data archive silently, and then start several times slower. */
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
    void archivesTheClassesOfAMovedDistribution(@TempDir Path work) throws IOException, InterruptedException {
        Path home = TestPrograms.quorate().resolveSibling("..").normalize();
        Path moved = work.resolve("new place");
        assertThat(Program.run(List.of("cp", "-R", home.toString(), moved.toString()))
                        .exitCode())
                .isZero();
        List<String> version = List.of(moved.resolve("bin/quoratectl").toString(), "version");
        Map<String, String> needsArchive = Map.of("QUORATE_JAVA_OPTS", "-Xshare:on");
        assertThat(Program.run(version, needsArchive).exitCode()).isNotZero();

        Program archiving =
                Program.run(List.of(moved.resolve("bin/quorate-archive-classes").toString(), "quoratectl"));

        assertThat(archiving).isEqualTo(new Program(0, "", ""));
        assertThat(Program.run(version, needsArchive).exitCode()).isZero();
    }
}
