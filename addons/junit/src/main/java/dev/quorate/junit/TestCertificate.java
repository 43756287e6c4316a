/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProvider;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.apiguardian.api.API;

/** The self-signed certificate of a {@link TestCluster}, valid for {@code 127.0.0.1} and {@code localhost}. */
@API(status = API.Status.STABLE)
public final class TestCertificate {
    private final TlsFiles files;

    private TestCertificate(TlsFiles files) {
        this.files = files;
    }

    static TestCertificate generate(Path folder) throws IOException {
        TlsProvider provider = ServiceLoader.load(TlsProvider.class, TlsProvider.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("TLS needs quorate-security on the class path"));
        long anHourAgo = Waits.wallMillis() - TimeUnit.HOURS.toMillis(1); // the clock may be set back
        return new TestCertificate(provider.selfSigned(folder, List.of("127.0.0.1", "localhost"), 1, anHourAgo));
    }

    Map<String, String> settings() {
        return Map.of("cert-file", files.certFile(), "key-file", files.keyFile());
    }

    /** Returns the PEM file that a client must trust, as for {@code etcdctl --cacert}. It ends with the cluster. */
    public Path file() {
        return Path.of(files.certFile());
    }

    /** Returns a trust manager that accepts only this certificate. */
    public X509TrustManager trustManager() {
        try (InputStream in = Files.newInputStream(file())) {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            trusted.setCertificateEntry(
                    "quorate", CertificateFactory.getInstance("X.509").generateCertificate(in));
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(trusted);
            return (X509TrustManager) factory.getTrustManagers()[0];
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot read " + file() + "; is the cluster closed?", e);
        }
    }

    /** Returns a context for clients that accepts only this certificate. */
    public SSLContext sslContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {trustManager()}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no TLS", e);
        }
    }
}
