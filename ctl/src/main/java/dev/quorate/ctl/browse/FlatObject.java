/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import java.util.HashMap;
import java.util.Map;

/** Parser of JSON objects whose values are strings, as {@code export} writes them. */
final class FlatObject {
    private final String text;
    private int at;

    private FlatObject(String text) {
        this.text = text;
    }

    /**
     * Parses a line.
     *
     * @throws IllegalArgumentException if it is not an object of strings; the message has the position
     */
    static Map<String, String> parse(String line) {
        FlatObject parser = new FlatObject(line);
        Map<String, String> fields = new HashMap<>();
        parser.expect('{');
        if (parser.peek() != '}') {
            do {
                String name = parser.string();
                parser.expect(':');
                fields.put(name, parser.string());
            } while (parser.skip(','));
        }
        parser.expect('}');
        if (parser.peek() != 0) {
            throw parser.problem("the end of the line");
        }
        return fields;
    }

    private IllegalArgumentException problem(String expected) {
        return new IllegalArgumentException("expected " + expected + " at character " + (at + 1));
    }

    /** Returns the next character that is not a space, or 0 at the end. */
    private char peek() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        return at < text.length() ? text.charAt(at) : 0;
    }

    private boolean skip(char character) {
        if (peek() != character) {
            return false;
        }
        at++;
        return true;
    }

    private void expect(char character) {
        if (!skip(character)) {
            throw problem("'" + character + "'");
        }
    }

    private String string() {
        expect('"');
        StringBuilder out = new StringBuilder();
        while (at < text.length()) {
            char next = text.charAt(at++);
            if (next == '"') {
                return out.toString();
            }
            out.append(next == '\\' ? escape() : next);
        }
        throw problem("'\"'");
    }

    private char escape() {
        char kind = at < text.length() ? text.charAt(at++) : 0;
        return switch (kind) {
            case '"', '\\', '/' -> kind;
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> {
                if (at + 4 > text.length() || !text.substring(at, at + 4).matches("[0-9a-fA-F]{4}")) {
                    throw problem("four hexadecimal digits");
                }
                at += 4;
                yield (char) Integer.parseInt(text.substring(at - 4, at), 16);
            }
            default -> throw problem("an escape");
        };
    }
}
