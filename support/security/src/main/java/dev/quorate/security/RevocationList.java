/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.text.ReadLimit;
import java.io.File;
import java.io.IOException;
import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.x509.CertificateList;
import org.bouncycastle.asn1.x509.TBSCertList;

/**
 * File with revoked certificates in DER, which is read for each connection. As in etcd, neither the signature nor the
 * issuer of the list is checked: it revokes serial numbers of all authorities. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/transport/listener_tls.go}, {@code checkCRL}.
 */
final class RevocationList {
    private final ParsedFiles<Set<BigInteger>> serials;

    /**
     * Creates the list. As in etcd, the file may appear later.
     *
     * @throws IOException if the file exceeds its size limit
     */
    RevocationList(String file) throws IOException {
        ReadLimit limit = ReadLimit.REVOCATION_LIST;
        if (new File(file).length() > limit.bytes()) {
            throw new IOException("cannot read the revocation list " + file + ": " + limit.exceeded());
        }
        serials = new ParsedFiles<>(List.of(file), limit, contents -> parse(contents.get(0)));
    }

    private static Set<BigInteger> parse(byte[] content) throws IOException {
        Set<BigInteger> revoked = new HashSet<>();
        try (ASN1InputStream der = new ASN1InputStream(content)) {
            CertificateList list = CertificateList.getInstance(der.readObject());
            if (list == null) {
                throw new IOException("no content found");
            }
            for (TBSCertList.CRLEntry entry : list.getRevokedCertificates()) {
                revoked.add(entry.getUserCertificate().getValue());
            }
        } catch (ClassCastException | IllegalArgumentException | IllegalStateException e) {
            throw new IOException("malformed data: " + e.getMessage(), e);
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
