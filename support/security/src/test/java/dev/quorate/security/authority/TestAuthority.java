/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security.authority;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Certificate authority that writes its certificates as files into a directory. Not thread-safe. */
public final class TestAuthority {
    private static final int RSA_BITS = 2048;

    private final Path folder;
    private final KeyPair keys;
    private final List<X509CertificateHolder> chain; // empty for a root
    private final X509CertificateHolder certificate;
    private long serial = 1000;

    private TestAuthority(
            Path folder, KeyPair keys, X509CertificateHolder certificate, List<X509CertificateHolder> chain) {
        this.folder = folder;
        this.keys = keys;
        this.certificate = certificate;
        this.chain = chain;
    }

    /** Creates an authority that signs its own certificate. */
    public static TestAuthority create(Path folder, String name) {
        return create(folder, CertificateSpec.named(name).purposes().valid(Duration.ofDays(-30), Duration.ofDays(30)));
    }

    /** Creates an authority that signs its own certificate. */
    public static TestAuthority create(Path folder, CertificateSpec spec) {
        KeyPair keys = newKeys("EC");
        spec.usage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
        X500Name name = subjectOf(spec);
        return new TestAuthority(folder, keys, sign(spec, keys, name, keys, BigInteger.ONE, true), List.of());
    }

    /** Creates an authority with the key of this one, and a new certificate that it signs itself. */
    public TestAuthority renewed(CertificateSpec spec) {
        spec.usage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
        return new TestAuthority(folder, keys, sign(spec, keys, subjectOf(spec), keys, nextSerial(), true), List.of());
    }

    /** Creates an authority whose certificate is signed by this one. */
    public TestAuthority subordinate(String name) {
        KeyPair pair = newKeys("EC");
        CertificateSpec spec = CertificateSpec.named(name).purposes().usage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
        X509CertificateHolder signed = sign(spec, pair, certificate.getSubject(), keys, nextSerial(), true);
        return new TestAuthority(folder, pair, signed, List.of(signed));
    }

    /** Writes the certificate of the authority in PEM. */
    public Path write(String file) {
        Path path = folder.resolve(file);
        writePem(path, List.of(certificate));
        return path;
    }

    /** Creates a certificate with a new key: {@code NAME.crt} and {@code NAME.key}. Existing files are replaced. */
    public TestCertificate issue(String name, CertificateSpec spec) {
        KeyPair pair = newKeys(spec.keyType);
        BigInteger number = nextSerial();
        List<X509CertificateHolder> certificates = new ArrayList<>();
        certificates.add(sign(spec, pair, certificate.getSubject(), keys, number, false));
        certificates.addAll(chain);
        return write(name, pair, certificates, number);
    }

    /** Creates a certificate that no authority has signed. */
    public static TestCertificate selfSigned(Path folder, String name, CertificateSpec spec) {
        KeyPair pair = newKeys("EC");
        X500Name subject = subjectOf(spec);
        X509CertificateHolder signed = sign(spec, pair, subject, pair, BigInteger.TEN, false);
        return new TestAuthority(folder, pair, signed, List.of()).write(name, pair, List.of(signed), BigInteger.TEN);
    }

    private TestCertificate write(
            String name, KeyPair pair, List<X509CertificateHolder> certificates, BigInteger number) {
        Path cert = folder.resolve(name + ".crt");
        Path key = folder.resolve(name + ".key");
        writePem(cert, certificates);
        try {
            writePem(key, List.of(new JcaPKCS8Generator(pair.getPrivate(), null)));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return new TestCertificate(cert, key, number);
    }

    /** Writes a list of revoked serial numbers in DER. */
    public Path revoke(String file, BigInteger... serials) {
        Instant now = Instant.now();
        X509v2CRLBuilder builder = new X509v2CRLBuilder(certificate.getSubject(), Date.from(now));
        builder.setNextUpdate(Date.from(now.plus(Duration.ofDays(1))));
        for (BigInteger revoked : serials) {
            builder.addCRLEntry(revoked, Date.from(now), CRLReason.keyCompromise);
        }
        Path path = folder.resolve(file);
        try {
            var utils = new JcaX509ExtensionUtils();
            builder.addExtension(
                    Extension.authorityKeyIdentifier, false, utils.createAuthorityKeyIdentifier(keys.getPublic()));
            builder.addExtension(Extension.cRLNumber, false, new org.bouncycastle.asn1.x509.CRLNumber(BigInteger.ONE));
            Files.write(
                    path,
                    builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()))
                            .getEncoded());
        } catch (IOException | OperatorCreationException | GeneralSecurityException e) {
            throw new AssertionError(e);
        }
        return path;
    }

    private static X500Name subjectOf(CertificateSpec spec) {
        return spec.subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(spec.subject);
    }

    private BigInteger nextSerial() {
        return BigInteger.valueOf(serial++);
    }

    private static KeyPair newKeys(String type) {
        try {
            boolean curve = type.startsWith("P-");
            KeyPairGenerator generator = KeyPairGenerator.getInstance(curve ? "EC" : type);
            if (curve) {
                generator.initialize(Integer.parseInt(type.substring(2)));
            } else if (!type.equals("Ed25519")) {
                generator.initialize(type.equals("RSA") ? RSA_BITS : 256);
            }
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static X509CertificateHolder sign(
            CertificateSpec spec,
            KeyPair subject,
            X500Name issuer,
            KeyPair issuerKeys,
            BigInteger serial,
            boolean authority) {
        Instant now = Instant.now();
        var builder = new JcaX509v3CertificateBuilder(
                issuer,
                serial,
                Date.from(now.plus(spec.start)),
                Date.from(now.plus(spec.end)),
                subjectOf(spec),
                subject.getPublic());
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(authority));
            if (spec.usage != 0) {
                builder.addExtension(Extension.keyUsage, true, new KeyUsage(spec.usage));
            }
            if (!spec.purposes.isEmpty()) {
                builder.addExtension(
                        Extension.extendedKeyUsage,
                        false,
                        new ExtendedKeyUsage(spec.purposes.toArray(KeyPurposeId[]::new)));
            }
            if (!spec.hosts.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(spec.hosts.toArray(GeneralName[]::new)));
            }
            return builder.build(new JcaContentSignerBuilder(spec.signature).build(issuerKeys.getPrivate()));
        } catch (IOException | OperatorCreationException e) {
            throw new AssertionError(e);
        }
    }

    private static void writePem(Path file, List<?> objects) {
        try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(file))) {
            for (Object object : objects) {
                writer.writeObject(object);
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
