/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members that know only a discovery service, or a DNS domain, form a cluster. */
@Tag("extended")
class DiscoveryIT {
    @TempDir
    static Path work;

    private static V2Server service;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        service = V2Server.start(TestPrograms.quorate(), work.resolve("service"), "--host-whitelist=*");
    }

    @AfterAll
    static void stop() {
        service.close();
    }

    /** A member that is configured, but not started. */
    private record Candidate(String name, int client, int peer) {
        static List<Candidate> three() throws IOException {
            List<Candidate> candidates = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                candidates.add(new Candidate("m" + i, Ports.next(), Ports.next()));
            }
            return candidates;
        }

        ServerProcess spawn(Path program, Path folder, List<String> flags, Map<String, String> variables)
                throws IOException {
            return ServerCommand.of(program, folder)
                    .port(client)
                    .member(name, "http://localhost:" + peer)
                    .listenToPeers(ServerCommand.url(peer))
                    .flags(flags)
                    .process(builder -> builder.environment().putAll(variables))
                    .spawn();
        }
    }

    private interface Check {
        void run(List<ServerProcess> members) throws IOException, InterruptedException;
    }

    private static void assertFormCluster(
            Path program, List<Candidate> candidates, List<String> flags, Map<String, String> variables, String folder)
            throws IOException, InterruptedException {
        assertFormCluster(program, candidates, flags, variables, folder, members -> {});
    }

    private static void assertFormCluster(
            Path program,
            List<Candidate> candidates,
            List<String> flags,
            Map<String, String> variables,
            String folder,
            Check then)
            throws IOException, InterruptedException {
        List<ServerProcess> members = new ArrayList<>();
        try {
            for (Candidate candidate : candidates) {
                members.add(candidate.spawn(program, work.resolve(folder).resolve(candidate.name()), flags, variables));
            }
            for (ServerProcess member : members) {
                member.awaitReady();
            }
            Program list = Program.run(List.of(
                    "env",
                    "ETCDCTL_API=3",
                    TestPrograms.quorate().resolveSibling("etcdctl").toString(),
                    "--endpoints=" + members.get(0).endpoint(),
                    "member",
                    "list"));
            assertThat(list.out().lines())
                    .as(list.err())
                    .hasSize(candidates.size())
                    .allMatch(line -> line.contains("started"));
            then.run(members);
        } finally {
            members.forEach(ServerProcess::kill);
        }
    }

    private static String newRegistry(int size) throws IOException, InterruptedException {
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + service.endpoint() + "/new?size=" + size))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(response.body()).startsWith("http://" + service.endpoint() + "/v2/keys/discovery/");
        return response.body();
    }

    @Test
    void formsClusterThroughUrl() throws IOException, InterruptedException {
        List<String> flags = List.of("--discovery=" + newRegistry(3));
        assertFormCluster(TestPrograms.quorate(), Candidate.three(), flags, Map.of(), "v2");

        Path folder = work.resolve("late");
        try (ServerProcess late = Candidate.three().get(0).spawn(TestPrograms.quorate(), folder, flags, Map.of())) {
            assertThat(late.awaitEnd()).isEqualTo(1);
            assertThat(late.log()).anyMatch(line -> line.contains("discovery: cluster is full"));
        }
    }

    /** The service accepts whole URLs in requests, so it can act as the proxy, too. */
    @Test
    void reachesServiceThroughProxy() throws IOException, InterruptedException {
        String url = newRegistry(1).replace(service.endpoint(), "discovery.invalid");
        List<String> flags = List.of("--discovery=" + url, "--discovery-proxy=" + service.endpoint());
        assertFormCluster(TestPrograms.quorate(), Candidate.three().subList(0, 1), flags, Map.of(), "proxy");
    }

    @Test
    void servesRealEtcdMembers() throws IOException, InterruptedException {
        Path etcd = TestPrograms.oldEtcdProgramOrSkip("etcd");
        assertFormCluster(etcd, Candidate.three(), List.of("--discovery=" + newRegistry(3)), Map.of(), "real");
    }

    @Test
    void formsClusterThroughV3RegistryAndThenNeedsItNoMore() throws IOException, InterruptedException {
        service.send("PUT /v2/keys/_etcd/registry/token3/_config/size value=3").join();
        List<String> flags = List.of("--discovery-token=token3", "--discovery-endpoints=" + service.endpoint());
        List<Candidate> candidates = Candidate.three();
        assertFormCluster(TestPrograms.quorate(), candidates, flags, Map.of(), "v3", members -> {
            service.signal("STOP"); // the kernel still accepts its connections
            try {
                members.get(0).kill();
                Path folder = work.resolve("v3").resolve(candidates.get(0).name());
                members.set(0, candidates.get(0).spawn(TestPrograms.quorate(), folder, flags, Map.of()));
                members.get(0).awaitReady();
                for (ServerProcess member : members) {
                    ClusterProcess.retryUntilSuccess(() -> member.etcdctl("put", "k", "v"));
                }
            } finally {
                service.signal("CONT");
            }
        });
    }

    @Test
    void formsClusterThroughDns() throws IOException, InterruptedException {
        List<Candidate> candidates = Candidate.three();
        List<Integer> ports = candidates.stream().map(Candidate::peer).toList();
        try (DnsServer dns = DnsServer.start("_etcd-server._tcp.cluster.test", "localhost", ports)) {
            Map<String, String> variables = new HashMap<>();
            variables.put("QUORATE_JAVA_OPTS", "-Djava.naming.provider.url=dns://127.0.0.1:" + dns.port());
            assertFormCluster(
                    TestPrograms.quorate(), candidates, List.of("--discovery-srv=cluster.test"), variables, "dns");
        }
    }
}
