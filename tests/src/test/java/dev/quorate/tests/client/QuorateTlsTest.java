/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Quorate;
import dev.quorate.QuorateBuilder;
import dev.quorate.QuorateException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.AuthUserChangePasswordRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.Reader;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Certificates and users of a remote {@link Quorate}. */
@Timeout(120)
@Tag("slow")
class QuorateTlsTest {
    @TempDir
    Path folder;

    private TestAuthority authority;
    private Path authorities;

    @BeforeEach
    void createAuthority() {
        authority = TestAuthority.create(folder, "authority");
        authorities = authority.write("authority.pem");
    }

    private EmbeddedMember serve(CertificateSpec spec, Map<String, String> more) {
        TestCertificate certificate = authority.issue("server", spec);
        Map<String, String> flags = new HashMap<>(more);
        flags.put("cert-file", certificate.cert().toString());
        flags.put("key-file", certificate.key().toString());
        return EmbeddedMember.inMemory()
                .settings(flags)
                .listen("https://127.0.0.1:0")
                .start();
    }

    private static QuorateBuilder client(EmbeddedMember member) {
        return Quorate.builder(member.clientUrls().get(0).replace("127.0.0.1", "localhost"));
    }

    @Test
    void presentsKeysOfEachFormat() throws IOException {
        CertificateSpec server = CertificateSpec.named("server").names("localhost");
        try (EmbeddedMember member = serve(server, Map.of("trusted-ca-file", authorities.toString()))) {
            for (String type : new String[] {"RSA", "EC"}) {
                TestCertificate own =
                        authority.issue(type, CertificateSpec.named("client").keyType(type));
                PrivateKeyInfo key;
                try (Reader in = Files.newBufferedReader(own.key())) {
                    Object read = new PEMParser(in).readObject();
                    key = read instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : (PrivateKeyInfo) read;
                }
                for (PemObject format : new PemObject[] {
                    new PemObject("PRIVATE KEY", key.getEncoded()),
                    new PemObject(type + " PRIVATE KEY", key.getPrivateKey().getOctets())
                }) {
                    Path file = folder.resolve("key.pem");
                    try (PemWriter out = new PemWriter(Files.newBufferedWriter(file))) {
                        out.writeObject(format);
                    }
                    try (Quorate store = client(member)
                            .trust(authorities)
                            .identity(own.cert(), file)
                            .open()) {
                        assertThat(store.put("key", format.getType())).isPositive();
                    }
                }
            }
        }
    }

    @Test
    void readsCertificatesInDerAndPemWithAByteOrderMark() throws IOException {
        CertificateSpec server = CertificateSpec.named("server").names("localhost");
        TestCertificate own = authority.issue("client", CertificateSpec.named("client"));
        Path marked = Files.writeString(folder.resolve("marked.pem"), "\ufeff" + Files.readString(own.key()));
        try (EmbeddedMember member = serve(server, Map.of("trusted-ca-file", authorities.toString()));
                Quorate store = client(member)
                        .trust(inDer(authorities))
                        .identity(inDer(own.cert()), marked)
                        .open()) {
            assertThat(store.put("key", "value")).isPositive();
        }
    }

    @Test
    void readsItsIdentityForEachConnectionAndNamesAPairThatIsHalfReplaced() throws IOException {
        CertificateSpec spec = CertificateSpec.named("client").keyType("EC");
        TestCertificate own = TestAuthority.create(folder, "former").issue("own", spec);
        TestCertificate renewed = authority.issue("renewed", spec);
        CertificateSpec server = CertificateSpec.named("server").names("localhost");
        try (EmbeddedMember member = serve(server, Map.of("trusted-ca-file", authorities.toString()));
                Quorate store = client(member)
                        .trust(authorities)
                        .identity(own.cert(), own.key())
                        .timeLimit(Duration.ofMillis(300))
                        .open()) {
            Files.writeString(own.cert(), Files.readString(renewed.cert()).substring(0, 100));
            awaitRefusal(store, "cannot read the certificate of " + own.cert());
            Files.copy(renewed.cert(), own.cert(), StandardCopyOption.REPLACE_EXISTING);
            awaitRefusal(store, own.key() + ": it does not belong to the certificate");

            Files.copy(renewed.key(), own.key(), StandardCopyOption.REPLACE_EXISTING);
            Conditions.await("a read", () -> catchThrowable(() -> store.get("key")) == null);
        }
    }

    @Test
    void readsItsAuthoritiesForEachConnectionAndKeepsThemWhileTheFileIsDamaged() throws IOException {
        Path file = TestAuthority.create(folder, "former").write("trusted.pem");
        String former = Files.readString(file);
        String current = Files.readString(authorities);
        try (EmbeddedMember member = serve(CertificateSpec.named("server").names("localhost"), Map.of());
                Relay relay =
                        new Relay(() -> URI.create(member.clientUrls().get(0)).getPort());
                Quorate store = Quorate.builder("https://localhost:" + relay.port())
                        .trust(file)
                        .timeLimit(Duration.ofMillis(300))
                        .open()) {
            awaitRefusal(store, "certification path");
            for (String content : List.of(former + current, former + current.substring(0, 100), "")) {
                Files.writeString(file, content);
                relay.closeConnections();
                Conditions.await("a read", () -> catchThrowable(() -> store.get("key")) == null);
            }
            Files.writeString(file, former);
            Conditions.await("a refusal", () -> {
                relay.closeConnections();
                return String.valueOf(catchThrowable(() -> store.get("key"))).contains("certification path");
            });
        }
    }

    private static Path inDer(Path pem) throws IOException {
        try (PEMParser in = new PEMParser(Files.newBufferedReader(pem))) {
            return Files.write(Path.of(pem + ".der"), in.readPemObject().getContent());
        }
    }

    @Test
    void refusesACertificateWithOnlyACommonName() {
        try (EmbeddedMember member =
                serve(CertificateSpec.named("localhost").names().addresses(), Map.of())) {
            Recording lenient = new Recording();
            assertRefused(client(member).trust(authorities), "not valid for any names");
            assertRefused(client(member).trust(lenient), "not valid for any names");
            assertThat(get(lenient.seen).getSubjectX500Principal().getName()).isEqualTo("CN=localhost");
        }
    }

    @Test
    void refusesAnUnknownAuthority() {
        try (EmbeddedMember member = serve(CertificateSpec.named("server").names("localhost"), Map.of())) {
            assertRefused(client(member), "certification path");
        }
    }

    private static void assertRefused(QuorateBuilder builder, String reason) {
        try (Quorate store = builder.timeLimit(Duration.ofMillis(300)).open()) {
            awaitRefusal(store, reason);
        }
    }

    /** A slow handshake may end after the time limit, so the reason may be missing at first. */
    private static void awaitRefusal(Quorate store, String reason) {
        Conditions.await("a refusal with: " + reason, () -> {
            QuorateException failure = assertThatExceptionOfType(QuorateException.class)
                    .isThrownBy(() -> store.put("key", "value"))
                    .isExactlyInstanceOf(QuorateException.class)
                    .actual();
            return failure.toString().contains(reason);
        });
    }

    @Test
    void logsIn() {
        CertificateSpec server = CertificateSpec.named("server").names("localhost");
        try (EmbeddedMember member = serve(server, Map.of("bcrypt-cost", "4"))) {
            Auth auth = member.auth();
            get(auth.userAdd(AuthUserAddRequest.of("root", "secret")));
            get(auth.roleAdd("root"));
            get(auth.userGrantRole("root", "root"));
            get(auth.enable());
            try (Quorate right = client(member)
                            .trust(authorities)
                            .user("root", "secret")
                            .open();
                    Quorate wrong = client(member)
                            .trust(authorities)
                            .user("root", "mistaken")
                            .open()) {
                assertThat(right.put("key", "value")).isPositive();
                assertThatExceptionOfType(QuorateException.class)
                        .isThrownBy(() -> wrong.get("key"))
                        .matches(failure -> failure.is(EtcdError.AUTH_FAILED))
                        .withMessageNotContaining("mistaken");
            }
        }
    }

    @Test
    void asksForThePasswordAtEachLogin() {
        AtomicReference<CompletableFuture<String>> vault =
                new AtomicReference<>(CompletableFuture.failedFuture(new IOException("the vault is sealed")));
        try (EmbeddedMember member =
                        serve(CertificateSpec.named("server").names("localhost"), Map.of("bcrypt-cost", "4"));
                Quorate store = client(member)
                        .trust(authorities)
                        .user("root", () -> Objects.requireNonNull(vault.get()).join())
                        .timeLimit(Duration.ofSeconds(1))
                        .open()) {
            Auth auth = member.auth();
            get(auth.userAdd(AuthUserAddRequest.of("root", "first")));
            get(auth.roleAdd("root"));
            get(auth.userGrantRole("root", "root"));
            get(auth.enable());
            awaitRefusal(store, "cannot get the password: the vault is sealed");

            vault.set(CompletableFuture.completedFuture("first"));
            Conditions.await("a read", () -> catchThrowable(() -> store.get("key")) == null);
            get(auth.userChangePassword(AuthUserChangePasswordRequest.of("root", "second"))); // ends the token
            vault.set(CompletableFuture.completedFuture("second"));
            Conditions.await("a read", () -> catchThrowable(() -> store.get("key")) == null);
        }
    }

    @Test
    void namesAFileThatItCannotUse() {
        assertThatIllegalArgumentException()
                .isThrownBy(Quorate.builder("https://localhost:1").trust(folder.resolve("missing"))::open)
                .withMessageEndingWith("missing: no such file");
        assertThatIllegalArgumentException()
                .isThrownBy(Quorate.builder("https://localhost:1").identity(authorities, authorities)::open)
                .withMessageContaining("authority.pem: the file has no unencrypted key");
        TestCertificate ec = authority.issue("ec", CertificateSpec.named("ec").keyType("EC"));
        TestCertificate rsa =
                authority.issue("rsa", CertificateSpec.named("rsa").keyType("RSA"));
        assertThatIllegalArgumentException()
                .isThrownBy(Quorate.builder("https://localhost:1").identity(ec.cert(), rsa.key())::open)
                .withMessageEndingWith("it is for RSA, but the certificate is for EC");
    }

    /** Trusts all certificates of the test's server. */
    private static final class Recording implements X509TrustManager {
        final CompletableFuture<X509Certificate> seen = new CompletableFuture<>();

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            seen.complete(chain[0]);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    @Test
    void namesTheRightScheme() {
        try (EmbeddedMember secure = serve(CertificateSpec.named("server").names("localhost"), Map.of());
                EmbeddedMember plain =
                        EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
            Map.of(
                            secure.clientUrls().get(0).replace("https", "http"), "use https://",
                            plain.clientUrls().get(0).replace("http", "https"), "use http://")
                    .forEach((url, advice) -> {
                        try (Quorate store = Quorate.builder(url)
                                .timeLimit(Duration.ofSeconds(1))
                                .open()) {
                            Conditions.await(
                                    advice,
                                    () -> String.valueOf(catchThrowable(() -> store.get("key")))
                                            .contains(advice));
                        }
                    });
        }
    }
}
