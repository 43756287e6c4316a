/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A cluster changes its storage engine by a rolling restart with another {@code --storage}, while clients write. */
class EngineChangeIT {
    @Test
    void failsNoRequest(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path work) throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        List<Path> programs = Collections.nCopies(3, TestPrograms.quorate());
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, programs, "--snapshot-count=100");
                WriteLoad load = new WriteLoad(cluster.members(), 100)) {
            for (String engine : Extent.choose(List.of("h2"), List.of("h2", "bbolt", "rocksdb"))) {
                for (Member member : cluster.members()) {
                    load.awaitMore(50);
                    cluster.makeLeader(member); // restarting the leader is the hardest case
                    member.process().stop();
                    member.adjust(command -> command.flags("--storage=" + engine));
                    member.restart();
                    assertThat(DataDir.storedEngines(work.resolve(member.name()).resolve("data")))
                            .containsExactly(StoreFolders.latest(engine));
                }
            }
            load.awaitMore(50);
            System.out.println("change of engine: " + load.stop());
            List<Long> hashes = cluster.hashes();
            assertThat(hashes).doesNotContain(0L).containsOnly(hashes.get(0));
        }
    }
}
