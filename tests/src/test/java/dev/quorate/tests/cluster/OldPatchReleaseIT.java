/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member of real etcd switches while a stand-in for one of its peers reports an old patch release. */
class OldPatchReleaseIT {
    @TempDir
    Path work;

    private static HttpServer reportOldVersion(Member member) throws IOException {
        URI url = URI.create(member.peerUrl());
        HttpServer server = HttpServer.create(new InetSocketAddress(url.getHost(), url.getPort()), 0);
        server.createContext("/version", exchange -> {
            byte[] body = "{\"etcdserver\":\"3.7.0\",\"etcdcluster\":\"3.7.0\"}".getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return server;
    }

    @Test
    void rejectsOnlyTheFirstStartupAndChangesNoFile() throws IOException, InterruptedException {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(work, Collections.nCopies(3, etcd))) {
            ClusterProcess.retryUntilSuccess(() -> cluster.etcdctl("put", "key", "kept"));
            Member first = cluster.member(0);
            first.process().stop();
            cluster.member(2).process().stop();
            HttpServer old = reportOldVersion(cluster.member(2));
            try {
                Path data = work.resolve(first.name()).resolve("data");
                FileTree before = FileTree.read(data);
                first.setProgram(TestPrograms.quorate());
                first.spawn();
                assertThat(first.process().awaitEnd()).isOne();
                assertThat(String.join("\n", first.process().log()))
                        .contains(
                                "runs etcd 3.7.0", "Update etcd", "stop all members", "--allow-old-etcd", "Kubernetes");
                assertThat(FileTree.read(data)).isEqualTo(before);

                first.adjust(command -> command.flags("--allow-old-etcd"));
                first.spawn();
                assertThat(ClusterProcess.retryUntilSuccess(() -> first.etcdctl("get", "key")))
                        .contains("kept");

                first.process().kill();
                first.adjust(_ -> {});
                first.spawn();
                assertThat(ClusterProcess.retryUntilSuccess(() -> first.etcdctl("get", "key")))
                        .contains("kept");
            } finally {
                old.stop(0);
            }
        }
    }
}
