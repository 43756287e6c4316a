/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import java.util.BitSet;
import java.util.Locale;

/**
 * Finds the end of JSON values and checks their syntax. Reads byte by byte, so that a value can arrive in pieces.
 *
 * <p>Source of the error texts: Go 1.26, {@code encoding/json/scanner.go}. Not thread-safe.
 */
final class JsonScanner {
    /** Position in a value. The text describes it in the error for an invalid byte. */
    private enum State {
        VALUE("looking for beginning of value"),
        VALUE_OR_END("looking for beginning of value"),
        KEY("looking for beginning of object key string"),
        KEY_OR_END("looking for beginning of object key string"),
        COLON("after object key"),
        SEPARATOR("after object key:value pair"),
        STRING("in string literal"),
        ESCAPE("in string escape code"),
        HEX_DIGIT("in \\u hexadecimal character escape"),
        LITERAL("in literal"),
        MINUS("in numeric literal"),
        ZERO("after number"),
        INTEGER("after number"),
        POINT("after decimal point in numeric literal"),
        FRACTION("after number"),
        EXPONENT("in exponent of numeric literal"),
        EXPONENT_SIGN("in exponent of numeric literal"),
        EXPONENT_DIGITS("after number");

        private final String text;

        State(String text) {
            this.text = text;
        }

        boolean endsNumber() {
            return this == ZERO || this == INTEGER || this == FRACTION || this == EXPONENT_DIGITS;
        }
    }

    private static final int DEPTH_MAX = 10_000;
    private static final int HEX_DIGITS = 4;

    private final BitSet arrays = new BitSet(); // a bit per open container, set for arrays
    private int depth;
    private State state = State.VALUE;
    private boolean inKey;
    private int hexDigits;
    private String literal = "";
    private int matched;
    private boolean started;

    /** Returns whether a value has begun and not ended. */
    boolean isInValue() {
        return started;
    }

    /**
     * Reads up to the end of the current value.
     *
     * @param source array with the next bytes
     * @param from index of the first one
     * @param to index after the last one
     * @return index after the value; -1 if it continues after these bytes
     * @throws JsonException if the value is invalid
     */
    int endOfValue(byte[] source, int from, int to) {
        for (int i = from; i < to; i++) {
            int c = source[i] & 0xFF;
            if (state == State.STRING && c != '"' && c != '\\' && c >= ' ') {
                continue; // most bytes of a request
            }
            if (depth == 0 && state.endsNumber() && !continuesNumber(c)) {
                reset();
                return i;
            }
            read(c);
            if (started && depth == 0 && state == State.SEPARATOR) {
                reset();
                return i + 1;
            }
        }
        return -1;
    }

    /**
     * Called when no more bytes follow.
     *
     * @return whether a number has ended here, since nothing else marks its end
     * @throws JsonException if the end is inside a value
     */
    boolean endOfInput() {
        if (!started) {
            return false;
        }
        if (depth == 0 && state.endsNumber()) {
            reset();
            return true;
        }
        throw new JsonException("unexpected EOF");
    }

    private void reset() {
        state = State.VALUE;
        started = false;
    }

    private void read(int c) {
        switch (state) {
            case STRING -> readString(c);
            case ESCAPE -> readEscape(c);
            case HEX_DIGIT -> readHexDigit(c);
            case LITERAL -> readLiteral(c);
            case MINUS, ZERO, INTEGER, POINT, FRACTION, EXPONENT, EXPONENT_SIGN, EXPONENT_DIGITS -> readNumber(c);
            default -> {
                if (c != ' ' && c != '\n' && c != '\r' && c != '\t') {
                    readStructure(c);
                }
            }
        }
    }

    private void readStructure(int c) {
        switch (state) {
            case VALUE -> begin(c);
            case VALUE_OR_END -> {
                if (c == ']') {
                    close();
                } else {
                    begin(c);
                }
            }
            case KEY, KEY_OR_END -> {
                if (c == '"') {
                    inKey = true;
                    state = State.STRING;
                } else if (c == '}' && state == State.KEY_OR_END) {
                    close();
                } else {
                    throw invalid(c, state.text);
                }
            }
            case COLON -> {
                if (c != ':') {
                    throw invalid(c, state.text);
                }
                state = State.VALUE;
            }
            default -> separate(c);
        }
    }

    private void begin(int c) {
        started = true;
        switch (c) {
            case '{', '[' -> open(c);
            case '"' -> state = State.STRING;
            case '-' -> state = State.MINUS;
            case '0' -> state = State.ZERO;
            case 't' -> expect("true");
            case 'f' -> expect("false");
            case 'n' -> expect("null");
            default -> {
                if (!isDigit(c)) {
                    throw invalid(c, State.VALUE.text);
                }
                state = State.INTEGER;
            }
        }
    }

    private void expect(String word) {
        literal = word;
        matched = 1;
        state = State.LITERAL;
    }

    private void open(int c) {
        if (depth == DEPTH_MAX) {
            throw invalid(c, "exceeded max depth");
        }
        arrays.set(depth++, c == '[');
        state = c == '[' ? State.VALUE_OR_END : State.KEY_OR_END;
    }

    private void close() {
        depth--;
        state = State.SEPARATOR;
    }

    /** Reads the byte after a value inside a container. */
    private void separate(int c) {
        boolean array = arrays.get(depth - 1);
        if (c == ',') {
            state = array ? State.VALUE : State.KEY;
        } else if (c == (array ? ']' : '}')) {
            close();
        } else {
            throw invalid(c, array ? "after array element" : State.SEPARATOR.text);
        }
    }

    private void readString(int c) {
        if (c == '"') {
            state = inKey ? State.COLON : State.SEPARATOR;
            inKey = false;
        } else if (c == '\\') {
            state = State.ESCAPE;
        } else if (c < ' ') {
            throw invalid(c, state.text);
        }
    }

    private void readEscape(int c) {
        if (c == 'u') {
            hexDigits = 0;
            state = State.HEX_DIGIT;
        } else if ("bfnrt\\/\"".indexOf(c) >= 0) {
            state = State.STRING;
        } else {
            throw invalid(c, state.text);
        }
    }

    private void readHexDigit(int c) {
        if (Character.digit(c, 16) < 0) {
            throw invalid(c, state.text);
        }
        hexDigits++;
        if (hexDigits == HEX_DIGITS) {
            state = State.STRING;
        }
    }

    private void readLiteral(int c) {
        char expected = literal.charAt(matched);
        if (c != expected) {
            throw invalid(c, "in literal " + literal + " (expecting '" + expected + "')");
        }
        matched++;
        if (matched == literal.length()) {
            state = State.SEPARATOR;
        }
    }

    private void readNumber(int c) {
        if (isDigit(c) && state != State.ZERO) {
            state = switch (state) {
                case MINUS -> c == '0' ? State.ZERO : State.INTEGER;
                case POINT -> State.FRACTION;
                case EXPONENT, EXPONENT_SIGN -> State.EXPONENT_DIGITS;
                default -> state;
            };
        } else if (state == State.EXPONENT && (c == '+' || c == '-')) {
            state = State.EXPONENT_SIGN;
        } else if (!state.endsNumber()) {
            throw invalid(c, state.text);
        } else if (c == '.' && continuesNumber(c)) {
            state = State.POINT;
        } else if (continuesNumber(c)) {
            state = State.EXPONENT;
        } else {
            state = State.SEPARATOR;
            read(c);
        }
    }

    /** Returns whether a byte belongs to a number that could also have ended before it. */
    private boolean continuesNumber(int c) {
        return switch (state) {
            case ZERO -> c == '.' || c == 'e' || c == 'E';
            case INTEGER -> isDigit(c) || c == '.' || c == 'e' || c == 'E';
            case FRACTION -> isDigit(c) || c == 'e' || c == 'E';
            default -> isDigit(c);
        };
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    private static JsonException invalid(int c, String context) {
        return new JsonException("invalid character " + quote(c) + " " + context);
    }

    /** Quotes a byte like Go, which interprets it as a code point. */
    private static String quote(int c) {
        int special = "\7\b\f\n\r\t\13\\'".indexOf(c);
        if (special >= 0) {
            return "'\\" + "abfnrtv\\'".charAt(special) + "'";
        } else if (c < ' ' || c == 0x7F) {
            return String.format(Locale.ROOT, "'\\x%02x'", c);
        } else if ((c > 0x7F && c <= 0xA0) || c == 0xAD) {
            return String.format(Locale.ROOT, "'\\u%04x'", c);
        }
        return "'" + (char) c + "'";
    }
}
