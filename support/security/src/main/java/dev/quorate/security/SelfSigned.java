/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.CertificateHosts;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.files.DurableFiles;
import dev.quorate.log.Logs;
import java.io.IOException;
import java.io.StringWriter;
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
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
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
        return new TlsFiles(cert.toString(), key.toString(), cert.toString(), key.toString(), "", "", false, true);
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
            try (FileChannel file = FileChannel.open(cert, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                Channels.newOutputStream(file).write(pem(certificate(pair, hosts, now, end))); // clients may read it
                file.force(true);
            }
            // PKCS #8 names the curve; SEC 1 does not always.
            DurableFiles.write(key, pem(new JcaPKCS8Generator(pair.getPrivate(), null)));
            for (Path file : List.of(cert, key)) {
                LOG.atInfo().addKeyValue("path", file.toString()).log("created a certificate file");
            }
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot generate x509 certificate: " + e.getMessage(), e);
        }
    }

    private static X509CertificateHolder certificate(KeyPair pair, List<String> hosts, Instant now, Instant end)
            throws IOException, OperatorCreationException {
        X500Name name = new X500Name("O=etcd");
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                name,
                new BigInteger(SERIAL_BITS, new SecureRandom()),
                Date.from(now),
                Date.from(end),
                name,
                pair.getPublic());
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
        return builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()));
    }

    private static byte[] pem(Object content) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }
}
