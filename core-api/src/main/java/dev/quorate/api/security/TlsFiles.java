/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import org.apiguardian.api.API;

/**
 * Files with certificates, keys and revocations. An empty path means that the file is not configured. All of them are
 * read again for each connection.
 *
 * @param certFile server certificate in PEM, followed by its intermediate certificates
 * @param keyFile private key of {@code certFile} in PEM: PKCS #1, PKCS #8 or SEC 1, not encrypted
 * @param clientCertFile certificate for outgoing connections; if empty, {@code certFile} is used
 * @param clientKeyFile private key of {@code clientCertFile}
 * @param trustedCaFile trusted certificate authorities in PEM; if empty, those of the platform
 * @param crlFile revoked certificates in DER; if empty, none is revoked. Without a readable file, no client certificate
 *     is accepted
 */
@API(status = API.Status.STABLE)
public record TlsFiles(
        String certFile,
        String keyFile,
        String clientCertFile,
        String clientKeyFile,
        String trustedCaFile,
        String crlFile) {
    /** No TLS. */
    public static final TlsFiles NONE = new TlsFiles("", "", "", "", "", "");

    /**
     * Returns whether neither certificate nor key is configured.
     *
     * @return true if TLS is not possible
     */
    public boolean isEmpty() {
        return certFile.isEmpty() && keyFile.isEmpty();
    }
}
