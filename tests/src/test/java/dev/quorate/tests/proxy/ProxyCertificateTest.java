/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.proxy;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.TlsProvider;
import dev.quorate.proxy.MemberTls;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members would use the common name of the proxy as the user of all its requests. */
class ProxyCertificateTest {
    @TempDir
    Path folder;

    private void load(String subject) throws IOException {
        TestCertificate own = TestAuthority.selfSigned(
                folder, "proxy", CertificateSpec.named("").subject(subject));
        TlsProvider provider = ServiceLoader.load(TlsProvider.class).findFirst().orElseThrow();
        MemberTls.load(provider, own.cert().toString(), own.key().toString(), "", false);
    }

    @Test
    void refusesACommonNameAnywhereInTheSubject() {
        assertThatCode(() -> load("O=etcd")).doesNotThrowAnyException();
        assertThatThrownBy(() -> load("CN=root")).hasMessageStartingWith("cert has non empty Common Name (root)");
        assertThatThrownBy(() -> load("C=US+CN=root")).hasMessageStartingWith("cert has non empty Common Name (root)");
    }
}
