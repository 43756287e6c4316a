/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.ctl.client.MetricsPage;
import dev.quorate.security.PemTls;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Handshakes of the command line with a server that has a given certificate. */
@Timeout(120)
class ClientTlsTest {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int ENCIPHERMENT_ONLY = 0x30; // key usage

    @TempDir
    Path folder;

    private TestAuthority authority;
    private Certificates trusting;
    private ServerSocket listener;

    @BeforeEach
    void createAuthority() throws IOException {
        authority = TestAuthority.create(folder, "authority");
        trusting = trusting(authority.write("ca.crt"));
        listener = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        listener.setSoTimeout(TIMEOUT_MILLIS);
    }

    @AfterEach
    void closeListener() throws IOException {
        listener.close();
    }

    private static Certificates trusting(Path authorities) {
        return new Certificates("", "", authorities.toString(), "", true, false);
    }

    private Certificates presenting(Path cert, Path key) {
        return new Certificates(cert.toString(), key.toString(), trusting.authorities(), "", true, false);
    }

    private static CertificateSpec localhost() {
        return CertificateSpec.named("server").names("localhost");
    }

    /** Returns the context of a server that trusts the clients of the authority. */
    private SSLContext serverContext(TestCertificate own) throws IOException {
        TlsFiles files = new TlsFiles(own.cert().toString(), own.key().toString(), "", "", trusting.authorities(), "");
        Tls.Credentials server = new PemTls().load(TlsSettings.of(files)).server();
        try {
            KeyStore authorities = KeyStore.getInstance("JKS");
            authorities.load(null, null);
            authorities.setCertificateEntry("authority", server.trust().getAcceptedIssuers()[0]);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(authorities);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {server.keys()}, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Answers one request with a page of metrics. The tests observe only the client. */
    private void serve(TestCertificate own) throws IOException {
        SSLContext context = serverContext(own);
        FutureTask<Boolean> served = new FutureTask<>(() -> {
            try (SSLSocket socket =
                    (SSLSocket) context.getSocketFactory().createSocket(listener.accept(), null, true)) {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                socket.setWantClientAuth(true);
                BufferedReader request =
                        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
                boolean complete = request.lines().anyMatch(String::isEmpty);
                socket.getOutputStream()
                        .write("HTTP/1.0 200 OK\r\nContent-Length: 5\r\n\r\nup 1\n".getBytes(StandardCharsets.UTF_8));
                return complete;
            }
        });
        new Thread(served, "tls-server").start();
    }

    private String connect(Certificates settings, String host, TestCertificate server) throws IOException {
        serve(server);
        try (Socket plain = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
            plain.setSoTimeout(TIMEOUT_MILLIS);
            Endpoint endpoint = Endpoint.parse("https://" + host + ":" + listener.getLocalPort());
            return ClientTls.load(settings)
                    .connect(plain, endpoint, "h2")
                    .getSession()
                    .getPeerPrincipal()
                    .getName();
        }
    }

    private void refuses(Certificates settings, TestCertificate server, String reason) {
        assertThatThrownBy(() -> connect(settings, "localhost", server))
                .hasMessageStartingWith(reason)
                .hasNoCause();
    }

    @Test
    @Tag("slow")
    void refusesCertificatesThatGoRefuses() {
        refuses(
                trusting,
                authority.issue("user", CertificateSpec.named("localhost")),
                "x509: certificate is not valid for any names");
        refuses(
                trusting,
                authority.issue("weak", localhost().signature("SHA1withECDSA")),
                "x509: cannot verify signature: insecure algorithm");
        TestCertificate expired =
                TestAuthority.selfSigned(folder, "old", localhost().valid(Duration.ofDays(-2), Duration.ofDays(-1)));
        refuses(trusting(expired.cert()), expired, "x509: certificate has expired");
        TestAuthority former = TestAuthority.create(
                folder, CertificateSpec.named("former").valid(Duration.ofDays(-2), Duration.ofDays(-1)));
        refuses(
                trusting(former.write("former.crt")),
                former.issue("late", localhost()),
                "x509: certificate signed by unknown authority");
    }

    @Test
    void acceptsCertificatesThatGoAccepts() throws IOException {
        TestCertificate underscore = authority.issue("app", localhost().names("app_etcd_1"));
        assertThat(connect(trusting, "app_etcd_1", underscore)).isEqualTo("CN=server");
        TestCertificate enciphering = authority.issue("usage", localhost().usage(ENCIPHERMENT_ONLY));
        assertThat(connect(trusting, "localhost", enciphering)).isEqualTo("CN=server");
    }

    @Test
    void verifiesTheConfiguredNameOrNothing() throws IOException {
        TestCertificate domain =
                authority.issue("domain", CertificateSpec.named("server").names("example.com"));
        Certificates named = new Certificates("", "", trusting.authorities(), "example.com", true, false);
        assertThat(connect(named, "localhost", domain)).isEqualTo("CN=server");
        assertThat(connect(new Certificates("", "", "", "", true, true), "localhost", domain))
                .isEqualTo("CN=server");
        refuses(trusting, domain, "x509: certificate is valid for example.com, not localhost");
    }

    @Test
    void appliesTheRulesToTheMetricsPage() throws IOException {
        String url = "https://localhost:" + listener.getLocalPort();
        serve(authority.issue("server", localhost()));
        assertThat(MetricsPage.read(url, trusting, "up")).isEqualTo(1);
        serve(authority.issue("user", CertificateSpec.named("localhost")));
        assertThatThrownBy(() -> MetricsPage.read(url, trusting, "up"))
                .hasMessageContaining("x509: certificate is not valid for any names");
    }

    @Test
    void checksTheFilesOfTheClient() throws IOException {
        TestCertificate own = authority.issue("own", CertificateSpec.named("own"));
        TestCertificate other = authority.issue("other", CertificateSpec.named("other"));
        assertThatThrownBy(() -> ClientTls.load(presenting(own.cert(), other.key())))
                .hasMessage("tls: private key does not match public key");
        Path marked = Files.writeString(folder.resolve("marked.crt"), (char) 0xFEFF + Files.readString(own.cert()));
        assertThatCode(() -> ClientTls.load(presenting(marked, own.key()))).doesNotThrowAnyException();
        Path both = Files.writeString(
                folder.resolve("both.pem"), Files.readString(own.key()) + Files.readString(own.cert()));
        assertThat(presented(ClientTls.load(presenting(both, both)))).isEqualTo("CN=own");
    }

    @Test
    void presentsARenewedCertificate() throws IOException {
        TestCertificate own = authority.issue("own", CertificateSpec.named("first"));
        ClientTls tls = ClientTls.load(presenting(own.cert(), own.key()));
        assertThat(presented(tls)).isEqualTo("CN=first");
        authority.issue("own", CertificateSpec.named("second"));
        assertThat(presented(tls)).isEqualTo("CN=second");
    }

    private String presented(ClientTls tls) throws IOException {
        serve(authority.issue("server", localhost()));
        try (Socket plain = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
            plain.setSoTimeout(TIMEOUT_MILLIS);
            Endpoint endpoint = Endpoint.parse("https://localhost:" + listener.getLocalPort());
            return tls.connect(plain, endpoint, "h2")
                    .getSession()
                    .getLocalPrincipal()
                    .getName();
        }
    }
}
