/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import dev.quorate.api.bytes.Bytes;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/** Keys as text that is safe to print, with the escapes of Go's {@code %q}. */
@API(status = API.Status.INTERNAL)
public final class KeyText {
    /** Characters that are escaped with a backslash and the letter at the same index of {@link #LETTERS}. */
    public static final String ESCAPED = "\u0007\b\f\n\r\t\u000b\\\"";

    public static final String LETTERS = "abfnrtv\\\"";

    private KeyText() {}

    /** Quotes bytes. Printable characters in UTF-8 stay as they are. */
    public static String quoted(Bytes bytes) {
        StringBuilder out = new StringBuilder(bytes.length() + 2).append('"');
        int at = 0;
        while (at < bytes.length()) {
            int length = sequence(bytes, at);
            if (length == 0) {
                hex(out.append("\\x"), bytes.at(at) & 0xFF, 2);
                at++;
            } else {
                append(out, bytes.slice(at, at + length).toUtf8().codePointAt(0));
                at += length;
            }
        }
        return out.append('"').toString();
    }

    /**
     * Returns a key or prefix for a message or a report. It is quoted only if it would otherwise be invisible, control
     * the terminal, or read as several words.
     */
    public static String of(Bytes key) {
        String text = key.toUtf8();
        String quoted = quoted(key);
        return quoted.equals('"' + text + '"') && !text.contains(" ") ? text : quoted;
    }

    /** Returns the length of the valid UTF-8 sequence at an index, or 0. */
    private static int sequence(Bytes bytes, int at) {
        int first = bytes.at(at) & 0xFF;
        int length = first < 0x80 ? 1 : first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
        if (length == 1) {
            return 1;
        }
        if (first < 0xC2 || at + length > bytes.length()) {
            return 0;
        }
        Bytes encoded = bytes.slice(at, at + length);
        String decoded = encoded.toUtf8();
        return decoded.codePointCount(0, decoded.length()) == 1
                        && Bytes.wrap(decoded.getBytes(StandardCharsets.UTF_8)).equals(encoded)
                ? length
                : 0;
    }

    private static void append(StringBuilder out, int character) {
        int escape = character < 0x80 ? ESCAPED.indexOf(character) : -1;
        if (escape >= 0) {
            out.append('\\').append(LETTERS.charAt(escape));
        } else if (isPrintable(character)) {
            out.appendCodePoint(character);
        } else if (character < 0x80) {
            hex(out.append("\\x"), character, 2);
        } else if (character < 0x10000) {
            hex(out.append("\\u"), character, 4);
        } else {
            hex(out.append("\\U"), character, 8);
        }
    }

    private static boolean isPrintable(int character) {
        if (character < 0x7F) {
            return character >= ' ';
        }
        return switch (Character.getType(character)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.PRIVATE_USE,
                    Character.UNASSIGNED,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SPACE_SEPARATOR -> false;
            default -> true;
        };
    }

    private static void hex(StringBuilder out, int value, int digits) {
        for (int shift = (digits - 1) * 4; shift >= 0; shift -= 4) {
            out.append(Character.forDigit((value >> shift) & 0xF, 16));
        }
    }
}
