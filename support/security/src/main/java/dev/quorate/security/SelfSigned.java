/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CertificateHosts;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.slf4j.Logger;

/**
 * Creates the self-signed certificates of {@code --auto-tls} and {@code --peer-auto-tls}. They are kept on disk, so
 * that a restart does not change them. The curve is P-256 instead of the slower P-521 of etcd; clients do not depend on
 * it.
 */
final class SelfSigned {
    private static final Logger LOG = Logs.of(SelfSigned.class);
    private static final int SERIAL_BITS = 127;
    private static final int DAYS_OF_A_YEAR = 365;

    private SelfSigned() {}

    static TlsFiles in(Path folder, List<String> hosts, int years, long nowMillis) throws IOException {
        if (years <= 0) {
            throw new IOException("selfSignedCertValidity is invalid,it should be greater than 0");
        }
        Path cert = folder.resolve("cert.pem").toAbsolutePath();
        Path key = folder.resolve("key.pem").toAbsolutePath();
        if (!Files.exists(cert) || !Files.exists(key)) {
            DurableFiles.createPrivateDirectories(folder);
            make(cert, key, hosts, years, Instant.ofEpochMilli(nowMillis));
        }
        return new TlsFiles(cert.toString(), key.toString(), cert.toString(), key.toString(), "", "");
    }

    private static void make(Path cert, Path key, List<String> hosts, int years, Instant now) throws IOException {
        Instant end = now.plus((long) years * DAYS_OF_A_YEAR, ChronoUnit.DAYS);
        LOG.atWarn()
                .addKeyValue("certificate-validity-bound-not-after", end.toString())
                .log("automatically generate certificates");
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair pair = generator.generateKeyPair();
            // The key comes last, and an old one goes first: two files that exist always belong together.
            Files.deleteIfExists(key);
            Files.deleteIfExists(cert);
            // Unlike the key, clients may read the certificate.
            try (FileChannel file = FileChannel.open(cert, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                Channels.newOutputStream(file).write(pem("CERTIFICATE", certificate(pair, hosts, now, end)));
                file.force(true);
            }
            // PKCS #8 names the curve; SEC 1 does not always.
            DurableFiles.write(key, pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
            for (Path file : List.of(cert, key)) {
                LOG.atInfo().addKeyValue("path", file.toString()).log("created a certificate file");
            }
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot generate x509 certificate: " + e.getMessage(), e);
        }
    }

    /** Returns a certificate in DER (RFC 5280, 4.1). */
    private static byte[] certificate(KeyPair pair, List<String> hosts, Instant now, Instant end)
            throws IOException, GeneralSecurityException {
        X500Name name = new X500Name("O=etcd");
        AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
        V3TBSCertificateGenerator fields = new V3TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(new BigInteger(SERIAL_BITS, new SecureRandom())));
        fields.setSignature(algorithm);
        fields.setIssuer(name);
        fields.setStartDate(new Time(Date.from(now)));
        fields.setEndDate(new Time(Date.from(end)));
        fields.setSubject(name);
        fields.setSubjectPublicKeyInfo(
                SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded()));
        fields.setExtensions(extensions(hosts).generate());
        TBSCertificate content = fields.generateTBSCertificate();
        Signature signer = Signature.getInstance("SHA256withECDSA");
        signer.initSign(pair.getPrivate());
        signer.update(content.getEncoded(ASN1Encoding.DER));
        return new DERSequence(new ASN1Encodable[] {content, algorithm, new DERBitString(signer.sign())})
                .getEncoded(ASN1Encoding.DER);
    }

    private static ExtensionsGenerator extensions(List<String> hosts) throws IOException {
        ExtensionsGenerator builder = new ExtensionsGenerator();
        builder.addExtension(
                Extension.keyUsage,
                true,
                new KeyUsage(KeyUsage.keyEncipherment | KeyUsage.digitalSignature | KeyUsage.cRLSign));
        builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        GeneralName[] names = hosts.stream()
                .map(host -> host.isEmpty() ? "localhost" : host)
                .distinct()
                .map(host -> new GeneralName(
                        CertificateHosts.isAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
                .toArray(GeneralName[]::new);
        builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        return builder;
    }

    private static byte[] pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return ("-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n")
                .getBytes(StandardCharsets.US_ASCII);
    }
}
