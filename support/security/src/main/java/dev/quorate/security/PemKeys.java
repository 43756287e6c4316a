/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.security.PemFiles;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;

/** Reads the keys of tokens. No error message contains a part of a key. */
final class PemKeys {
    private static final Set<String> PRIVATE_LABELS = Set.of("PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY");

    private PemKeys() {}

    /** A private key and the public key that belongs to it. */
    record Pair(PrivateKey privateKey, PublicKey publicKey) {
        /** Omits the keys, whose own texts may contain their numbers. */
        @Override
        public String toString() {
            return "Pair[" + publicKey.getAlgorithm() + "]";
        }
    }

    /** Returns the content of a file; empty if the path is empty. */
    static byte[] read(String file) throws IOException {
        return file.isEmpty() ? new byte[0] : ParsedFiles.read(file);
    }

    /** Reads the first object of a file with a private key: PKCS #1, PKCS #8 or SEC 1, not encrypted. */
    static Pair pair(byte... pem) throws IOException {
        PemFiles.Block block = first(pem);
        if (!PRIVATE_LABELS.contains(block.label())) {
            throw new IOException("the file contains no private key");
        }
        PrivateKey key;
        try {
            key = PemFiles.key(pem);
        } catch (IOException e) {
            throw malformed();
        }
        try {
            AsymmetricKeyParameter derived = publicOf(PrivateKeyFactory.createKey(key.getEncoded()));
            return new Pair(key, convert(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw malformed();
        }
    }

    private static AsymmetricKeyParameter publicOf(AsymmetricKeyParameter key) throws IOException {
        return switch (key) {
            case RSAPrivateCrtKeyParameters rsa ->
                new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
            case ECPrivateKeyParameters curve ->
                new ECPublicKeyParameters(
                        new FixedPointCombMultiplier()
                                .multiply(curve.getParameters().getG(), curve.getD()),
                        curve.getParameters());
            case Ed25519PrivateKeyParameters edwards -> edwards.generatePublicKey();
            default -> throw new IOException("the type of the private key is not supported");
        };
    }

    /** Reads the first object of a file with a public key or a certificate. */
    static PublicKey publicKey(byte... pem) throws IOException {
        PemFiles.Block block = first(pem);
        byte[] der = block.der().toArray();
        try {
            return convert(
                    switch (block.label()) {
                        case "CERTIFICATE", "X509 CERTIFICATE" -> keyOfCertificate(der);
                        case "PUBLIC KEY" -> SubjectPublicKeyInfo.getInstance(der);
                        case "RSA PUBLIC KEY" ->
                            new SubjectPublicKeyInfo(
                                    new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                                    der);
                        default -> throw new IOException("the file contains no public key");
                    });
        } catch (GeneralSecurityException | RuntimeException e) {
            throw malformed();
        }
    }

    private static PublicKey convert(SubjectPublicKeyInfo key) throws GeneralSecurityException, IOException {
        String oid = key.getAlgorithm().getAlgorithm().getId(); // the JDK knows the other types by their OIDs
        return KeyFactory.getInstance(oid.equals(X9ObjectIdentifiers.id_ecPublicKey.getId()) ? "EC" : oid)
                .generatePublic(new X509EncodedKeySpec(key.getEncoded()));
    }

    private static PemFiles.Block first(byte... pem) throws IOException {
        List<PemFiles.Block> blocks = PemFiles.blocks("invalid key", pem);
        if (blocks.isEmpty()) {
            throw PemFiles.failure("invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key", pem);
        }
        return blocks.getFirst();
    }

    /** Skips the other fields (RFC 5280, 4.1): Bouncy Castle rejects an empty issuer, which is irrelevant to a key. */
    private static SubjectPublicKeyInfo keyOfCertificate(byte... der) {
        ASN1Sequence fields =
                ASN1Sequence.getInstance(ASN1Sequence.getInstance(der).getObjectAt(0));
        boolean hasVersion = fields.getObjectAt(0) instanceof ASN1TaggedObject;
        return SubjectPublicKeyInfo.getInstance(fields.getObjectAt(hasVersion ? 6 : 5));
    }

    /** Returns an error without the exception of the parser, whose message may contain a part of the file. */
    private static IOException malformed() {
        return new IOException("invalid key: the PEM block is malformed or encrypted");
    }
}
