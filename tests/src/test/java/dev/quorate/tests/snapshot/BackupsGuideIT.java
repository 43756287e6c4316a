/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bucket.S3Server;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the page "Backups": three members lose their disks, and return from bucket and key. */
@Tag("extended")
class BackupsGuideIT {
    @Test
    @Timeout(480)
    void theCommandsOfThePageWork(@TempDir Path work) throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdutl");
        List.of("weed", "age", "age-keygen").forEach(S3Server::toolOrSkip);
        Path home = TestPrograms.quorate().resolve("../..").normalize();
        Path output = work.resolve("output");
        Process script = new ProcessBuilder("../dev/test/backups", "--page", home.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int exitCode = script.waitFor();
            assertThat(Files.readString(output)).contains("acknowledged writes", "PASSED");
            assertThat(exitCode).isZero();
        } finally {
            script.descendants().toList().forEach(ProcessHandle::destroyForcibly);
            script.destroyForcibly();
        }
    }
}
