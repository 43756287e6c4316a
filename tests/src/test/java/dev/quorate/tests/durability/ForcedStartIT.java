/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static dev.quorate.tests.harness.ClusterProcess.retryUntilSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --force-new-cluster} keeps the write that a killed member has acknowledged last. */
class ForcedStartIT {
    private static final List<String> ENGINES = List.of("rocksdb", "h2", "bbolt");

    @TempDir
    Path work;

    @Test
    void eachEngineKeepsTheLastWriteOfTheClusterAndItsOwn() throws IOException, InterruptedException {
        try (ClusterProcess cluster = new ClusterProcess(work, new LoopbackNetwork(), List.of())) {
            for (String engine : ENGINES) {
                cluster.createMember(engine, TestPrograms.quorate())
                        .adjust(command -> command.flags("--storage=" + engine));
            }
            for (Member member : cluster.members()) {
                member.spawn(cluster.initialCluster(), "new");
            }
            for (Member member : cluster.members()) {
                member.process().awaitReady();
            }
            retryUntilSuccess(() -> cluster.etcdctl("put", "key", "of three"));
            cluster.members().forEach(member -> assertThat(value(member)).isEqualTo("of three"));
            cluster.members().forEach(Member::close);

            for (Member survivor : cluster.members()) {
                survivor.adjust(command -> command.flags("--storage=" + survivor.name(), "--force-new-cluster"));
                survivor.restart();
                assertThat(value(survivor)).as(survivor.name()).isEqualTo("of three");
                retryUntilSuccess(() -> survivor.etcdctl("put", "key", "of one"));
                survivor.process().kill();
                survivor.restart();
                assertThat(value(survivor)).as(survivor.name()).isEqualTo("of one");
                survivor.process().kill();
            }
        }
    }

    private static String value(Member member) {
        return retryUntilSuccess(() -> member.etcdctl("get", "key", "--print-value-only"))
                .strip();
    }
}
