/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * Pull parser for JSON objects.
 *
 * <p>Malformed JSON and unexpected types always cause an {@link IllegalArgumentException}, and no other exception, even
 * for hostile input. Not thread-safe.
 */
final class JsonReader {
    private static final int DEPTH_MAX = 64;

    private final String text;
    private int at;
    private boolean started;
    private String name = "";

    JsonReader(Bytes json) {
        this(json.toUtf8());
        expect('{');
    }

    private JsonReader(String text) {
        this.text = text;
    }

    /** Splits an array into the JSON of its elements. */
    static List<Bytes> elements(Bytes json) {
        JsonReader reader = new JsonReader(json.toUtf8());
        List<Bytes> elements = new ArrayList<>();
        reader.list(() -> {
            reader.skipWhitespace();
            int from = reader.at;
            reader.skip();
            elements.add(Bytes.utf8(reader.text.substring(from, reader.at)));
        });
        reader.skipWhitespace();
        if (reader.at != reader.text.length()) {
            throw reader.malformed("unexpected characters after the end");
        }
        return elements;
    }

    /** Moves to the next field. Returns false at the end of the object; fails if more text follows. */
    boolean next() {
        char c = peek();
        if (c == '}') {
            at++;
            skipWhitespace();
            if (at != text.length()) {
                throw malformed("unexpected characters after the end");
            }
            return false;
        }
        if (started) {
            expect(',');
        }
        started = true;
        skipWhitespace();
        name = text();
        expect(':');
        return true;
    }

    String name() {
        return name;
    }

    boolean bool() {
        if (isNull()) {
            return false;
        }
        if (literal("true")) {
            return true;
        }
        if (literal("false")) {
            return false;
        }
        throw malformed("expected a boolean");
    }

    /** Reads an unsigned number. Like Go, reads null as 0. */
    long number() {
        return isNull() ? 0 : digits();
    }

    /** Reads a number that may be negative. Like Go, reads null as 0. */
    long signedNumber() {
        if (peek() != '-') {
            return number();
        }
        at++;
        return -digits();
    }

    /** Returns the JSON of a nested object. Like Go, reads null as an empty object. */
    Bytes object() {
        if (isNull()) {
            return Bytes.utf8("{}");
        }
        skipWhitespace();
        int from = at;
        skip();
        return Bytes.utf8(text.substring(from, at));
    }

    String string() {
        return isNull() ? "" : text();
    }

    List<String> strings() {
        List<String> values = new ArrayList<>();
        list(() -> values.add(string()));
        return values;
    }

    void skip() {
        skip(DEPTH_MAX);
    }

    private void skip(int depth) {
        if (depth == 0) {
            throw malformed("too many nested levels");
        }
        switch (peek()) {
            case '"' -> text();
            case '[' -> list(() -> skip(depth - 1));
            case '{' -> object(depth);
            case 't', 'f' -> bool();
            case 'n' -> {
                if (!isNull()) {
                    throw malformed("expected a value");
                }
            }
            default -> anyNumber();
        }
    }

    private void object(int depth) {
        expect('{');
        if (peek() == '}') {
            at++;
            return;
        }
        do {
            skipWhitespace();
            text();
            expect(':');
            skip(depth - 1);
        } while (hasNext('}'));
    }

    private void list(Runnable element) {
        if (isNull()) {
            return;
        }
        expect('[');
        if (peek() == ']') {
            at++;
            return;
        }
        do {
            element.run();
        } while (hasNext(']'));
    }

    private boolean hasNext(char end) {
        char c = peek();
        if (c != ',' && c != end) {
            throw malformed("expected a comma");
        }
        at++;
        return c == ',';
    }

    private long digits() {
        skipWhitespace();
        int from = at;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            at++;
        }
        try {
            return Long.parseUnsignedLong(text, from, at, 10);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(malformed("expected a number").getMessage(), e);
        }
    }

    private void anyNumber() {
        skipWhitespace();
        int from = at;
        while (at < text.length() && "+-.eE0123456789".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
        if (at == from) {
            throw malformed("expected a value");
        }
    }

    private String text() {
        expect('"');
        StringBuilder value = new StringBuilder();
        while (true) {
            char c = take();
            if (c == '"') {
                return value.toString();
            }
            value.append(c == '\\' ? escaped() : c);
        }
    }

    private char escaped() {
        char c = take();
        return switch (c) {
            case '"', '\\', '/' -> c;
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> {
                int value = 0;
                for (int i = 0; i < 4; i++) {
                    int digit = Character.digit(take(), 16);
                    if (digit < 0) {
                        throw malformed("expected a hexadecimal digit");
                    }
                    value = value << 4 | digit;
                }
                yield (char) value;
            }
            default -> throw malformed("unknown escape sequence");
        };
    }

    private boolean isNull() {
        return literal("null");
    }

    private boolean literal(String literal) {
        skipWhitespace();
        if (text.startsWith(literal, at)) {
            at += literal.length();
            return true;
        }
        return false;
    }

    private void expect(char wanted) {
        if (peek() != wanted) {
            throw malformed("expected '" + wanted + "'");
        }
        at++;
    }

    private char peek() {
        skipWhitespace();
        if (at >= text.length()) {
            throw malformed("unexpected end");
        }
        return text.charAt(at);
    }

    private char take() {
        if (at >= text.length()) {
            throw malformed("unexpected end");
        }
        return text.charAt(at++);
    }

    private void skipWhitespace() {
        while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
    }

    private IllegalArgumentException malformed(String what) {
        return new IllegalArgumentException("malformed JSON: " + what + " at offset " + at + " of " + text);
    }
}
