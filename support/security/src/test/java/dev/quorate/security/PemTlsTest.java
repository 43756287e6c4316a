/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.testing.FileTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemTlsTest {
    private static final long NOW = 1_800_000_000_000L;

    @TempDir
    Path folder;

    private final PemTls tls = new PemTls();

    private TlsFiles made() throws IOException {
        return tls.selfSigned(folder.resolve("client"), List.of("127.0.0.1", "localhost", "::1"), 2, NOW);
    }

    private static TlsSettings files(String cert, String key, String ca) {
        return new TlsSettings(
                new TlsFiles(cert, key, "", "", ca, ""), CertificateRules.NONE, TlsProtocols.DEFAULTS, false);
    }

    @Test
    void createsACertificateForTheGivenHostsAndYears() throws Exception {
        X509Certificate certificate = PemFiles.certificates("cert.pem", ParsedFiles.read(made().certFile()))
                .get(0);
        assertThat(certificate.getSubjectAlternativeNames())
                .extracting(name -> String.valueOf(name.get(1)))
                .containsExactly("127.0.0.1", "localhost", "0:0:0:0:0:0:0:1");
        assertThat(Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant()))
                .isEqualTo(Duration.ofDays(2 * 365));
        certificate.verify(certificate.getPublicKey());
    }

    @Test
    void namesLocalhostInsteadOfAnEmptyHost() throws Exception {
        String file = tls.selfSigned(folder, List.of("", "localhost"), 1, NOW).certFile();
        X509Certificate certificate =
                PemFiles.certificates("cert.pem", ParsedFiles.read(file)).get(0);
        assertThat(certificate.getSubjectAlternativeNames())
                .extracting(name -> String.valueOf(name.get(1)))
                .containsExactly("localhost");
    }

    @Test
    void keepsAnExistingCertificate() throws IOException {
        String before = Files.readString(Path.of(made().certFile()));
        assertThat(Files.readString(Path.of(made().certFile()))).isEqualTo(before);
    }

    @Test
    void restrictsThePermissionsOfTheKeyFile() throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(made().keyFile()))))
                .isEqualTo("rw-------");
    }

    @Test
    void requiresClientCertificatesIfAuthoritiesAreConfigured() throws IOException {
        TlsFiles made = made();
        Tls without = tls.load(files(made.certFile(), made.keyFile(), ""));
        assertThat(without.clientAuth()).isFalse();
        assertThat(tls.load(files(made.certFile(), made.keyFile(), made.certFile()))
                        .clientAuth())
                .isTrue();
    }

    @Test
    void readsKeysInAllEncodings() throws Exception {
        var key = TestKeys.RSA.getPrivate();
        Path old = folder.resolve("pkcs1.pem");
        try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(old))) {
            writer.writeObject(key);
        }
        Path newer = folder.resolve("pkcs8.pem");
        try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(newer))) {
            writer.writeObject(new JcaPKCS8Generator(key, null));
        }
        assertThat(Files.readString(old)).startsWith("-----BEGIN RSA PRIVATE KEY");
        assertThat(Files.readString(newer)).startsWith("-----BEGIN PRIVATE KEY");
        assertThat(PemFiles.key(Files.readAllBytes(old))).isEqualTo(key);
        assertThat(PemFiles.key(Files.readAllBytes(newer))).isEqualTo(key);
        assertThat(PemFiles.key(ParsedFiles.read(made().keyFile())).getAlgorithm())
                .isEqualTo("EC");
    }

    @Test
    void reportsErrorsWithTheMessagesOfEtcd() throws IOException {
        TlsFiles made = made();
        TlsFiles other = tls.selfSigned(folder.resolve("other"), List.of("localhost"), 1, NOW);
        refuses(files("", "k", ""), "KeyFile and CertFile must both be present[key: k, cert: ]");
        refuses(files("/nonexistent", "k", ""), "open /nonexistent: no such file or directory");
        refuses(files(made.keyFile(), made.keyFile(), ""), "tls: failed to find any PEM data in certificate input");
        refuses(files(made.certFile(), made.certFile(), ""), "tls: failed to find any PEM data in key input");
        refuses(files(made.certFile(), other.keyFile(), ""), "tls: private key does not match public key");
        refuses(
                files(made.certFile(), made.keyFile(), "")
                        .withRules(new CertificateRules(false, List.of("a", "b"), List.of("c"), false)),
                "AllowedCNs and AllowedHostnames are mutually exclusive (cns=[\"a\" \"b\"], hostnames=[\"c\"])");
        assertThatThrownBy(() -> tls.selfSigned(folder, List.of(), 0, NOW))
                .hasMessage("selfSignedCertValidity is invalid,it should be greater than 0");
    }

    private void refuses(TlsSettings settings, String message) {
        assertThatThrownBy(() -> tls.load(settings))
                .isInstanceOf(IOException.class)
                .hasMessage(message);
    }

    @Test
    void syncsTheCertificateBeforeTheKeyAppears() throws IOException {
        assertThat(FileTrace.of(folder, root -> tls.selfSigned(root, List.of("localhost"), 1, NOW)))
                .containsSubsequence("write cert.pem", "sync cert.pem", "move key.pem.tmp key.pem", "sync .");
    }
}
