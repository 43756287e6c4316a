/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UsageTest {
    @Test
    void firstStepsNameEndpointsAndDataDirectory() {
        assertThat(Usage.firstSteps(
                        List.of("http://127.0.0.1:2379", "http://10.0.0.1:2379"),
                        Path.of("default.etcd"),
                        Optional.empty()))
                .doesNotContain("console")
                .contains("quoratectl --endpoints=http://127.0.0.1:2379,http://10.0.0.1:2379 put ")
                .contains(Path.of("default.etcd").toAbsolutePath().toString());
    }

    @Test
    void describesEachFlagInItsGroup() {
        assertThat(Usage.flags(Settings.declared()))
                .contains(
                        "\nRaft:\n  --heartbeat-interval '100'\n      Milliseconds between two heartbeats of the leader. Use the same value on all members.\n")
                .contains("\nFeature gates:\n  AllAlpha=false\n");
        assertThat(Settings.declared().all())
                .allSatisfy(flag -> assertThat(flag.description()).endsWith("."));
    }

    @Test
    void marksFlagsWithoutEffect() {
        assertThat(Usage.flags(Settings.declared()).lines())
                .contains(
                        "  --backend-bbolt-freelist-type ''  (no effect)",
                        "  --socket-reuse-address 'false'  (no effect)",
                        "  --socket-reuse-port 'false'");
    }
}
