/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bucket.S3Server;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** One short scenario for each log. {@code dev/test/soak} runs the other scenarios, and longer ones. */
@Tag("alone") // uses network namespaces, and fills the CPU
class SoakIT {
    private static final String SETTINGS = "members=3 from=quorate engine=mixed transport=http autopilot=true auth=true"
            + " mtls=true bucket=true quotas=true auto-compaction=false heap=128 election-timeout=1000"
            + " peer-names=none";

    @Test
    void keepsItsGuaranteesUnderOverlappingFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path work)
            throws IOException, InterruptedException {
        soakOnRaft(60, work);
    }

    /** The later storms draw further tasks of the operator. */
    @Test
    @Tag("extended")
    void keepsItsGuaranteesThroughMoreStorms(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path work)
            throws IOException, InterruptedException {
        soakOnRaft(120, work);
    }

    private static void soakOnRaft(int seconds, Path work) throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        S3Server.toolOrSkip("weed");
        TestPrograms.skipWithout("go");
        try (Network probe = Network.cuttableIfPermitted(1)) {
            probe.skipUnlessCuttable();
        }
        requireNoViolation(SETTINGS, seconds, work);
    }

    @Test
    void keepsItsGuaranteesThroughFailoversOfTheDatabase(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path work)
            throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        TestPrograms.skipWithout("go");
        requireNoViolation(
                "log=postgres members=2 engine=mixed auth=false pgbouncer=true database-faults=failovers", 8, work);
    }

    private static void requireNoViolation(String settings, int seconds, Path work)
            throws IOException, InterruptedException {
        Scenario scenario = new Scenario(TestSeed.VALUE, List.of(settings.split(" ")));

        assertThat(new Soak(scenario, Duration.ofSeconds(seconds), work).run())
                .as("violations of dev/test/soak --time %ds %s, with the files in %s", seconds, scenario, work)
                .isEmpty();
    }
}
