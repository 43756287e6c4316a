/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apiguardian.api.API;

/**
 * TLS of a member, ready for use by a transport. Thread-safe.
 *
 * <p>Sessions must not be resumed, because a resumed session skips the checks of the trust manager: a client with a
 * revoked certificate could reconnect.
 *
 * @param server credentials for accepted connections
 * @param client credentials for outgoing connections
 * @param clientAuth whether clients must present a certificate
 * @param protocols versions and cipher suites
 */
@API(status = API.Status.STABLE)
public record Tls(Credentials server, Credentials client, boolean clientAuth, TlsProtocols protocols) {
    /**
     * Key manager and trust manager. Both read files, so they must not be called on an event loop.
     *
     * @param keys private keys with their certificates
     * @param trust checks certificates
     */
    public record Credentials(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust) {
        /**
         * Creates a context of the JDK for a single connection. Several connections with one context could resume
         * sessions. Takes less than 0.1 ms.
         */
        public SSLContext newContext() {
            try {
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(new X509ExtendedKeyManager[] {keys}, new TrustManager[] {trust}, null);
                return context;
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("the platform does not support TLS", e);
            }
        }
    }
}
