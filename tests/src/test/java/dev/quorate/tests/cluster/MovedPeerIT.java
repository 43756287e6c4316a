/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static dev.quorate.tests.harness.ClusterProcess.retryUntilSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Network;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A seed returns without its data at a new address, as a pod does. A hosts file of the JDK stands for DNS. */
@Tag("extended")
class MovedPeerIT {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final String SEEDS =
            NAMES.stream().map(name -> name + "=" + peerUrl(name)).collect(Collectors.joining(","));

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private static String peerUrl(String name) {
        return "http://" + name + ".invalid:" + Member.PEER_PORT;
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "grpc"})
    void isReachedByAllCallsOfItsPeers(String transport) throws IOException, InterruptedException {
        TestPrograms.etcdProgramOrSkip("etcdctl");
        List<String> flags = List.of(
                "--autopilot",
                "--peer-transport=" + transport,
                "--corrupt-check-time=1s",
                "--snapshot-count=5",
                "--snapshot-catchup-entries=2");
        try (ClusterProcess cluster = new ClusterProcess(work, Network.loopback(), flags)) {
            NAMES.forEach(name -> cluster.createMember(name, TestPrograms.quorate()));
            publish(cluster);
            for (Member member : cluster.members()) {
                spawn(member);
            }
            for (Member member : cluster.members()) {
                member.process().awaitReady();
            }
            Member leader = cluster.member(0);
            cluster.makeLeader(leader);
            String lease = retryUntilSuccess(() -> leader.etcdctl("lease", "grant", "600"))
                    .split(" ")[1];

            cluster.member(2).close();
            cluster.discard(cluster.member(2));
            for (int i = 0; i < 12; i++) {
                retryUntilSuccess(() -> leader.etcdctl("put", "k", "v"));
            }
            Member moved = cluster.createMember("c", TestPrograms.quorate());
            publish(cluster);
            spawn(moved);
            moved.process().awaitReady();
            assertThat(moved.process().log()).anyMatch(line -> line.contains("received and saved database snapshot"));

            int linesBefore = leader.process().log().size();
            Conditions.retry(
                    "a hash check of both followers",
                    () -> {
                        cluster.makeLeader(leader);
                        return leader.process().log().stream()
                                .skip(linesBefore)
                                .anyMatch(line -> line.contains("\"number-of-peers-checked\":2"));
                    },
                    checked -> checked);
            cluster.makeLeader(moved);
            for (Member member : cluster.members()) {
                retryUntilSuccess(() -> member.etcdctl("lease", "keep-alive", "--once", lease));
            }
        }
    }

    private void publish(ClusterProcess cluster) throws IOException {
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        cluster.members().forEach(member -> hosts.append(host(member) + " " + member.name() + ".invalid\n"));
        Files.move(
                Files.writeString(work.resolve("hosts.new"), hosts),
                work.resolve("hosts"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private static String host(Member member) {
        return member.endpoint().substring(0, member.endpoint().indexOf(':'));
    }

    private void spawn(Member member) throws IOException {
        member.adjust(command -> command.member(member.name(), peerUrl(member.name()))
                .listenToPeers(member.peerUrl())
                .dataDir(work.resolve(host(member)))
                .javaOptions("-Djdk.net.hosts.file=" + work.resolve("hosts")));
        member.spawn(SEEDS, "new");
    }
}
