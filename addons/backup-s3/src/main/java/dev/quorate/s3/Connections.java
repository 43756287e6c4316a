/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.http.urlconnection.UrlConnectionFactory;

/**
 * Opens the SDK's connections. Sockets have no write timeout, so the SDK closes the socket of an overdue request. But
 * closing a TLS socket waits for the blocked write, unless {@code SO_LINGER} is set. This factory sets it.
 */
final class Connections extends SSLSocketFactory implements UrlConnectionFactory {
    private final SSLSocketFactory tls;
    private final int timeoutMillis;

    Connections(String caFile, Duration timeout) {
        tls = caFile.isEmpty() ? trustingDefaults() : trusting(Path.of(caFile));
        timeoutMillis = (int) timeout.toMillis();
        // A restore reads 8 objects ahead, and the JDK keeps 5 idle connections. It reads this property only once.
        System.getProperties().putIfAbsent("http.maxConnections", "16");
    }

    /**
     * Trusts the default CAs of the other clients. Unless a launcher has passed {@code SSL_CERT_FILE} or
     * {@code SSL_CERT_DIR}, those are the JVM's, whose factory also has an application's settings and key store.
     */
    private static SSLSocketFactory trustingDefaults() {
        boolean passed = System.getProperties().stringPropertyNames().stream()
                .anyMatch(name -> name.startsWith("quorate.authorities."));
        Optional<TlsProvider> provider = passed ? Adapters.INSTALLED.first(TlsProvider.class) : Optional.empty();
        try {
            return provider.isEmpty()
                    ? HttpsURLConnection.getDefaultSSLSocketFactory()
                    : provider.get().loadClient(TlsSettings.NONE).newContext().getSocketFactory();
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot load the default CAs: " + FailureText.of(e), e);
        }
    }

    private static SSLSocketFactory trusting(Path file) {
        var pem = new ByteArrayInputStream(
                TextFile.read("CA file", file, ReadLimit.CERTIFICATES_AND_KEYS).getBytes(UTF_8));
        String invalid = "the CA file " + file + " must contain certificates in the PEM format, and nothing else";
        try {
            KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
            anchors.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
                anchors.setCertificateEntry("ca" + anchors.size(), certificate);
            }
            if (anchors.size() == 0) {
                throw new IllegalArgumentException(invalid);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(anchors);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException(invalid);
        }
    }

    @Override
    public HttpURLConnection createConnection(URI uri) {
        try {
            var connection = (HttpURLConnection) uri.toURL().openConnection();
            connection.setConnectTimeout(timeoutMillis / 6);
            connection.setReadTimeout(timeoutMillis);
            if (connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(this);
            }
            return connection;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Socket abortable(Socket socket) throws IOException {
        socket.setSoLinger(true, 0);
        return socket;
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        return abortable(tls.createSocket(plain, host, port, autoClose));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return abortable(tls.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        return abortable(tls.createSocket(host, port, local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return abortable(tls.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        return abortable(tls.createSocket(host, port, local, localPort));
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return tls.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return tls.getSupportedCipherSuites();
    }
}
