/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.route;

import dev.quorate.api.bytes.LosslessUtf8;
import java.util.Locale;
import org.apiguardian.api.API;

/** Writes JSON strings as Go's {@code encoding/json} does. */
@API(status = API.Status.INTERNAL)
public final class Json {
    private static final int FIRST_PRINTABLE = 0x20;

    private Json() {}

    /**
     * Returns a string with quotation marks and escape sequences.
     *
     * @param text the string
     * @return the JSON value
     */
    public static String quote(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"' -> quoted.append("\\\"");
                case '\\' -> quoted.append("\\\\");
                case '\n' -> quoted.append("\\n");
                case '\r' -> quoted.append("\\r");
                case '\t' -> quoted.append("\\t");
                // Go escapes these, so that JSON can be embedded in HTML.
                case '<', '>', '&', '\u2028', '\u2029' -> quoted.append(unicode(c));
                default -> {
                    if (c < FIRST_PRINTABLE) {
                        quoted.append(unicode(c));
                    } else if (LosslessUtf8.isRawByte(text, i)) {
                        quoted.append("\\ufffd");
                    } else {
                        quoted.append(c);
                    }
                }
            }
        }
        return quoted.append('"').toString();
    }

    private static String unicode(char c) {
        return String.format(Locale.ROOT, "\\u%04x", (int) c);
    }
}
