/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.KeyText;
import org.apiguardian.api.API;

/** Strings in double quotes with Go's escapes, as {@code %q} prints them. */
@API(status = API.Status.INTERNAL)
public final class Quoted {
    private Quoted() {}

    /** Quotes text. */
    public static String of(String text) {
        return of(Bytes.utf8(text));
    }

    /** Quotes bytes. Printable characters in UTF-8 stay as they are. */
    public static String of(Bytes bytes) {
        return KeyText.quoted(bytes);
    }

    /**
     * Reads a string in double quotes at the start of a raw string.
     *
     * @param raw one character per byte
     * @param start index of the opening quote
     * @return the content, also as a raw string, and the index after the closing quote
     * @throws IllegalArgumentException if there is no complete string or an escape is invalid
     */
    public static Unquoted read(String raw, int start) {
        if (start >= raw.length() || raw.charAt(start) != '"') {
            throw new IllegalArgumentException("expected quoted string");
        }
        StringBuilder out = new StringBuilder();
        int at = start + 1;
        while (at < raw.length()) {
            char next = raw.charAt(at);
            if (next == '"') {
                return new Unquoted(out.toString(), at + 1);
            } else if (next == '\\') {
                at = unescape(raw, at + 1, out);
            } else {
                out.append(next);
                at++;
            }
        }
        throw new IllegalArgumentException("unexpected EOF");
    }

    private static int unescape(String raw, int at, StringBuilder out) {
        if (at >= raw.length()) {
            throw new IllegalArgumentException("unexpected EOF");
        }
        char kind = raw.charAt(at);
        int simple = KeyText.LETTERS.indexOf(kind);
        if (simple >= 0) {
            out.append(KeyText.ESCAPED.charAt(simple));
            return at + 1;
        }
        return switch (kind) {
            case 'x' -> {
                out.append((char) digits(raw, at + 1, 2, 16));
                yield at + 3;
            }
            case 'u', 'U' -> {
                int length = kind == 'u' ? 4 : 8;
                out.append(ByteText.encode(Character.toString(digits(raw, at + 1, length, 16))));
                yield at + 1 + length;
            }
            case '0', '1', '2', '3', '4', '5', '6', '7' -> {
                out.append((char) (digits(raw, at, 3, 8) & 0xFF));
                yield at + 3;
            }
            default -> throw new IllegalArgumentException("invalid syntax");
        };
    }

    private static int digits(String raw, int at, int count, int radix) {
        if (at + count > raw.length()) {
            throw new IllegalArgumentException("invalid syntax");
        }
        try {
            int value = Integer.parseInt(raw.substring(at, at + count), radix);
            if (value >= 0 && value <= Character.MAX_CODE_POINT) {
                return value;
            }
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("invalid syntax", e);
        }
        throw new IllegalArgumentException("invalid syntax");
    }

    /**
     * Content of a string that was in quotes.
     *
     * @param raw the content, one character per byte
     * @param end index after the closing quote
     */
    public record Unquoted(String raw, int end) {}
}
