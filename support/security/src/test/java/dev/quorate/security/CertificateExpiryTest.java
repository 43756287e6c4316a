/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.security.PemFiles;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateExpiryTest {
    @TempDir
    Path folder;

    private Duration noticeFor(Duration lifetime) throws IOException {
        CertificateSpec spec = CertificateSpec.named("any").valid(Duration.ZERO, lifetime);
        byte[] pem =
                Files.readAllBytes(TestAuthority.selfSigned(folder, "any", spec).cert());
        X509Certificate certificate = PemFiles.certificates("any", pem).get(0);
        CertificateExpiry expiry = CertificateExpiry.of(certificate);
        assertThat(expiry.notAfter()).isEqualTo(certificate.getNotAfter().toInstant());
        return Duration.between(expiry.renewBy(), expiry.notAfter());
    }

    @Test
    void expiresSoonInTheLastQuarterButForAtMostThirtyDays() throws IOException {
        assertThat(noticeFor(Duration.ofHours(24))).isEqualTo(Duration.ofHours(6));
        assertThat(noticeFor(Duration.ofDays(100))).isEqualTo(Duration.ofDays(25));
        assertThat(noticeFor(Duration.ofDays(365))).isEqualTo(Duration.ofDays(30));
        assertThat(noticeFor(Duration.ofDays(365_000))).isEqualTo(Duration.ofDays(30));
    }
}
