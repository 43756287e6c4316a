/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.KeyText;
import java.util.HexFormat;

/** Percent-encoding of URLs. Source: Go 1.26, {@code net/url/url.go}. */
final class Escapes {
    private static final int ESCAPE_BYTES = 3;
    private static final char DELETE = 0x7F;
    private static final String UNESCAPED = "-._~!$&'()*+,;=:@/%";
    private static final HexFormat UPPER_HEX = HexFormat.of().withUpperCase();

    private Escapes() {}

    /** Returns the index of the first percent sign that two hexadecimal digits do not follow; -1 if there is none. */
    static int firstInvalid(Bytes escaped) {
        for (int i = 0; i < escaped.length(); i++) {
            if (escaped.at(i) == '%'
                    && (i + ESCAPE_BYTES > escaped.length()
                            || !HexFormat.isHexDigit(escaped.at(i + 1))
                            || !HexFormat.isHexDigit(escaped.at(i + 2)))) {
                return i;
            }
        }
        return -1;
    }

    /** Throws {@link IllegalArgumentException} with the text of Go if an escape is invalid. */
    static void check(Bytes escaped) {
        int at = firstInvalid(escaped);
        if (at >= 0) {
            Bytes escape = escaped.slice(at, Math.min(at + ESCAPE_BYTES, escaped.length()));
            throw new IllegalArgumentException("invalid URL escape " + KeyText.quoted(escape));
        }
    }

    /** Decodes valid escapes. A plus sign becomes {@code plus}: a space in a query, and itself in a path. */
    static Bytes decode(Bytes escaped, char plus) {
        byte[] decoded = new byte[escaped.length()];
        int length = 0;
        int i = 0;
        while (i < escaped.length()) {
            int next = escaped.at(i++);
            if (next == '%') {
                next = HexFormat.fromHexDigit(escaped.at(i)) << 4 | HexFormat.fromHexDigit(escaped.at(i + 1));
                i += 2;
            } else if (next == '+') {
                next = plus;
            }
            decoded[length++] = (byte) next;
        }
        return Bytes.wrap(decoded, 0, length);
    }

    /** Escapes the bytes that a path or query must not contain, one per character. Existing escapes stay. */
    static String complete(String part) {
        StringBuilder escaped = new StringBuilder(part.length());
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            if (c < DELETE && (Character.isLetterOrDigit(c) || UNESCAPED.indexOf(c) >= 0)) {
                escaped.append(c);
            } else {
                escaped.append('%').append(UPPER_HEX.toHexDigits((byte) c));
            }
        }
        return escaped.toString();
    }
}
