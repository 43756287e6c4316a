/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A server of etcd and one of Quorate with the same flags. */
final class ServerPair implements AutoCloseable {
    /**
     * Test case: a client and the expected results.
     *
     * @param name description of the case
     * @param client whether the client port should serve it
     * @param peer whether the peer port should serve it
     * @param connector connects
     */
    record Line(String name, boolean client, boolean peer, Connector connector) {
        /** Creates a case for connections that both ports should treat in the same way. */
        static Line both(String name, boolean served, Connector connector) {
            return new Line(name, served, served, connector);
        }
    }

    /**
     * A running server.
     *
     * @param process the process
     * @param peerPort its peer port
     */
    private record Member(ServerProcess process, int peerPort) {}

    private final Member etcd;
    private final Member quorate;

    private ServerPair(Member etcd, Member quorate) {
        this.etcd = etcd;
        this.quorate = quorate;
    }

    /** Starts both servers, each with one client URL and one peer URL. */
    static ServerPair start(Path work, String scheme, List<String> flags) throws IOException, InterruptedException {
        Member etcd = spawn(TestPrograms.etcdProgramOrSkip("etcd"), work.resolve("etcd"), scheme, flags);
        try {
            Member quorate = spawn(TestPrograms.quorate(), work.resolve("quorate"), scheme, flags);
            ServerPair pair = new ServerPair(etcd, quorate);
            try {
                etcd.process.awaitReady();
                quorate.process.awaitReady();
                return pair;
            } catch (IOException e) {
                pair.close();
                throw e;
            }
        } catch (IOException e) {
            etcd.process.close();
            throw e;
        }
    }

    private static Member spawn(Path program, Path work, String scheme, List<String> flags) throws IOException {
        int client = Ports.next();
        int peer = Ports.next();
        String host = scheme + "://127.0.0.1:";
        ServerCommand command = ServerCommand.of(program, work)
                .clients(host + client, client)
                .member("default", host + peer)
                .cluster("default=" + host + peer);
        return new Member(command.flags(flags).spawn(), peer);
    }

    /** Runs all cases against all ports, and compares the results of both servers with the expected ones. */
    void check(List<Line> lines) throws IOException {
        Map<String, String> expected = new LinkedHashMap<>();
        Map<String, String> fromEtcd = new LinkedHashMap<>();
        Map<String, String> fromQuorate = new LinkedHashMap<>();
        for (Line line : lines) {
            expected.put(line.name, text(line.client, line.peer));
            fromEtcd.put(line.name, connect(line, etcd));
            fromQuorate.put(line.name, connect(line, quorate));
        }
        assertThat(fromEtcd).as("etcd").isEqualTo(expected);
        assertThat(fromQuorate).as("Quorate").isEqualTo(expected);
    }

    private static String connect(Line line, Member member) throws IOException {
        return text(line.connector.isServed(member.process.port()), line.connector.isServed(member.peerPort));
    }

    private static String text(boolean client, boolean peer) {
        return "client port " + (client ? "serves" : "refuses") + ", peer port " + (peer ? "serves" : "refuses");
    }

    @Override
    public void close() {
        etcd.process.close();
        quorate.process.close();
    }
}
