/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that connect to a TLS port and send nothing. They must not lock out others. */
@Tag("alone") // must open all connections before the first ones time out
class SilentConnectionsIT {
    /** Exceeds the server's limit of silent connections. */
    private static final int CONNECTIONS = 4_300;

    private static final int TIMEOUT_MILLIS = 60_000;

    @TempDir
    Path work;

    @Test
    void servesOthersDuringAFloodOfSilentConnections() throws IOException, InterruptedException {
        TestCertificate certificate = TestAuthority.create(work, "authority")
                .issue("server", CertificateSpec.named("server").addresses("127.0.0.1"));
        int port = Ports.next();
        ServerCommand command = ServerCommand.quorate(work)
                .clients("https://127.0.0.1:" + port, port)
                .flags("--cert-file=" + certificate.cert(), "--key-file=" + certificate.key());
        List<Socket> silent = new ArrayList<>();
        try (ServerProcess server = command.start()) {
            for (int i = 0; i < CONNECTIONS; i++) {
                silent.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            assertThat(TlsClient.withoutCertificate().isServed(port)).isTrue();
            Socket last = silent.get(CONNECTIONS - 1);
            last.setSoTimeout(TIMEOUT_MILLIS);
            assertThat(last.getInputStream().read()).as("closed by the server").isEqualTo(-1);
            server.stop();
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }
}
