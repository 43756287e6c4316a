/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A member does not start beside a running etcd 3.4, which its publication would crash. */
@Tag("extended")
class OldEtcdIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @BeforeEach
    void requireTransportOfRealEtcd() {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
    }

    private static Path etcd() {
        return TestPrograms.oldEtcdProgramOrSkip("etcd");
    }

    private ClusterProcess start(int members) throws IOException, InterruptedException {
        ClusterProcess cluster = ClusterProcess.onLoopback(work, Collections.nCopies(members, etcd()));
        try {
            ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("put", "key", "kept"));
            for (Member member : cluster.members()) {
                Conditions.retry("the cluster version", () -> versions(member), text -> text.contains("\"3.4.0\""));
            }
            return cluster;
        } catch (RuntimeException | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private static String versions(Member member) throws IOException {
        try (var body = URI.create(member.peerUrl() + "/version").toURL().openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static void spawn(Member member, Path program) throws IOException {
        member.setProgram(program);
        member.spawn();
    }

    private static void assertRefused(Member member) throws IOException, InterruptedException {
        assertThat(member.process().awaitEnd()).isEqualTo(1);
        assertThat(String.join("\n", member.process().log())).contains("runs etcd 3.4.", "stop all members");
    }

    private static void assertAllServe(ClusterProcess cluster) {
        for (Member member : cluster.members()) {
            ClusterProcess.retryUntilSuccess(() -> member.etcdctl("put", member.name(), "serves"));
            assertThat(ClusterProcess.retryUntilSuccess(() -> member.etcdctl("get", "key")))
                    .contains("kept");
        }
    }

    @Test
    void rejectsARollingSwitchButNotOneOfAllStoppedMembers() throws IOException, InterruptedException {
        try (ClusterProcess cluster = start(3)) {
            Member first = cluster.member(0);
            first.process().stop();
            spawn(first, TestPrograms.quorate());
            assertRefused(first);
            assertThat(first.process().log()).noneMatch(line -> line.contains("restarting local member"));
            spawn(first, etcd());
            assertAllServe(cluster);

            for (Member member : cluster.members()) {
                member.process().stop();
                member.setProgram(TestPrograms.quorate());
            }
            cluster.restartAll();
            assertAllServe(cluster);
        }
    }

    @Test
    void exitsIfEtcdReturnsWhileItWaitsForAQuorum() throws IOException, InterruptedException {
        try (ClusterProcess cluster = start(3)) {
            cluster.members().forEach(member -> member.process().stop());
            Member first = cluster.member(0);
            spawn(first, TestPrograms.quorate());
            first.process().awaitLine("restarting local member");
            cluster.member(1).spawn();
            cluster.member(2).spawn();
            assertRefused(first);

            first.adjust(command -> command.flags("--storage=h2")); // etcd could not start on that engine
            first.spawn();
            assertRefused(first);
            assertThat(first.process().log()).noneMatch(line -> line.contains("convert"));
            first.adjust(command -> {});
            spawn(first, etcd());
            assertAllServe(cluster);
        }
    }

    @Test
    void rejectsANewMember() throws IOException, InterruptedException {
        try (ClusterProcess cluster = start(1)) {
            Member added = cluster.join("added", TestPrograms.quorate());
            assertRefused(added);
            assertThat(added.process().log()).noneMatch(line -> line.contains("starting local member"));
            spawn(added, etcd());
            assertAllServe(cluster);
        }
    }

    @Test
    void switchesASingleMember() throws IOException, InterruptedException {
        try (ClusterProcess cluster = start(1)) {
            cluster.member(0).replaceProgram(TestPrograms.quorate());
            assertAllServe(cluster);
        }
    }
}
