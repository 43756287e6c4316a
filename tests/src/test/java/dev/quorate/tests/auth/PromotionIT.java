/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Promotion at a follower while authentication is enabled. */
@Timeout(300)
class PromotionIT {
    private static final String AS_ROOT = "--user=root:secret";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    @Test
    void carriesTheUserToAndFromRealEtcd() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                work, List.of(etcd, TestPrograms.quorate()), "--strict-reconfig-check=false", "--max-learners=2")) {
            Member real = cluster.member(0);
            Member ours = cluster.member(1);
            String ourId = cluster.id(ours);
            cluster.makeLeader(real);
            String first = addLearner(cluster, "first", etcd);
            String second = addLearner(cluster, "second", etcd);
            enableAuthentication(real);

            ClusterProcess.retryUntilSuccess(() -> ours.etcdctl("member", "promote", first, AS_ROOT));
            ClusterProcess.retryUntilSuccess(() -> real.etcdctl("move-leader", ourId, AS_ROOT));
            assertThat(promoteWithoutUser(ours, second))
                    .isEqualTo("403 promotion denied: etcdserver: user name is empty\n");
            ClusterProcess.retryUntilSuccess(() -> real.etcdctl("member", "promote", second, AS_ROOT));

            assertThat(ours.etcdctl("member", "list", AS_ROOT).out().lines())
                    .hasSize(4)
                    .allMatch(line -> line.endsWith("false"));
        }
    }

    private static String addLearner(ClusterProcess cluster, String name, Path program)
            throws IOException, InterruptedException {
        Member learner = cluster.join(name, program, "--learner");
        learner.process().awaitReady();
        return cluster.id(learner);
    }

    private static void enableAuthentication(Member member) throws IOException, InterruptedException {
        for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
            assertThat(member.etcdctl(command.split(" ", -1)).exitCode())
                    .as(command)
                    .isZero();
        }
    }

    private static String promoteWithoutUser(Member member, String id) throws IOException, InterruptedException {
        URI uri = URI.create(
                member.peerUrl() + "/members/promote/" + Long.toUnsignedString(Long.parseUnsignedLong(id, 16)));
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(uri)
                                .POST(HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
