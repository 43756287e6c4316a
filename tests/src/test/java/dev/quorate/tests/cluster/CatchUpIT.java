/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A new member falls further behind than the leader's memory reaches, and still needs only its first snapshot. */
@Timeout(600)
@Tag("extended")
class CatchUpIT {
    private static final String VALUE = "v".repeat(100_000);

    @TempDir
    Path work;

    /** Writes more than the 3.5 MiB that the leader's budget has for entries. */
    private static void write(Member leader, String prefix) throws IOException, InterruptedException {
        for (int i = 0; i < 50; i++) {
            assertThat(leader.etcdctl("put", prefix + i, VALUE).out()).contains("OK");
        }
    }

    private static long snapshots(Member leader) throws IOException {
        return leader.process().log().stream()
                .filter(line -> line.contains("sending merged snapshot"))
                .count();
    }

    private void assertCatchesUp(Path program, boolean restartsLeader) throws IOException, InterruptedException {
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, List.of(TestPrograms.quorate()))) {
            Member leader = cluster.member(0);
            leader.adjust(command -> command.flags("--memory-budget-bytes=33554432"));
            leader.process().stop();
            leader.restart();
            write(leader, "before/");
            Member learner = cluster.join("learner", program, "--learner");
            learner.process().awaitReady();
            assertThat(snapshots(leader)).isEqualTo(1);

            learner.process().stop();
            write(leader, "meanwhile/");
            if (restartsLeader) {
                leader.process().stop();
                leader.restart();
            }
            long before = snapshots(leader);
            learner.spawn();
            learner.process().awaitReady();

            assertThat(learner.etcdctl("get", "meanwhile/49", "--consistency=s").out())
                    .contains(VALUE);
            assertThat(snapshots(leader)).isEqualTo(before);
        }
    }

    @Test
    void readsTheEntriesFromBeforeTheLeadersRestart() throws IOException, InterruptedException {
        assertCatchesUp(TestPrograms.quorate(), true);
    }

    @Test
    void servesRealEtcd() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        assertCatchesUp(TestPrograms.etcdProgramOrSkip("etcd"), false);
    }
}
