/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import java.io.IOException;
import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.cert.X509CRLEntryHolder;
import org.bouncycastle.cert.X509CRLHolder;

/**
 * File with revoked certificates in DER, which is read for each connection. As in etcd, neither the signature nor the
 * issuer of the list is checked: it revokes serial numbers of all authorities. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/transport/listener_tls.go}, {@code checkCRL}.
 */
final class RevocationList {
    private final ParsedFiles<Set<BigInteger>> serials;

    RevocationList(String file) {
        serials = new ParsedFiles<>(List.of(file), contents -> parse(contents.get(0)));
    }

    private static Set<BigInteger> parse(byte[] content) throws IOException {
        Set<BigInteger> revoked = new HashSet<>();
        for (Object entry : new X509CRLHolder(content).getRevokedCertificates()) {
            revoked.add(((X509CRLEntryHolder) entry).getSerialNumber());
        }
        return revoked;
    }

    /**
     * Checks all certificates that a client has sent.
     *
     * @throws CertificateException if one of them is revoked, or if the file cannot be read
     */
    void check(X509Certificate... chain) throws CertificateException {
        Set<BigInteger> revoked;
        try {
            revoked = serials.get();
        } catch (IOException e) {
            throw new CertificateException("x509: cannot read the revocation list: " + e.getMessage(), e);
        }
        for (X509Certificate certificate : chain) {
            if (revoked.contains(certificate.getSerialNumber())) {
                throw new CertificateException("transport: certificate serial "
                        + certificate.getSerialNumber().toString(16) + " revoked");
            }
        }
    }
}
