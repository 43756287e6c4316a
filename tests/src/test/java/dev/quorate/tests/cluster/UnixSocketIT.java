/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Cluster of three whose clients and members connect over Unix domain sockets, as in etcd's own tests. */
@Tag("extended")
class UnixSocketIT {
    private static final int SIZE = 3;

    @TempDir
    Path work;

    private String client(String scheme, int member) {
        return scheme + "://" + work.resolve("client" + member);
    }

    private static String peer(int member) {
        return "unix://localhost:" + (20_001 + 2 * member); // socket file of that name in the working directory
    }

    private ServerProcess spawn(String scheme, String transport, int member) throws IOException {
        String cluster = IntStream.range(0, SIZE)
                .mapToObj(each -> "m" + each + "=" + peer(each))
                .collect(Collectors.joining(","));
        return ServerCommand.quorate(work.resolve("m" + member))
                .member("m" + member, peer(member))
                .cluster(cluster)
                .clients(client(scheme, member), 0)
                .flags("--auto-tls=" + scheme.equals("unixs"), "--peer-transport=" + transport)
                .process(builder -> builder.directory(work.toFile()))
                .spawn();
    }

    @ParameterizedTest
    @CsvSource({"unix, http", "unixs, grpc"})
    void servesClientsAndMembersOverUnixSockets(String scheme, String transport)
            throws IOException, InterruptedException {
        List<Path> clients =
                List.of(TestPrograms.etcdctl(), TestPrograms.quorate().resolveSibling("etcdctl"));
        List<ServerProcess> members = new ArrayList<>();
        try {
            for (int i = 0; i < SIZE; i++) {
                members.add(spawn(scheme, transport, i));
            }
            for (ServerProcess member : members) {
                member.awaitReady();
            }
            members.get(0).kill(); // the killed process leaves its socket files behind
            members.set(0, spawn(scheme, transport, 0));
            members.get(0).awaitReady();
            for (int i = 0; i < SIZE; i++) {
                Program put = Program.run(List.of(
                        clients.get(i % 2).toString(),
                        "--endpoints=" + client(scheme, i),
                        "--insecure-transport=" + scheme.equals("unix"),
                        "--insecure-skip-tls-verify=" + scheme.equals("unixs"),
                        "put",
                        "key",
                        "value"));
                assertThat(put.out()).as(put.err()).isEqualTo("OK\n");
            }
            assertThat(members.get(0).log()).noneMatch(line -> line.contains("Unknown channel option"));
        } finally {
            members.forEach(ServerProcess::close);
        }
        assertThat(work.resolve("client1")).doesNotExist();
    }
}
