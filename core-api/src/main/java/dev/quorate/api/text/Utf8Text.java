/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/** Decodes the text that users supply, such as PEM files, passwords and rules. The JDK keeps a byte order mark. */
@API(status = API.Status.INTERNAL)
public final class Utf8Text {
    private Utf8Text() {}

    /**
     * Decodes UTF-8 strictly, {@linkplain #withoutMarks without byte order marks}.
     *
     * @throws IllegalArgumentException with the line and the remedy, but no part of the text, which may be a secret
     */
    public static String decode(byte[] content) {
        CharBuffer decoded = CharBuffer.allocate(content.length);
        boolean malformed = StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(content), decoded, true)
                .isError();
        String text = decoded.flip().toString();
        int zero = text.indexOf(0); // UTF-16 without a mark can be valid UTF-8
        if (malformed || zero >= 0) {
            long line = (text.substring(0, zero < 0 ? text.length() : zero) + ".")
                    .lines()
                    .count();
            throw new IllegalArgumentException("line " + line + (zero < 0 ? " is not valid UTF-8" : " has a zero byte")
                    + "; save the text as UTF-8");
        }
        return withoutMarks(text);
    }

    /** Drops a byte order mark at the start of any line, because files get concatenated. */
    public static String withoutMarks(String text) {
        return ("\n" + text).replace("\n\ufeff", "\n").replace("\r\ufeff", "\r").substring(1);
    }
}
