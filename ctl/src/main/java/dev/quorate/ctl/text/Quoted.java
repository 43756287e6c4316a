/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.ctl.io.ByteText;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/** Strings in double quotes with Go's escapes, as {@code %q} prints them. */
@API(status = API.Status.INTERNAL)
public final class Quoted {
    private static final String ESCAPED = "\u0007\b\f\n\r\t\u000b\\\"";
    private static final String LETTERS = "abfnrtv\\\"";

    private Quoted() {}

    /** Quotes text. */
    public static String of(String text) {
        return of(Bytes.utf8(text));
    }

    /** Quotes bytes. Printable characters in UTF-8 stay as they are. */
    public static String of(Bytes bytes) {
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
     * Returns a key or prefix for the commands that etcdctl lacks. It is quoted only if it would otherwise be
     * invisible, control the terminal, or read as several words.
     */
    public static String key(Bytes key) {
        String text = key.toUtf8();
        String quoted = of(key);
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
        int simple = LETTERS.indexOf(kind);
        if (simple >= 0) {
            out.append(ESCAPED.charAt(simple));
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
