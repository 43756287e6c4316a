/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * TLS on the client port: self-signed certificates, plain and encrypted connections on one port, and client
 * certificates. The real etcdctl is the client.
 */
class TlsIT {
    @TempDir
    Path work;

    private int port;
    private Path etcdctl;

    @BeforeEach
    void findPrograms() throws IOException {
        etcdctl = TestPrograms.etcdctl();
        port = Ports.next();
    }

    private ServerProcess start(String name, String urls, String... flags) throws IOException, InterruptedException {
        return ServerCommand.quorate(work.resolve(name))
                .clients(urls, port)
                .flags(flags)
                .start();
    }

    private Program etcdctl(String scheme, String... words) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of(etcdctl.toString(), "--endpoints=" + scheme + "://127.0.0.1:" + port, "--command-timeout=5s"));
        command.addAll(List.of(words));
        return Program.run(command);
    }

    private Path fixture(String name, String file) {
        return work.resolve(name).resolve("data/fixtures/client").resolve(file);
    }

    @Test
    void reusesSelfSignedCertificateAfterRestart() throws IOException, InterruptedException {
        String authority = "--cacert=" + fixture("auto", "cert.pem");
        byte[] certificate;
        try (ServerProcess server = start("auto", "https://127.0.0.1:" + port, "--auto-tls")) {
            certificate = Files.readAllBytes(fixture("auto", "cert.pem"));
            assertThat(etcdctl("https", authority, "put", "k", "v").out()).isEqualTo("OK\n");
            assertThat(etcdctl("http", "put", "k", "plain").exitCode()).isNotZero();
            server.stop();
        }
        try (ServerProcess server = start("auto", "https://127.0.0.1:" + port, "--auto-tls")) {
            assertThat(Files.readAllBytes(fixture("auto", "cert.pem"))).isEqualTo(certificate);
            assertThat(etcdctl("https", authority, "get", "k", "--print-value-only")
                            .out())
                    .isEqualTo("v\n");
            server.stop();
        }
    }

    @Test
    void servesPlainAndTlsConnectionsOnOnePort() throws IOException, InterruptedException {
        String both = "http://127.0.0.1:" + port + ",https://127.0.0.1:" + port;
        try (ServerProcess server = start("both", both, "--auto-tls")) {
            assertThat(etcdctl("https", "--cacert=" + fixture("both", "cert.pem"), "put", "k", "v")
                            .out())
                    .isEqualTo("OK\n");
            assertThat(etcdctl("http", "get", "k", "--print-value-only").out()).isEqualTo("v\n");
            server.stop();
        }
    }

    @Test
    void rejectsClientsWithoutCertificate() throws IOException, InterruptedException {
        try (ServerProcess server = start("first", "https://127.0.0.1:" + port, "--auto-tls")) {
            server.stop();
        }
        String cert = fixture("first", "cert.pem").toString();
        String key = fixture("first", "key.pem").toString();
        try (ServerProcess server = start(
                "mutual",
                "https://127.0.0.1:" + port,
                "--cert-file=" + cert,
                "--key-file=" + key,
                "--trusted-ca-file=" + cert,
                "--client-cert-auth")) {
            assertThat(etcdctl("https", "--cacert=" + cert, "put", "k", "v").exitCode())
                    .isNotZero();
            assertThat(Files.readString(work.resolve("mutual/log"))).contains("rejected connection on client endpoint");
            server.stop();
        }
    }
}
