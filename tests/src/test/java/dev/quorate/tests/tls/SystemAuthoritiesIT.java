/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Authorities that only {@code SSL_CERT_FILE} and {@code SSL_CERT_DIR} name. */
class SystemAuthoritiesIT {
    @TempDir
    Path work;

    /** The server verifies the certificate of the client with its variables, too. */
    @Test
    void areTrustedByTheCommandLine() throws IOException, InterruptedException {
        TestAuthority authority = TestAuthority.create(work, "authority");
        String authorityFile = authority.write("ca.crt").toString();
        TestCertificate files =
                authority.issue("both", CertificateSpec.named("both").addresses("127.0.0.1"));
        Path folder = work.resolve("authorities");
        Files.createDirectories(folder.resolve("subfolder"));
        String malformed = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
        Files.writeString(folder.resolve("bundle"), malformed + Files.readString(Path.of(authorityFile)));
        String missing = work.resolve("missing").toString();
        int port = Ports.next();
        try (ServerProcess server = ServerCommand.quorate(work)
                .clients("https://127.0.0.1:" + port, port)
                .flags("--cert-file=" + files.cert(), "--key-file=" + files.key())
                .start()) {
            assertThat(put(server, files, authorityFile, "", "30s")).isEqualTo(new Program(0, "OK\n", ""));
            assertThat(put(server, files, missing, missing + ":" + folder, "30s"))
                    .isEqualTo(new Program(0, "OK\n", ""));

            Program refused = put(server, files, missing, "", "2s");
            if (!refused.err().contains("x509")) { // a busy machine has not finished the handshake
                refused = put(server, files, missing, "", "20s");
            }
            assertThat(refused.exitCode()).isEqualTo(1);
            assertThat(refused.err().lines())
                    .last()
                    .asString()
                    .contains("Error: ", "unknown authority", missing + ": no such file")
                    .doesNotContain("deadline");
        }
    }

    private static Program put(ServerProcess server, TestCertificate client, String file, String folders, String limit)
            throws IOException, InterruptedException {
        return Program.run(
                List.of(
                        TestPrograms.quorate()
                                .resolveSibling("../bin/quoratectl")
                                .toString(),
                        "--endpoints=https://" + server.endpoint(),
                        "--cert=" + client.cert(),
                        "--key=" + client.key(),
                        "--command-timeout=" + limit,
                        "put",
                        "k",
                        "v"),
                Map.of("SSL_CERT_FILE", file, "SSL_CERT_DIR", folders));
    }
}
