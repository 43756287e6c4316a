/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a cluster with the gRPC peer transport: replication, forwarded calls, snapshots and membership changes. The
 * other cluster tests use it too with {@code -Dquorate.cluster.transport=grpc}.
 */
class GrpcTransportIT {
    private static final String TRANSPORT = "--peer-transport=grpc";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @Test
    void replicatesForwardsAndSendsSnapshots() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                work,
                Collections.nCopies(3, TestPrograms.quorate()),
                TRANSPORT,
                "--snapshot-count=15",
                "--snapshot-catchup-entries=5")) {
            Member leader = cluster.leader();
            Member follower = other(cluster, leader);
            String lease = ClusterProcess.retryUntilSuccess(() -> follower.etcdctl("lease", "grant", "600"))
                    .split(" ")[1];
            ClusterProcess.retryUntilSuccess(() -> follower.etcdctl("lease", "keep-alive", "--once", lease));
            assertThat(ClusterProcess.retryUntilSuccess(() -> follower.etcdctl("lease", "timetolive", lease)))
                    .contains("granted with TTL(600s)");

            leader.process().handle().destroyForcibly();
            leader.process().awaitEnd();
            for (int i = 0; i < 25; i++) {
                String value = String.valueOf(i);
                ClusterProcess.retryUntilSuccess(() -> follower.etcdctl("put", "k", value));
            }
            leader.restart(); // the log no longer holds the missing entries, so the member needs a snapshot
            assertThat(ClusterProcess.retryUntilSuccess(() -> leader.etcdctl("get", "k", "--print-value-only")))
                    .isEqualToIgnoringNewLines("24");

            Member removedLeader = cluster.leader();
            String removedId = cluster.id(removedLeader);
            Member remaining = other(cluster, removedLeader);
            ClusterProcess.retryUntilSuccess(() -> removeMember(remaining, removedId));
            assertThat(removedLeader.process().awaitEnd())
                    .as("exit code of the removed member")
                    .isZero();
            cluster.discard(removedLeader);
            cluster.join("fresh", TestPrograms.quorate()).process().awaitReady();
            assertThat(cluster.hashes())
                    .hasSize(3)
                    .containsOnly(cluster.hashes().get(0));
        }
    }

    private static Member other(ClusterProcess cluster, Member than) {
        return cluster.members().stream()
                .filter(member -> !member.equals(than))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Removes a member. The leader may stop before it confirms its own removal; the retry then finds no such member.
     */
    private static Program removeMember(Member by, String id) throws IOException, InterruptedException {
        Program result = by.etcdctl("member", "remove", id);
        return result.err().contains("member not found") ? new Program(0, result.out(), result.err()) : result;
    }

    @Test
    void rejectsUnknownTransportName() throws IOException, InterruptedException {
        Program result = Program.run(List.of(
                TestPrograms.quorate().toString(),
                "--data-dir",
                work.resolve("data").toString(),
                "--peer-transport=smoke"));

        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains("peer transport smoke is not known; there are: grpc, http");
    }
}
