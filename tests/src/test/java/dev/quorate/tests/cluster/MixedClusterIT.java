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
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Clusters of Quorate and real etcd members: they join each other, lead each other and store the same data. */
class MixedClusterIT {
    /** Keeps so few log entries that a new member needs a snapshot. */
    private static final String[] SHORT_LOG = {"--snapshot-count=40", "--snapshot-catchup-entries=5"};

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @BeforeEach
    void requireTransportOfRealEtcd() {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
    }

    @Test
    void realEtcdJoinsOurClusterByLogReplication() throws IOException, InterruptedException {
        assertJoins(TestPrograms.quorate(), TestPrograms.etcdProgramOrSkip("etcd"));
    }

    @Test
    void realEtcdJoinsOurClusterBySnapshot() throws IOException, InterruptedException {
        assertJoins(TestPrograms.quorate(), TestPrograms.etcdProgramOrSkip("etcd"), SHORT_LOG);
    }

    @Test
    void joinsRealEtcdClusterByLogReplication() throws IOException, InterruptedException {
        assertJoins(TestPrograms.etcdProgramOrSkip("etcd"), TestPrograms.quorate());
    }

    @Test
    void joinsRealEtcdClusterBySnapshot() throws IOException, InterruptedException {
        assertJoins(TestPrograms.etcdProgramOrSkip("etcd"), TestPrograms.quorate(), SHORT_LOG);
    }

    /** Bootstraps a cluster of two members, adds a third one, and transfers leadership to it and back. */
    private void assertJoins(Path founder, Path joiner, String... flags) throws IOException, InterruptedException {
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, Collections.nCopies(2, founder), flags)) {
            try (WriteLoad load = new WriteLoad(cluster.members(), 300)) {
                load.awaitMore(150);
                cluster.join("joiner", joiner).process().awaitReady();
                load.awaitMore(50);
                load.stop();
            }
            assertSame(cluster);
            cluster.makeLeader(cluster.member(2));
            assertThat(ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("put", "leader", "joiner")))
                    .contains("OK");
            cluster.makeLeader(cluster.member(0));
            assertThat(ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("put", "leader", "founder")))
                    .contains("OK");
            assertSame(cluster);
        }
    }

    @Test
    void survivesRollingRestart() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                        work, List.of(TestPrograms.quorate(), etcd, TestPrograms.quorate()), SHORT_LOG);
                WriteLoad load = new WriteLoad(cluster.members(), 100)) {
            for (Member member : cluster.members()) {
                load.awaitMore(30);
                cluster.makeLeader(member);
                member.process().stop();
                load.awaitMore(60); // more writes than the log keeps, so that the member needs a snapshot
                member.restart();
            }
            load.awaitMore(30);
            System.out.println("rolling restart of a mixed cluster: " + load.stop());
            assertSame(cluster);
        }
    }

    private static void assertSame(ClusterProcess cluster) throws IOException, InterruptedException {
        List<Long> hashes = cluster.hashes();
        assertThat(Set.copyOf(hashes))
                .as("key-value hashes of the members: %s", hashes)
                .hasSize(1);
        assertThat(hashes).doesNotContain(0L);
    }
}
