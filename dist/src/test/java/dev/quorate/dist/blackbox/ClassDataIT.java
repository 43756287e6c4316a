/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.blackbox;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.dist.TestPrograms;
import java.io.IOException;
import java.util.List;
import java.util.Map;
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

        assertThat(listing.out().lines().filter(line -> line.contains("sun.security.ssl.Finished")))
                .isNotEmpty();
    }
}
