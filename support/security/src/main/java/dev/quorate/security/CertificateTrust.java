/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CertificateHosts;
import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.CommonName;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Trusts certificates that are signed by a trusted authority, are valid for the remote host and comply with the rules
 * of the configuration. Reads files and looks up names, so it must not be called on an event loop. A server must use an
 * {@link SSLEngine}, and a client an engine or an {@link SSLSocket}: these know the remote host. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/transport/listener.go}, {@code listener_tls.go}.
 */
final class CertificateTrust extends X509ExtendedTrustManager {
    private static final String ENGINE_REQUIRED = "tls: certificates can be verified only for an SSLEngine";

    private final Authorities.@Nullable Source authorities;
    private final CertificateRules rules;
    private final @Nullable RevocationList revoked;
    private final CertificateHosts.Resolver resolver;

    /**
     * Creates a trust manager.
     *
     * @param authorities trusted authorities; null to accept any server certificate, because the certificates of
     *     {@code --peer-auto-tls} are self-signed
     * @param rules further requirements
     * @param revoked revoked client certificates; null for none
     * @param resolver looks up names
     */
    CertificateTrust(
            Authorities.@Nullable Source authorities,
            CertificateRules rules,
            @Nullable RevocationList revoked,
            CertificateHosts.Resolver resolver) {
        this.authorities = authorities;
        this.rules = rules;
        this.revoked = revoked;
        this.resolver = resolver;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (authorities == null) {
            throw new CertificateException("x509: certificate signed by unknown authority");
        }
        authorities.read().verify(chain, Authorities.Purpose.CLIENT);
        checkRules(chain[0]);
        if (rules.clientAddress()) {
            CertificateHosts.of(chain[0]).checkClient(requireHost(engine.getPeerHost()), resolver);
        }
        if (revoked != null) {
            revoked.check(chain);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkServer(chain, engine.getPeerHost());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        SSLSession handshake = socket instanceof SSLSocket secured ? secured.getHandshakeSession() : null;
        checkServer(chain, handshake == null ? null : handshake.getPeerHost());
    }

    private void checkServer(X509Certificate[] chain, @Nullable String host) throws CertificateException {
        if (authorities != null) {
            authorities.read().verify(chain, Authorities.Purpose.SERVER);
            CertificateHosts.of(chain[0])
                    .checkServer(rules.serverName().isEmpty() ? requireHost(host) : rules.serverName());
        }
        checkRules(chain[0]);
    }

    private static String requireHost(@Nullable String host) throws CertificateException {
        if (host == null) {
            throw new CertificateException("tls: the remote host of the connection is unknown");
        }
        return host;
    }

    private void checkRules(X509Certificate certificate) throws CertificateException {
        boolean allowed = (rules.commonNames().isEmpty() || rules.commonNames().contains(CommonName.of(certificate)))
                && (rules.hosts().isEmpty() || isValidForOneOf(certificate));
        if (!allowed) {
            throw new CertificateException("client certificate authentication failed");
        }
    }

    private boolean isValidForOneOf(X509Certificate certificate) throws CertificateException {
        CertificateHosts hosts = CertificateHosts.of(certificate);
        return rules.hosts().stream().anyMatch(hosts::includes);
    }

    /** Returns the file of the authorities; empty if there is none. */
    String authoritiesFile() {
        return authorities == null ? "" : authorities.file();
    }

    /** Reads the authorities of that file. */
    Authorities fileAuthorities() {
        return authorities == null || authorities.file().isEmpty()
                ? new Authorities(List.of(), "")
                : authorities.read();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities == null
                ? new X509Certificate[0]
                : authorities.read().trusted().toArray(X509Certificate[]::new);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        throw new CertificateException(ENGINE_REQUIRED);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException(ENGINE_REQUIRED);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException(ENGINE_REQUIRED);
    }
}
