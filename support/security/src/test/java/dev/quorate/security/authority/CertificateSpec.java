/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security.authority;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;

/** Content of a certificate. Not thread-safe. */
public final class CertificateSpec {
    private static final int SIGNATURES = KeyUsage.digitalSignature | KeyUsage.keyEncipherment;

    String subject;
    final List<GeneralName> hosts = new ArrayList<>();
    final List<KeyPurposeId> purposes =
            new ArrayList<>(List.of(KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth));
    int usage = SIGNATURES;
    Duration start = Duration.ofHours(-1);
    Duration end = Duration.ofHours(24);
    String keyType = "EC";
    String signature = "SHA256withECDSA";

    private CertificateSpec(String commonName) {
        this.subject = "CN=" + commonName;
    }

    /** Creates a specification: valid now, for clients and servers, without host names. */
    public static CertificateSpec named(String commonName) {
        return new CertificateSpec(commonName);
    }

    /** Replaces the subject, such as {@code C=US+CN=name}; may be empty. */
    public CertificateSpec subject(String name) {
        subject = name;
        return this;
    }

    /** Adds host names, the first label of which may be {@code *}. */
    public CertificateSpec names(String... names) {
        for (String name : names) {
            hosts.add(new GeneralName(GeneralName.dNSName, name));
        }
        return this;
    }

    /** Adds IP addresses. */
    public CertificateSpec addresses(String... addresses) {
        for (String address : addresses) {
            hosts.add(new GeneralName(GeneralName.iPAddress, address));
        }
        return this;
    }

    /** Sets the period of validity, relative to now. */
    public CertificateSpec valid(Duration from, Duration until) {
        start = from;
        end = until;
        return this;
    }

    /** Sets the extended key usage; without a purpose, the certificate has no such extension. */
    public CertificateSpec purposes(KeyPurposeId... allowed) {
        purposes.clear();
        purposes.addAll(List.of(allowed));
        return this;
    }

    /** Sets the key usage, see {@link KeyUsage}; 0 for no such extension. */
    public CertificateSpec usage(int bits) {
        usage = bits;
        return this;
    }

    /** Sets the type of the key, such as {@code RSA}, {@code P-384} or {@code Ed25519}. */
    public CertificateSpec keyType(String type) {
        keyType = type;
        return this;
    }

    /** Sets the algorithm of the signature. */
    public CertificateSpec signature(String algorithm) {
        signature = algorithm;
        return this;
    }
}
