/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.shaded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.client.grpc.GrpcChannel;
import dev.quorate.client.grpc.GrpcSettings;
import dev.quorate.security.PemTls;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Connects the packaged client, and the plain channel of the programs, with each documented kind of key on both sides.
 * The class path has BoringSSL, which grpc-java would prefer, and which refuses some of these keys.
 */
class ClientCertificatesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "P-256", "P-384", "P-521", "Ed25519"})
    void connectsWithKeysOfType(String type, @TempDir Path folder) throws IOException {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        Path authorities = authority.write("authority.pem");
        TestCertificate server = authority.issue(
                "server", CertificateSpec.named("server").addresses("127.0.0.1").keyType(type));
        TestCertificate client =
                authority.issue("client", CertificateSpec.named("client").keyType(type));
        try (EmbeddedMember member = EmbeddedMember.inMemory()
                        .settings(Map.of(
                                "cert-file", server.cert().toString(),
                                "key-file", server.key().toString(),
                                "trusted-ca-file", authorities.toString(),
                                "client-cert-auth", "true"))
                        .listen("https://127.0.0.1:0")
                        .start();
                Quorate packaged = Quorate.builder(member.clientUrls().get(0))
                        .trust(authorities)
                        .identity(client.cert(), client.key())
                        .timeLimit(PATIENCE)
                        .open();
                GrpcChannel plain = new GrpcChannel(member.clientUrls().get(0), settings(client, authorities))) {
            assertThat(plain.connect()).succeedsWithin(PATIENCE);
            assertThat(packaged.put("key", "value")).isPositive();
        }
    }

    private static GrpcSettings settings(TestCertificate own, Path authorities) throws IOException {
        TlsFiles files = new TlsFiles(own.cert().toString(), own.key().toString(), "", "", authorities.toString(), "");
        Tls.Credentials tls =
                new PemTls().loadClient(new TlsSettings(files, CertificateRules.NONE, TlsProtocols.DEFAULTS, false));
        GrpcSettings usual = GrpcSettings.DEFAULTS;
        return new GrpcSettings(
                List.of(tls.keys()),
                List.of(tls.trust()),
                PATIENCE,
                usual.pings(),
                usual.sendBytesMax(),
                usual.receiveBytesMax());
    }
}
