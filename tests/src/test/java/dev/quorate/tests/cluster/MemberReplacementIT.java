/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Network;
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
 * Member replacement as described by etcd's documentation. A cluster of real etcd and one of Quorate run the same steps
 * and must give the same output. A second test replaces a Quorate member while clients write. Source: etcd.io, "Runtime
 * reconfiguration".
 */
class MemberReplacementIT {

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @Test
    void givesSameOutputAsRealEtcd() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        LoopbackNetwork addresses = new LoopbackNetwork(); // both clusters use the same addresses, one after the other
        String realEtcd = replaceMember(etcd, work.resolve("real"), addresses);
        String quorate = replaceMember(TestPrograms.quorate(), work.resolve("quorate"), addresses);
        assertThat(quorate).isEqualTo(realEtcd);
    }

    @Test
    void keepsAllWritesDuringReplacement() throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        int rate = Integer.getInteger("quorate.cluster.rate", 300);
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                        work, Collections.nCopies(3, TestPrograms.quorate()), "--snapshot-count=300");
                WriteLoad load = new WriteLoad(cluster.members().subList(0, 2), rate)) {
            load.awaitMore(rate);
            Member old = cluster.member(2);
            cluster.makeLeader(old); // removing the leader is the hardest case
            String oldId = cluster.id(old);
            ClusterProcess.retryUntilSuccess(() -> removeMember(cluster, oldId));
            assertThat(old.process().awaitEnd()).isZero();
            cluster.discard(old);
            load.awaitMore(rate / 2);
            Member fresh = cluster.join("fresh", TestPrograms.quorate());
            fresh.process().awaitReady();
            load.awaitMore(rate / 2);
            Member learner = cluster.join("learner", TestPrograms.quorate(), "--learner");
            learner.process().awaitReady();
            String learnerId = Transcript.firstId(learnerLine(cluster));
            ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("member", "promote", learnerId));
            load.awaitMore(rate / 2);
            System.out.println("replacement under load: " + load.stop());
            assertThat(cluster.hashes())
                    .hasSize(4)
                    .containsOnly(cluster.hashes().get(0));
        }
    }

    /**
     * Removes a member. The leader may stop before it confirms its own removal; the retry then finds no such member.
     */
    private static Program removeMember(ClusterProcess cluster, String id) throws IOException, InterruptedException {
        Program result = cluster.etcdctl("member", "remove", id);
        return result.err().contains("member not found") ? new Program(0, result.out(), result.err()) : result;
    }

    private static String learnerLine(ClusterProcess cluster) throws IOException, InterruptedException {
        return ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("member", "list"))
                .lines()
                .filter(line -> line.endsWith(", true"))
                .findFirst()
                .orElseThrow();
    }

    private static String replaceMember(Path program, Path folder, Network addresses)
            throws IOException, InterruptedException {
        Transcript transcript = new Transcript();
        try (ClusterProcess cluster = new ClusterProcess(folder, addresses, List.of())) {
            cluster.bootstrap(Collections.nCopies(3, program));
            cluster.makeLeader(cluster.member(0));
            for (Member member : cluster.members()) {
                transcript.name(cluster.id(member), member.name());
            }
            run(cluster, transcript, "member", "list", "-w", "table");
            removeMember(cluster, transcript);
            addMember(cluster, transcript, program);
            addLearner(cluster, transcript, program);
            return transcript.toString();
        }
    }

    private static void removeMember(ClusterProcess cluster, Transcript transcript)
            throws IOException, InterruptedException {
        Member old = cluster.member(2);
        run(cluster, transcript, "member", "remove", "1234567890abcdef");
        run(cluster, transcript, "member", "remove", cluster.id(old));
        transcript.add("exit code of the removed member: " + old.process().awaitEnd());
        old.spawn();
        old.process().awaitEnd(); // the exit code is not compared: real etcd may notice the removal during or after its
        // start
        transcript.add("log names the removal: "
                + old.process().log().stream().anyMatch(line -> line.contains("permanently removed from the cluster")));
        cluster.discard(old);
        run(cluster, transcript, "member", "list");
    }

    private static void addMember(ClusterProcess cluster, Transcript transcript, Path program)
            throws IOException, InterruptedException {
        Member fresh = cluster.createMember("fresh", program);
        Member first = cluster.member(0);
        Program result = first.etcdctl("member", "add", "fresh", "--peer-urls=" + fresh.peerUrl());
        transcript.name(Transcript.firstId(result.out()), "fresh");
        transcript.add("member add fresh", result);
        run(cluster, transcript, "member", "add", "fresh", "--peer-urls=" + fresh.peerUrl());
        run(
                cluster,
                transcript,
                "member",
                "add",
                "another",
                "--peer-urls=http://127.0.0.1:1"); // rejected: too few started members for another addition
        fresh.spawn(cluster.initialCluster(), "existing");
        fresh.process().awaitReady();
        run(cluster, transcript, "member", "list");
        ClusterProcess.retryUntilSuccess(() -> fresh.etcdctl("get", "any"));
        assertThat(cluster.hashes()).containsOnly(cluster.hashes().get(0));
    }

    private static void addLearner(ClusterProcess cluster, Transcript transcript, Path program)
            throws IOException, InterruptedException {
        Member learner = cluster.createMember("learner", program);
        Member first = cluster.member(0);
        String[] add = {"member", "add", "learner", "--learner", "--peer-urls=" + learner.peerUrl()};
        Program result = whenHealthy(first, add);
        String id = Transcript.firstId(result.out());
        transcript.name(id, "learner");
        transcript.add("member add learner", result);
        run(cluster, transcript, "member", "promote", id); // rejected: the learner has not started yet
        run(cluster, transcript, "member", "promote", "1234567890abcdef");
        run(cluster, transcript, "member", "add", "two", "--learner", "--peer-urls=http://127.0.0.1:2");
        learner.spawn(cluster.initialCluster(), "existing");
        learner.process().awaitReady();
        run(cluster, transcript, "member", "list", "-w", "table");
        transcript.add("put a", learner.etcdctl("put", "a", "b", "--command-timeout=20s"));
        transcript.add("get a", learner.etcdctl("get", "a", "--command-timeout=20s"));
        ClusterProcess.retryUntilSuccess(() -> first.etcdctl("member", "promote", id));
        run(cluster, transcript, "member", "promote", id);
        run(cluster, transcript, "member", "update", id, "--peer-urls=http://localhost:3");
        run(
                cluster,
                transcript,
                "member",
                "update",
                id,
                "--peer-urls=" + cluster.member(0).peerUrl());
        run(cluster, transcript, "member", "update", "1234567890abcdef", "--peer-urls=http://localhost:3");
        run(cluster, transcript, "member", "list");
    }

    private static void run(ClusterProcess cluster, Transcript transcript, String... arguments)
            throws IOException, InterruptedException {
        transcript.add(String.join(" ", arguments), whenHealthy(cluster.member(0), arguments));
    }

    /** Retries a command while the cluster is unhealthy. Members count as healthy after five seconds of connection. */
    private static Program whenHealthy(Member member, String... arguments) throws IOException, InterruptedException {
        return Conditions.retry(
                "a healthy cluster",
                () -> member.etcdctl(arguments),
                result -> !result.err().contains("unhealthy cluster"));
    }
}
