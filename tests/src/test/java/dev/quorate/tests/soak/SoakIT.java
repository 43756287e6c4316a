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

/** Two minutes of one scenario with all features. {@code dev/test/soak} runs the other scenarios, and longer ones. */
@Tag("alone")
class SoakIT {
    private static final String SETTINGS = "members=3 from=quorate engine=mixed transport=http autopilot=true auth=true"
            + " mtls=true bucket=true quotas=true auto-compaction=false heap=128 election-timeout=1000";

    @Test
    void keepsItsGuaranteesUnderOverlappingFaults(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path work)
            throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        S3Server.toolOrSkip("weed");
        TestPrograms.skipWithout("go");
        try (Network probe = Network.cuttableIfPermitted(1)) {
            probe.skipUnlessCuttable();
        }
        Scenario scenario = new Scenario(TestSeed.VALUE, List.of(SETTINGS.split(" ")));

        assertThat(new Soak(scenario, Duration.ofMinutes(2), work).run())
                .as("violations of dev/test/soak --time 2m %s, with the files in %s", scenario, work)
                .isEmpty();
    }
}
