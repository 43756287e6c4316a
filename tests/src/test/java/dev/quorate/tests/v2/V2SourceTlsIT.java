/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.migration.CopyRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Discovery and the live copy reach a v2 server over TLS, under the same rules as other connections. */
@Timeout(180)
@Tag("extended")
class V2SourceTlsIT {
    private static final String REFUSAL = "x509: certificate is not valid for any names";

    @Test
    void refusesACertificateWithOnlyACommonName(@TempDir Path work)
            throws IOException, InterruptedException, GeneralSecurityException {
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate own = authority.issue("source", CertificateSpec.named("localhost"));
        String options = trusting(authority.write("ca.crt"));
        int plain = Ports.next();
        int secure = Ports.next();
        String urls = "http://127.0.0.1:" + plain + ",https://127.0.0.1:" + secure;
        ServerCommand source = ServerCommand.quorate(work.resolve("source"))
                .clients(urls, plain)
                .flags("--enable-v2", "--cert-file=" + own.cert(), "--key-file=" + own.key());
        try (ServerProcess running = source.start()) {
            Program copy = Program.run(List.of(
                    "env",
                    "QUORATE_JAVA_OPTS=" + options,
                    TestPrograms.quorate().resolveSibling("../bin/quoratectl").toString(),
                    "--endpoints=" + running.endpoint(),
                    "migrate",
                    "--dry-run",
                    "--from=https://localhost:" + secure));
            assertThat(copy.err()).contains(REFUSAL);

            ServerCommand joining = ServerCommand.quorate(work.resolve("joining"))
                    .flags("--discovery=https://localhost:" + secure + "/v2/keys/c")
                    .javaOptions(options);
            try (ServerProcess waiting = joining.spawn()) {
                waiting.awaitLine(REFUSAL);
                waiting.kill();
            }
        }
    }

    @Test
    void copiesFromASourceThatRequiresClientCertificates(@TempDir Path work) throws IOException, InterruptedException {
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate own =
                authority.issue("source", CertificateSpec.named("source").addresses("127.0.0.1"));
        Path ca = authority.write("ca.crt");
        int plain = Ports.next();
        String secure = "https://127.0.0.1:" + Ports.next();
        ServerCommand source = ServerCommand.quorate(work.resolve("source"))
                .clients("http://127.0.0.1:" + plain + "," + secure, plain)
                .flags("--enable-v2", "--cert-file=" + own.cert(), "--key-file=" + own.key())
                .flags("--client-cert-auth", "--trusted-ca-file=" + ca);
        try (ServerProcess running = source.start()) {
            String target = running.endpoint();
            String trust = "--from-cacert=" + ca;
            String cert = "--from-cert=" + own.cert();
            assertThat(dryRun(target, secure)).contains("unknown authority", "with --from-cacert");
            assertThat(dryRun(target, secure, trust)).contains("with --from-cert and --from-key");
            assertThat(dryRun(target, secure, trust, cert)).contains("must be given together");
            assertThat(dryRun(target, secure, trust + ".missing")).contains("for --from", "ca.crt.missing");
            assertThat(dryRun(target, "", trust)).contains("--from-cacert has no effect without --from");
            assertThat(dryRun(target, secure, trust, cert, "--from-key=" + own.key()))
                    .contains("the source has 0 keys");
        }
    }

    private static String dryRun(String target, String from, String... flags) {
        CopyRun run = CopyRun.start(
                target,
                from,
                Stream.concat(Stream.of("--dry-run"), Stream.of(flags)).toArray(String[]::new));
        run.stop();
        return run.output();
    }

    /** Returns the options of a JVM that trusts an authority. */
    private static String trusting(Path authority) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        Path file = authority.resolveSibling("trust.jks");
        try (InputStream in = Files.newInputStream(authority);
                OutputStream out = Files.newOutputStream(file)) {
            store.setCertificateEntry(
                    "authority", CertificateFactory.getInstance("X.509").generateCertificate(in));
            store.store(out, "unused".toCharArray());
        }
        return "-Djavax.net.ssl.trustStore=" + file;
    }
}
