/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.url;

import dev.quorate.api.security.AuthorityFile;
import dev.quorate.api.security.CertificateHosts;
import dev.quorate.spi.StoreOptions;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Adds etcd's check of the host to a trust manager. The JDK alone would accept a certificate that names the host only
 * in its common name.
 */
final class ServerTrust extends X509ExtendedTrustManager {
    private final X509TrustManager authorities;

    private ServerTrust(X509TrustManager authorities) {
        this.authorities = authorities;
    }

    /** Returns the source of the trust for each connection, which follows the file of authorities. */
    static Supplier<ServerTrust> of(StoreOptions.Tls options, System.Logger log) {
        X509TrustManager chosen = options.trust();
        Path file = options.authoritiesFile();
        if (chosen != null || file == null) {
            ServerTrust fixed = chosen == null ? trusting(null, null) : new ServerTrust(chosen);
            return () -> fixed;
        }
        try {
            AuthorityFile followed = new AuthorityFile(
                    file.toString(),
                    Files.isRegularFile(file),
                    () -> Pem.withCertificates(file),
                    warning -> log.log(System.Logger.Level.WARNING, warning),
                    note -> log.log(System.Logger.Level.INFO, note));
            return () -> trusting(followed.read(), file);
        } catch (IOException e) {
            throw Pem.unusable("the trusted authorities", file, e);
        }
    }

    private static ServerTrust trusting(@Nullable List<X509Certificate> trusted, @Nullable Path file) {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(trusted == null ? null : storeOf(trusted));
            return new ServerTrust((X509TrustManager) factory.getTrustManagers()[0]);
        } catch (IOException | GeneralSecurityException e) {
            throw Pem.unusable("the trusted authorities", file, e);
        }
    }

    private static KeyStore storeOf(List<X509Certificate> trusted) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (Certificate each : trusted) {
            store.setCertificateEntry("authority" + store.size(), each);
        }
        return store;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (authorities instanceof X509ExtendedTrustManager extended) {
            extended.checkServerTrusted(chain, type, engine);
        } else {
            authorities.checkServerTrusted(chain, type);
        }
        checkHost(chain, engine.getPeerHost());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        if (authorities instanceof X509ExtendedTrustManager extended) {
            extended.checkServerTrusted(chain, type, socket);
        } else {
            authorities.checkServerTrusted(chain, type);
        }
        SSLSession handshake = socket instanceof SSLSocket secured ? secured.getHandshakeSession() : null;
        checkHost(chain, handshake == null ? null : handshake.getPeerHost());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkHost(chain, null);
    }

    private static void checkHost(X509Certificate[] chain, @Nullable String host) throws CertificateException {
        if (host == null) {
            throw new CertificateException("tls: the remote host of the connection is unknown");
        }
        CertificateHosts.of(chain[0]).checkServer(host);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("a client accepts no connections");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, type);
    }
}
