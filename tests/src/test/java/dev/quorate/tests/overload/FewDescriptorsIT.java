/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A client leaks more connections than the member has file descriptors. */
@Timeout(180)
@EnabledOnOs(OS.LINUX)
@Tag("alone") // the server must free a descriptor within the dial timeout of etcdctl
@Tag("extended")
class FewDescriptorsIT {
    private static final int DESCRIPTORS = 256;

    private final List<Socket> leaked = new ArrayList<>();

    @TempDir
    Path work;

    @AfterEach
    void closeConnections() throws IOException {
        for (Socket socket : leaked) {
            socket.close();
        }
    }

    @Test
    void keepsDescriptorsForItsOwnFiles() throws Exception {
        int http = Ports.next();
        int metrics = Ports.next();
        List<String> limited = List.of("sh", "-c", "ulimit -n " + DESCRIPTORS + " && exec \"$@\"", "sh");
        try (ServerProcess server = ServerCommand.quorate(work)
                .flags("--listen-client-http-urls=" + ServerCommand.url(http))
                .flags("--listen-metrics-urls=" + ServerCommand.url(metrics))
                .process(builder -> builder.command().addAll(0, limited))
                .start()) {
            for (int i = 0; i < DESCRIPTORS; i++) {
                leakAfterARequest(http);
                leakAfterARequest(metrics);
            }

            assertThat(server.etcdctl("put", "a", "b").out()).isEqualTo("OK\n");
            assertThat(server.etcdctl("defrag", "--command-timeout=60s").exitCode())
                    .isZero();
            assertThat(server.log())
                    .noneMatch(line -> line.contains("Too many open files"))
                    .anyMatch(line -> line.contains("metrics port has too many connections"))
                    .filteredOn(line -> line.contains("clients use all file descriptors"))
                    .hasSize(1);
        }
    }

    private void leakAfterARequest(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        leaked.add(socket);
        socket.setSoTimeout(30_000);
        socket.getOutputStream()
                .write("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        assertThat(socket.getInputStream().readNBytes(8)).asString().isEqualTo("HTTP/1.1");
    }
}
