/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Reads the parts of a JSON value whose syntax {@link JsonScanner} has checked. Not thread-safe. */
final class JsonReader {
    /** Length of an escape sequence such as {@code \\u00e9}. */
    private static final int ESCAPE_LENGTH = 6;

    private final Bytes text;
    private int position;

    /** Creates a reader for a valid value, which may have spaces around it. */
    JsonReader(Bytes text) {
        this.text = text;
    }

    /** Skips spaces, and returns the index of the next token. */
    int next() {
        while (position < text.length() && text.at(position) <= ' ') {
            position++;
        }
        return position;
    }

    /** Returns the first character of the next token. */
    char peek() {
        return (char) text.at(next());
    }

    /** Reads the next token if it is this character. */
    boolean take(char expected) {
        boolean found = peek() == expected;
        if (found) {
            position++;
        }
        return found;
    }

    /** Reads a literal or a number. */
    String word() {
        int start = next();
        while (position < text.length() && isWordPart(text.at(position))) {
            position++;
        }
        return text.slice(start, position).toUtf8();
    }

    private static boolean isWordPart(byte part) {
        return Character.isLetterOrDigit(part) || part == '-' || part == '+' || part == '.';
    }

    /**
     * Reads a string.
     *
     * @return its content in UTF-8; shares the array of the request if the string has no escape sequences
     * @throws JsonException if it has invalid characters, which the syntax of JSON permits
     */
    Bytes string() {
        int quote = next();
        position++;
        int start = position;
        while (text.at(position) != '"' && text.at(position) != '\\') {
            position++;
        }
        Bytes plain = text.slice(start, position);
        if (text.at(position) == '"') {
            position++;
            return checkUtf8(plain, quote);
        }
        ByteArrayOutputStream content = new ByteArrayOutputStream(2 * plain.length());
        content.write(plain.sharedArray(), plain.sharedOffset(), plain.length());
        while (text.at(position) != '"') {
            if (text.at(position) == '\\') {
                byte[] character = escaped(quote).getBytes(StandardCharsets.UTF_8);
                content.write(character, 0, character.length);
            } else {
                content.write(text.at(position++));
            }
        }
        position++;
        return checkUtf8(Bytes.wrap(content.toByteArray()), quote);
    }

    private Bytes checkUtf8(Bytes content, int quote) {
        for (int i = 0; i < content.length(); i++) {
            if (content.at(i) < 0) {
                try {
                    ByteBuffer bytes = ByteBuffer.wrap(content.sharedArray(), content.sharedOffset(), content.length());
                    StandardCharsets.UTF_8.newDecoder().decode(bytes);
                    return content;
                } catch (CharacterCodingException e) {
                    throw syntaxError(quote, "invalid UTF-8 in string");
                }
            }
        }
        return content;
    }

    private String escaped(int quote) {
        char kind = (char) text.at(position + 1);
        int simple = "bfnrt\\/\"".indexOf(kind);
        if (simple >= 0) {
            position += 2;
            return "\b\f\n\r\t\\/\"".substring(simple, simple + 1);
        }
        char first = unicode();
        if (!Character.isSurrogate(first)) {
            return String.valueOf(first);
        }
        if (text.length() - position < ESCAPE_LENGTH) {
            throw new JsonException("proto: unexpected EOF");
        }
        String next = text.slice(position, position + ESCAPE_LENGTH).toUtf8();
        if (next.startsWith("\\u")) {
            char second = unicode();
            if (Character.isSurrogatePair(first, second)) {
                return new String(new char[] {first, second});
            }
        }
        String quoted = next.replace("\\", "\\\\").replace("\"", "\\\"");
        throw syntaxError(quote, "invalid escape code \"" + quoted + "\" in string");
    }

    private char unicode() {
        char character = (char) Integer.parseInt(
                text.slice(position + 2, position + ESCAPE_LENGTH).toUtf8(), 16);
        position += ESCAPE_LENGTH;
        return character;
    }

    /** Skips a value. */
    void skip() {
        position = new JsonScanner().endOfValue(text.sharedArray(), offset(next()), offset(text.length()));
        position = position < 0 ? text.length() : position - text.sharedOffset();
    }

    private int offset(int index) {
        return text.sharedOffset() + index;
    }

    /**
     * Returns the source of the token at an index, for error messages. For an object or array, this is its opening
     * bracket.
     */
    String tokenAt(int index) {
        if (text.at(index) == '{' || text.at(index) == '[') {
            return text.slice(index, index + 1).toUtf8();
        }
        int after = position;
        position = index;
        skip();
        String token = text.slice(index, position).toUtf8();
        position = after;
        return token;
    }

    /** Returns the error for a value that does not fit, with the text of protobuf-go. */
    JsonException error(int index, String problem) {
        return new JsonException("proto: (" + place(index) + "): " + problem);
    }

    /** Returns the error for a token at a place where the message has another type of token. */
    JsonException syntaxError(int index, String problem) {
        return new JsonException("proto: syntax error (" + place(index) + "): " + problem);
    }

    private String place(int index) {
        String before = text.slice(0, index).toUtf8();
        int line = before.lastIndexOf('\n') + 1;
        return String.format(
                Locale.ROOT,
                "line %d:%d",
                before.chars().filter(c -> c == '\n').count() + 1,
                before.codePointCount(line, before.length()) + 1);
    }
}
