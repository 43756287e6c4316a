/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.CommonName;
import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import java.io.IOException;
import java.security.cert.X509Certificate;
import org.apiguardian.api.API;

/** Certificates for connections to the members. */
@API(status = API.Status.INTERNAL)
public final class MemberTls {
    private static final String[] KEY_TYPES = {"EC", "RSA", "Ed25519", "EdDSA"};

    private MemberTls() {}

    /**
     * Loads the certificates.
     *
     * @param provider reads the files
     * @param certFile certificate of the proxy; empty for none. It must have no common name: members would use that
     *     name as the user of all requests
     * @param keyFile its private key
     * @param caFile authorities of the members; empty for those of the platform
     * @param verified whether certificates of members are verified
     * @throws IOException if a file is missing or malformed, or if the certificate has a common name
     */
    public static Tls.Credentials load(
            TlsProvider provider, String certFile, String keyFile, String caFile, boolean verified) throws IOException {
        Tls.Credentials tls = provider.loadClient(new TlsSettings(
                new TlsFiles(certFile, keyFile, "", "", caFile, ""),
                CertificateRules.NONE,
                TlsProtocols.DEFAULTS,
                !verified));
        String alias = tls.keys().chooseEngineClientAlias(KEY_TYPES, null, null);
        X509Certificate[] chain = alias == null ? null : tls.keys().getCertificateChain(alias);
        String name = chain == null ? "" : CommonName.of(chain[0]);
        if (!name.isEmpty()) {
            throw new IOException("cert has non empty Common Name (" + name + "): " + certFile);
        }
        return tls;
    }
}
