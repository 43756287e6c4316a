/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.url;

import dev.quorate.api.security.Der;
import dev.quorate.api.text.FailureText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads PEM files with the JDK alone, so that a client does not need Bouncy Castle. */
final class Pem {
    private static final Pattern CERTIFICATE = Pattern.compile("-----BEGIN CERTIFICATE-----([\\w+/=\\s]+)-----END");
    private static final Pattern KEY = Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([\\w+/=\\s]+)-----END");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 4;

    private Pem() {}

    static List<Certificate> certificates(Path file) throws IOException, GeneralSecurityException {
        List<Certificate> all = new ArrayList<>();
        Matcher block = CERTIFICATE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        while (block.find()) {
            all.add(CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(decode(block.group(1)))));
        }
        if (all.isEmpty()) {
            throw new IOException("the file has no certificate in PEM");
        }
        return all;
    }

    /** Reads the private key that belongs to a public one. */
    static PrivateKey key(Path file, PublicKey partner) throws IOException, GeneralSecurityException {
        Matcher block = KEY.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        if (!block.find()) {
            throw new IOException("the file has no unencrypted key in PEM: PKCS #1, PKCS #8 or SEC 1");
        }
        byte[] key = decode(block.group(2));
        if (block.group(1) != null) {
            // PKCS #8 is a version, the same algorithm as in the public key, and the key in its own format.
            ByteBuffer algorithm = Der.next(Der.next(ByteBuffer.wrap(partner.getEncoded())));
            key = element(
                            SEQUENCE,
                            ByteBuffer.wrap(new byte[] {2, 1, 0}),
                            element(SEQUENCE, algorithm),
                            element(OCTET_STRING, ByteBuffer.wrap(key)))
                    .array();
        }
        return KeyFactory.getInstance(partner.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(key));
    }

    /** Encodes an element of DER. */
    private static ByteBuffer element(int tag, ByteBuffer... parts) {
        int length = 0;
        for (ByteBuffer part : parts) {
            length += part.remaining();
        }
        int octets = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
        ByteBuffer encoded = ByteBuffer.allocate(2 + octets + length);
        encoded.put((byte) tag).put((byte) (octets == 0 ? length : 0x80 + octets));
        for (int i = octets - 1; i >= 0; i--) {
            encoded.put((byte) (length >> (8 * i)));
        }
        for (ByteBuffer part : parts) {
            encoded.put(part);
        }
        return encoded.flip();
    }

    private static byte[] decode(String text) throws IOException {
        try {
            return Base64.getMimeDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new IOException("the PEM block is malformed", e);
        }
    }

    static IllegalArgumentException unusable(String content, @Nullable Path file, Exception cause) {
        String reason = cause instanceof NoSuchFileException ? "no such file" : FailureText.of(cause);
        return new IllegalArgumentException(
                "cannot read " + content + " of " + (file == null ? "the platform" : file) + ": " + reason, cause);
    }
}
