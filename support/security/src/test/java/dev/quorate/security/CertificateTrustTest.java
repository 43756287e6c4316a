/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS handshakes between two members that have the same certificate and configuration. */
class CertificateTrustTest {
    private static final int STEPS_MAX = 100;

    @TempDir
    Path folder;

    private TestAuthority authority;
    private Path authorityFile;

    @BeforeEach
    void createAuthority() {
        authority = TestAuthority.create(folder, "authority");
        authorityFile = authority.write("ca.crt");
    }

    private TlsSettings settings(CertificateRules rules, String crlFile, TestCertificate certificate) {
        TlsFiles files = new TlsFiles(
                certificate.cert().toString(), certificate.key().toString(), "", "", authorityFile.toString(), crlFile);
        return new TlsSettings(files, rules, TlsProtocols.DEFAULTS, false);
    }

    private static CertificateRules rules(List<String> commonNames, List<String> hosts, boolean clientAddress) {
        return new CertificateRules(true, commonNames, hosts, clientAddress);
    }

    private static CertificateSpec localhost() {
        return CertificateSpec.named("member").names("localhost");
    }

    /** Performs a handshake of a client at the given address with the server {@code localhost}. */
    private static void handshake(TlsSettings settings, String clientAddress) throws IOException {
        Tls tls = new PemTls().load(settings);
        handshake(tls.server().newContext(), tls.client().newContext(), clientAddress);
    }

    static void handshake(SSLContext serverContext, SSLContext clientContext, String clientAddress) throws IOException {
        SSLEngine server = serverContext.createSSLEngine(clientAddress, 4711);
        server.setUseClientMode(false);
        server.setNeedClientAuth(true);
        SSLEngine client = clientContext.createSSLEngine("localhost", 2380);
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS"); // as both peer transports do
        client.setSSLParameters(parameters);
        ByteBuffer toServer = ByteBuffer.allocate(1 << 16);
        ByteBuffer toClient = ByteBuffer.allocate(1 << 16);
        for (int i = 0; i < STEPS_MAX; i++) {
            step(client, toClient, toServer);
            step(server, toServer, toClient);
        }
        assertThat(server.getHandshakeStatus()).isEqualTo(HandshakeStatus.NOT_HANDSHAKING);
        assertThat(client.getHandshakeStatus()).isEqualTo(HandshakeStatus.NOT_HANDSHAKING);
        assertThat(server.getSession().getPeerCertificates()).isNotEmpty();
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        ByteBuffer nothing = ByteBuffer.allocate(1 << 16);
        in.flip();
        engine.unwrap(in, nothing);
        in.compact();
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        engine.wrap(ByteBuffer.allocate(0), out);
    }

    private void accepts(CertificateSpec spec) {
        accepts(settings(CertificateRules.NONE, "", authority.issue("member", spec)));
    }

    private static void accepts(TlsSettings settings) {
        assertThatCode(() -> handshake(settings, "127.0.0.1")).doesNotThrowAnyException();
    }

    private void refuses(CertificateSpec spec, String reason) {
        refuses(settings(CertificateRules.NONE, "", authority.issue("member", spec)), reason);
    }

    private static void refuses(TlsSettings settings, String reason) {
        assertThatThrownBy(() -> handshake(settings, "127.0.0.1")).hasStackTraceContaining(reason);
    }

    @Test
    void verifiesAnotherNameThanThatOfTheUrl() throws IOException {
        TestCertificate domain =
                authority.issue("domain", CertificateSpec.named("member").names("example.com"));
        TestCertificate host = authority.issue("host", localhost());
        CertificateRules rules = rules(List.of(), List.of(), false);
        accepts(settings(rules.withServerName("example.com"), "", domain));
        refuses(settings(rules, "", domain), "x509: certificate is valid for example.com, not localhost");
        refuses(
                settings(rules.withServerName("example.com"), "", host),
                "x509: certificate is valid for localhost, not example.com");
    }

    @Test
    void findsTheCommonNameAmongSeveralAttributesOfAPart() {
        CertificateRules rules = rules(List.of("peer"), List.of(), false);
        accepts(settings(rules, "", authority.issue("member", localhost().subject("C=US+CN=peer"))));
        refuses(
                settings(rules, "", authority.issue("member", localhost().subject("O=peer+CN=stranger"))),
                "client certificate authentication failed");
    }

    /** The client's certificate has no name, whose check would depend on how fast the machine's DNS answers. */
    @Test
    void checksClientAddressesOnlyIfConfigured() throws IOException {
        TestCertificate server = authority.issue("member", localhost());
        TestCertificate client =
                authority.issue("client", CertificateSpec.named("client").addresses("10.9.9.8"));
        Tls clients = new PemTls().load(settings(CertificateRules.NONE, "", client));
        Tls checked = new PemTls().load(settings(rules(List.of(), List.of(), true), "", server));
        handshake(checked.server().newContext(), clients.client().newContext(), "10.9.9.8");
        assertThatThrownBy(() -> handshake(
                        checked.server().newContext(), clients.client().newContext(), "10.9.9.9"))
                .hasStackTraceContaining("x509: certificate is valid for 10.9.9.8, not 10.9.9.9");

        Tls unchecked = new PemTls().load(settings(CertificateRules.NONE, "", server));
        handshake(unchecked.server().newContext(), clients.client().newContext(), "10.9.9.9");
    }

    @Test
    void ignoresTheCommonName() {
        refuses(CertificateSpec.named("localhost"), "x509: certificate is not valid for any names");
    }

    @Test
    void requiresThePurposeOfTheConnection() {
        accepts(localhost().purposes());
        accepts(localhost().purposes(KeyPurposeId.anyExtendedKeyUsage));
        refuses(
                localhost().purposes(KeyPurposeId.id_kp_serverAuth),
                "x509: certificate specifies an incompatible key usage");
        refuses(
                localhost().purposes(KeyPurposeId.id_kp_clientAuth),
                "x509: certificate specifies an incompatible key usage");
        accepts(localhost().usage(KeyUsage.keyEncipherment));
    }

    @Test
    void requiresValidPeriodsAndSignatures() {
        refuses(
                localhost().valid(Duration.ofHours(-2), Duration.ofHours(-1)),
                "x509: certificate has expired or is not yet valid");
        refuses(
                localhost().valid(Duration.ofHours(1), Duration.ofHours(2)),
                "x509: certificate has expired or is not yet valid");
        refuses(localhost().signature("SHA1withECDSA"), "x509: cannot verify signature: insecure algorithm");
    }

    @Test
    void requiresATrustedAuthority() {
        accepts(settings(
                CertificateRules.NONE, "", authority.subordinate("second").issue("member", localhost())));
        TestAuthority other = TestAuthority.create(folder, "other");
        refuses(
                settings(CertificateRules.NONE, "", other.issue("member", localhost())),
                "x509: certificate signed by unknown authority");
        TestAuthority expired = TestAuthority.create(
                folder, CertificateSpec.named("old").purposes().valid(Duration.ofDays(-2), Duration.ofDays(-1)));
        authorityFile = expired.write("ca.crt");
        refuses(
                settings(CertificateRules.NONE, "", expired.issue("member", localhost())),
                "x509: certificate signed by unknown authority");
    }

    @Test
    void acceptsOnlyAllowedNames() {
        TestCertificate certificate = authority.issue("member", localhost());
        accepts(settings(rules(List.of("other", "member"), List.of(), false), "", certificate));
        refuses(
                settings(rules(List.of("other"), List.of(), false), "", certificate),
                "client certificate authentication failed");
        accepts(settings(rules(List.of(), List.of("other", "localhost"), false), "", certificate));
        refuses(
                settings(rules(List.of(), List.of("member"), false), "", certificate),
                "client certificate authentication failed");
    }

    @Test
    void refusesAnOversizedRevocationListAtTheStartup() throws IOException {
        Path list = folder.resolve("revoked.crl");
        TlsSettings settings = settings(CertificateRules.NONE, list.toString(), authority.issue("member", localhost()));
        assertThat(new PemTls().load(settings)).as("the file may appear later").isNotNull();

        try (RandomAccessFile file = new RandomAccessFile(list.toFile(), "rw")) {
            file.setLength(200_000_000);
        }
        assertThatThrownBy(() -> new PemTls().load(settings))
                .hasMessage("cannot read the revocation list " + list + ": it is larger than 32 MiB");
    }

    @Test
    void readsRevocationsForEachConnection() throws IOException {
        TestCertificate certificate = authority.issue("member", localhost());
        Path list = authority.revoke("revoked.crl", certificate.serial().add(certificate.serial()));
        Tls tls = new PemTls().load(settings(CertificateRules.NONE, list.toString(), certificate));
        SSLContext client = tls.client().newContext();
        handshake(tls.server().newContext(), client, "127.0.0.1");

        authority.revoke("revoked.crl", certificate.serial());
        assertThatThrownBy(() -> handshake(tls.server().newContext(), client, "127.0.0.1"))
                .hasStackTraceContaining("transport: certificate serial 3e8 revoked");
        Files.writeString(list, "no list");
        assertThatThrownBy(() -> handshake(tls.server().newContext(), client, "127.0.0.1"))
                .hasStackTraceContaining("x509: cannot read the revocation list");
        Files.delete(list);
        assertThatThrownBy(() -> handshake(tls.server().newContext(), client, "127.0.0.1"))
                .hasStackTraceContaining("no such file or directory");
    }

    @Test
    void readsKeysForEachConnection() throws IOException {
        TestCertificate certificate = authority.issue("member", localhost());
        Tls tls = new PemTls().load(settings(CertificateRules.NONE, "", certificate));
        byte[] oldKey = Files.readAllBytes(certificate.key());
        String first = tls.server().keys().chooseEngineServerAlias("EC", null, null);

        TestCertificate renewed = authority.issue("member", localhost());
        String second = tls.server().keys().chooseEngineServerAlias("EC", null, null);
        assertThat(serial(tls, first)).isEqualTo(certificate.serial());
        assertThat(serial(tls, second)).isEqualTo(renewed.serial());

        Files.write(certificate.key(), oldKey);
        assertThat(tls.server().keys().chooseEngineServerAlias("EC", null, null))
                .isNull();
    }

    /** The distribution gives the command line this module without its libraries. */
    @Test
    void connectsAsAClientWithoutLibraries() throws IOException, ReflectiveOperationException {
        ClassLoader withoutLibraries = new ClassLoader(getClass().getClassLoader()) {
            @Override
            public Class<?> loadClass(String name) throws ClassNotFoundException {
                if (name.matches("(org\\.bouncycastle|org\\.jose4j)\\..*")) {
                    throw new ClassNotFoundException(name);
                }
                return name.startsWith("dev.quorate.security.") ? define(name) : super.loadClass(name);
            }

            private Class<?> define(String name) throws ClassNotFoundException {
                try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
                    byte[] code = Objects.requireNonNull(in).readAllBytes();
                    return defineClass(name, code, 0, code.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        };
        TlsProvider provider = withoutLibraries
                .loadClass(PemTls.class.getName())
                .asSubclass(TlsProvider.class)
                .getConstructor()
                .newInstance();
        TlsSettings settings = settings(CertificateRules.NONE, "", authority.issue("member", localhost()));
        handshake(
                new PemTls().load(settings).server().newContext(),
                provider.loadClient(settings).newContext(),
                "127.0.0.1");
    }

    private static Object serial(Tls tls, String alias) {
        return tls.server().keys().getCertificateChain(alias)[0].getSerialNumber();
    }
}
