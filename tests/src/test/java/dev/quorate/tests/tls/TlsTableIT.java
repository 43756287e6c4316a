/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static dev.quorate.tests.tls.ServerPair.Line.both;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.tls.ServerPair.Line;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections that etcd accepts or refuses. Quorate must do the same with the same files and flags. */
class TlsTableIT {
    private static final boolean SERVED = true;
    private static final boolean REFUSED = false;

    @TempDir
    Path folder;

    private TestAuthority authority;
    private Path authorityFile;
    private TestCertificate server;

    @BeforeEach
    void createAuthority() {
        authority = TestAuthority.create(folder, "authority");
        authorityFile = authority.write("ca.crt");
        server = authority.issue("server", local("server"));
    }

    private static CertificateSpec local(String name) {
        return CertificateSpec.named(name).names("localhost").addresses("127.0.0.1");
    }

    private TlsClient client(String name, CertificateSpec spec) {
        return TlsClient.with(authority.issue(name, spec));
    }

    private List<String> flags(String... more) {
        List<String> flags = new ArrayList<>(List.of(
                "--cert-file=" + server.cert(),
                "--key-file=" + server.key(),
                "--peer-cert-file=" + server.cert(),
                "--peer-key-file=" + server.key()));
        flags.addAll(List.of(more));
        return flags;
    }

    private List<String> mutual(String... more) {
        List<String> flags = flags("--trusted-ca-file=" + authorityFile, "--peer-trusted-ca-file=" + authorityFile);
        flags.addAll(List.of(more));
        return flags;
    }

    @Test
    void verifiesClientCertificates() throws IOException, InterruptedException {
        TestCertificate revoked = authority.issue("revoked", local("revoked"));
        Path list = authority.revoke("revoked.crl", revoked.serial());
        TestAuthority second = authority.subordinate("second");
        TestAuthority other = TestAuthority.create(folder, "other");
        try (ServerPair servers =
                ServerPair.start(folder, "https", mutual("--client-crl-file=" + list, "--peer-crl-file=" + list))) {
            servers.check(List.of(
                    both("valid", SERVED, client("c1", local("valid"))),
                    both("RSA key", SERVED, client("c2", local("rsa").keyType("RSA"))),
                    both("no certificate", REFUSED, TlsClient.withoutCertificate()),
                    both(
                            "expired",
                            REFUSED,
                            client("c3", local("old").valid(Duration.ofDays(-2), Duration.ofDays(-1)))),
                    both(
                            "not yet valid",
                            REFUSED,
                            client("c4", local("young").valid(Duration.ofDays(1), Duration.ofDays(2)))),
                    both("revoked", REFUSED, TlsClient.with(revoked)),
                    both("other authority", REFUSED, TlsClient.with(other.issue("c5", local("other")))),
                    both("self-signed", REFUSED, TlsClient.with(TestAuthority.selfSigned(folder, "c6", local("self")))),
                    both("intermediate authority", SERVED, TlsClient.with(second.issue("c7", local("second")))),
                    both("intermediate authority missing", REFUSED, TlsClient.with(withoutIntermediate(second))),
                    both(
                            "usage: servers only",
                            REFUSED,
                            client("c8", local("server").purposes(KeyPurposeId.id_kp_serverAuth))),
                    both(
                            "usage: clients only",
                            SERVED,
                            client("c9", local("client").purposes(KeyPurposeId.id_kp_clientAuth))),
                    both("usage: not stated", SERVED, client("c10", local("any").purposes())),
                    both(
                            "key usage without signatures",
                            SERVED,
                            client("c11", local("usage").usage(KeyUsage.keyAgreement))),
                    both(
                            "signed with SHA-1",
                            REFUSED,
                            client("c12", local("sha1").signature("SHA1withECDSA")))));
        }
    }

    private TestCertificate withoutIntermediate(TestAuthority second) throws IOException {
        TestCertificate certificate = second.issue("incomplete", local("incomplete"));
        String chain = Files.readString(certificate.cert());
        Files.writeString(certificate.cert(), chain.substring(0, chain.indexOf("-----BEGIN", 1)));
        return certificate;
    }

    @Test
    void verifiesAddressesOfPeers() throws IOException, InterruptedException {
        try (ServerPair servers = ServerPair.start(folder, "https", mutual())) {
            servers.check(List.of(
                    both("no host", SERVED, client("c1", CertificateSpec.named("localhost"))),
                    both(
                            "its name",
                            SERVED,
                            client("c2", CertificateSpec.named("a").names("localhost"))),
                    both(
                            "its address",
                            SERVED,
                            client("c3", CertificateSpec.named("a").addresses("127.0.0.1"))),
                    new Line(
                            "other name",
                            SERVED,
                            REFUSED,
                            client("c4", CertificateSpec.named("a").names("a.invalid"))),
                    new Line(
                            "wildcard",
                            SERVED,
                            REFUSED,
                            client("c5", CertificateSpec.named("a").names("*.invalid"))),
                    new Line(
                            "other address",
                            SERVED,
                            REFUSED,
                            client("c6", CertificateSpec.named("a").addresses("10.9.9.9"))),
                    new Line(
                            "other address, its name",
                            SERVED,
                            SERVED,
                            client(
                                    "c7",
                                    CertificateSpec.named("a")
                                            .names("localhost")
                                            .addresses("10.9.9.9")))));
        }
    }

    @Test
    void acceptsOnlyAllowedNames() throws IOException, InterruptedException {
        try (ServerPair servers = ServerPair.start(
                folder,
                "https",
                mutual(
                        "--client-cert-allowed-hostname=a.example,10.1.1.1",
                        "--peer-cert-allowed-cn=server,member",
                        "--peer-skip-client-san-verification"))) {
            servers.check(List.of(
                    new Line(
                            "name",
                            SERVED,
                            REFUSED,
                            client("c1", CertificateSpec.named("x").names("a.example"))),
                    new Line(
                            "wildcard",
                            SERVED,
                            REFUSED,
                            client("c2", CertificateSpec.named("x").names("*.example"))),
                    new Line(
                            "address",
                            SERVED,
                            REFUSED,
                            client("c3", CertificateSpec.named("x").addresses("10.1.1.1"))),
                    new Line(
                            "name and common name",
                            SERVED,
                            SERVED,
                            client("c4", CertificateSpec.named("member").names("a.example"))),
                    new Line(
                            "other name",
                            REFUSED,
                            SERVED,
                            client("c5", CertificateSpec.named("member").names("b.example"))),
                    new Line("common name only", REFUSED, SERVED, client("c6", CertificateSpec.named("member"))),
                    new Line(
                            "common name beside another attribute",
                            REFUSED,
                            SERVED,
                            client("c8", CertificateSpec.named("").subject("C=US+CN=member"))),
                    both(
                            "allowed name in another attribute",
                            REFUSED,
                            client("c9", CertificateSpec.named("").subject("O=member+CN=stranger"))),
                    both("neither", REFUSED, client("c7", CertificateSpec.named("a.example")))));
        }
    }

    @Test
    void acceptsOnlyAllowedHostsOfPeers() throws IOException, InterruptedException {
        try (ServerPair servers =
                ServerPair.start(folder, "https", mutual("--peer-cert-allowed-hostname=localhost,a.example"))) {
            servers.check(List.of(
                    both("allowed", SERVED, client("c1", local("a"))),
                    new Line(
                            "address only",
                            SERVED,
                            REFUSED,
                            client("c2", CertificateSpec.named("a").addresses("127.0.0.1"))),
                    new Line(
                            "allowed, but from another address",
                            SERVED,
                            REFUSED,
                            client("c3", CertificateSpec.named("a").names("a.example")))));
        }
    }

    @Test
    void limitsVersionsAndCipherSuites() throws IOException, InterruptedException {
        TlsClient client = TlsClient.withoutCertificate();
        try (ServerPair servers = ServerPair.start(folder, "https", flags())) {
            servers.check(List.of(
                    both("TLS 1.3", SERVED, client.version("TLSv1.3")),
                    both("TLS 1.2", SERVED, client.version("TLSv1.2")),
                    both("TLS 1.1", REFUSED, TlsClient::supportsOldTls),
                    both("GCM", SERVED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384")),
                    both("CBC with SHA-1", SERVED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA")),
                    both("CBC with SHA-256", REFUSED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256")),
                    both("suite for RSA keys", REFUSED, client.suite("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")),
                    both("no TLS", REFUSED, TlsClient::isServedWithoutTls)));
        }
        try (ServerPair servers = ServerPair.start(
                folder.resolve("suites"),
                "https",
                flags(
                        "--tls-max-version=TLS1.2",
                        "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,"
                                + "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"))) {
            servers.check(List.of(
                    both("excluded version", REFUSED, client.version("TLSv1.3")),
                    both("selected suite", SERVED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")),
                    both("selected old suite", SERVED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256")),
                    both("excluded suite", REFUSED, client.suite("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"))));
        }
        server = authority.issue("server", local("server").keyType("RSA"));
        try (ServerPair servers =
                ServerPair.start(folder.resolve("versions"), "https", flags("--tls-min-version=TLS1.3"))) {
            servers.check(List.of(
                    both("selected version", SERVED, client.version("TLSv1.3")),
                    both("excluded version", REFUSED, client.version("TLSv1.2"))));
        }
    }

    @Test
    void refusesTlsAtPortsWithoutIt() throws IOException, InterruptedException {
        try (ServerPair servers = ServerPair.start(folder, "http", List.of())) {
            servers.check(List.of(
                    both("TLS", REFUSED, TlsClient.withoutCertificate()),
                    both("no TLS", SERVED, TlsClient::isServedWithoutTls)));
        }
    }

    /** Wraps a client, and changes files before it connects. */
    private static Connector after(Change change, Connector client) {
        return port -> {
            change.run();
            return client.isServed(port);
        };
    }

    private interface Change {
        void run() throws IOException;
    }

    @Test
    void usesChangedFilesForNewConnections() throws IOException, InterruptedException {
        TestCertificate client = authority.issue("client", local("client"));
        Path list = authority.revoke("revoked.crl");
        TlsClient connector = TlsClient.with(client);
        byte[] pem = Files.readAllBytes(server.cert());
        try (ServerPair servers =
                ServerPair.start(folder, "https", mutual("--client-crl-file=" + list, "--peer-crl-file=" + list))) {
            servers.check(List.of(
                    both("before", SERVED, connector),
                    both("revoked", REFUSED, after(() -> authority.revoke("revoked.crl", client.serial()), connector)),
                    both("malformed list", REFUSED, after(() -> Files.writeString(list, "x"), connector)),
                    both("no list", REFUSED, after(() -> Files.deleteIfExists(list), connector)),
                    both("not revoked any more", SERVED, after(() -> authority.revoke("revoked.crl"), connector)),
                    both(
                            "server certificate of another key",
                            REFUSED,
                            after(() -> Files.write(server.cert(), Files.readAllBytes(client.cert())), connector)),
                    both(
                            "malformed server certificate",
                            REFUSED,
                            after(() -> Files.writeString(server.cert(), "x"), connector)),
                    both("no server certificate", REFUSED, after(() -> Files.deleteIfExists(server.cert()), connector)),
                    both("repaired", SERVED, after(() -> Files.write(server.cert(), pem), connector)),
                    both("renewed", SERVED, after(() -> authority.issue("server", local("server")), connector))));
        }
    }
}
