/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import javax.security.auth.x500.X500Principal;
import org.apiguardian.api.API;

/**
 * The common name of a certificate, which identifies a user or a member. It is read from the encoded subject, because
 * the text form of the JDK depends on the string type and on the version of Java.
 *
 * <p>Source: Go 1.26, {@code crypto/x509/parser.go}, {@code crypto/x509/pkix/pkix.go}.
 */
@API(status = API.Status.INTERNAL)
public final class CommonName {
    private static final ByteBuffer ATTRIBUTE_TYPE = ByteBuffer.wrap(new byte[] {0x55, 4, 3}); // 2.5.4.3
    private static final int UTF8_STRING = 12;
    private static final int NUMERIC_STRING = 18;
    private static final int PRINTABLE_STRING = 19;
    private static final int T61_STRING = 20;
    private static final int IA5_STRING = 22;
    private static final int BMP_STRING = 30;

    private CommonName() {}

    /** Returns the common name of a certificate; empty if there is none. Like Go, prefers the last one. */
    public static String of(X509Certificate certificate) {
        return of(certificate.getSubjectX500Principal());
    }

    /** A subject is a sequence of parts, a part is a set of attributes, and an attribute is a type and a value. */
    static String of(X500Principal subject) {
        String name = "";
        ByteBuffer parts = Der.next(ByteBuffer.wrap(subject.getEncoded()));
        while (parts.hasRemaining()) {
            ByteBuffer attributes = Der.next(parts);
            while (attributes.hasRemaining()) {
                ByteBuffer attribute = Der.next(attributes);
                if (Der.next(attribute).equals(ATTRIBUTE_TYPE)) {
                    name = text(attribute);
                }
            }
        }
        return name;
    }

    private static String text(ByteBuffer element) {
        int tag = element.get(element.position());
        ByteBuffer content = Der.next(element);
        return switch (tag) {
            case UTF8_STRING -> StandardCharsets.UTF_8.decode(content).toString();
            case NUMERIC_STRING, PRINTABLE_STRING, T61_STRING, IA5_STRING ->
                StandardCharsets.ISO_8859_1.decode(content).toString();
            case BMP_STRING -> StandardCharsets.UTF_16BE.decode(content).toString();
            default -> ""; // Go refuses such a certificate
        };
    }
}
