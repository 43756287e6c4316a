/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import org.apiguardian.api.API;

/**
 * TLS settings for one kind of connections. Immutable.
 *
 * @param files certificates, keys and revocations
 * @param rules requirements for the certificates of remote parties
 * @param protocols versions and cipher suites
 * @param selfSigned whether the certificate of this member is self-signed by {@link TlsProvider#selfSigned}. As other
 *     members have such certificates too, those of servers are not verified
 */
@API(status = API.Status.STABLE)
public record TlsSettings(TlsFiles files, CertificateRules rules, TlsProtocols protocols, boolean selfSigned) {
    /** No TLS. */
    public static final TlsSettings NONE =
            new TlsSettings(TlsFiles.NONE, CertificateRules.NONE, TlsProtocols.DEFAULTS, false);

    /** Returns the default settings for some files. */
    public static TlsSettings of(TlsFiles files) {
        return new TlsSettings(files, CertificateRules.NONE, TlsProtocols.DEFAULTS, false);
    }

    /**
     * Returns a copy for a self-signed certificate. It has no rules for the certificates of remote parties, as in etcd.
     *
     * @param value files of {@link TlsProvider#selfSigned}
     */
    public TlsSettings withSelfSigned(TlsFiles value) {
        return new TlsSettings(value, CertificateRules.NONE, protocols, true);
    }

    /**
     * Returns a copy with another value of {@link #rules}.
     *
     * @param value requirements for the certificates of remote parties
     */
    public TlsSettings withRules(CertificateRules value) {
        return new TlsSettings(files, value, protocols, selfSigned);
    }
}
