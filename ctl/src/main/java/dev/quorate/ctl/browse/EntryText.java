/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/**
 * Text that a parser reads, with a limit for each entry. Without it, one open quote would load the whole file.
 *
 * <p>The YAML parser's reader decodes JSON too, because the checks need characters. Each line ends with LF, and loses a
 * byte order mark at its start, because exports get concatenated.
 */
final class EntryText extends Reader {
    /** The longest escape of a byte has six characters. */
    private static final int CHARACTERS_PER_BYTE_MAX = 6;
    /** Room for comments, indentation and the characters that a parser reads ahead. */
    private static final int SLACK = 1 << 20;

    /** The decoder names no position, so a malformed byte is only known to lie within one read. */
    private static final int DECODED_MAX = 64;

    private final Reader text;
    private final long charactersMax;
    private long characters;
    private long entryLine = 1;
    private long line = 1;
    private char previous = '\n';
    private Rule rule = character -> "";

    /** Check of each character, for faults whose line a parser would not name. */
    interface Rule {
        /** Returns the problem, or the empty string. */
        String check(char character);
    }

    EntryText(InputStream in, int entryBytesMax) {
        this.text = new YamlUnicodeReader(in);
        this.charactersMax = (long) CHARACTERS_PER_BYTE_MAX * entryBytesMax + SLACK;
    }

    void require(Rule required) {
        rule = required;
    }

    /** Starts an entry, and counts its characters from here. */
    Entry startEntry(long at) {
        characters = 0;
        entryLine = at;
        return new Entry(at);
    }

    long line() {
        return line;
    }

    boolean isAtLineStart() {
        return previous == '\n' || previous == '\r';
    }

    @Override
    public int read(char[] target, int offset, int length) throws IOException {
        if (characters > charactersMax) {
            throw new InputException(
                    entryLine, "the entry is larger than --max-request-bytes allows, or a quote is not closed");
        }
        int end = offset;
        while (end < offset + length) {
            int start = end;
            int count = decode(target, start, Math.min(DECODED_MAX, offset + length - start));
            if (count < 0) {
                return end == offset ? -1 : end - offset;
            }
            for (int i = start; i < start + count; i++) {
                char next = target[i];
                if (next != '\ufeff' || !isAtLineStart()) {
                    if (next != '\n' || previous != '\r') {
                        target[end++] = checked(next == '\r' ? '\n' : next);
                    }
                    previous = next;
                }
            }
        }
        return length;
    }

    private int decode(char[] target, int offset, int length) throws IOException {
        try {
            return text.read(target, offset, length);
        } catch (CharacterCodingException e) {
            throw new InputException(line, "this line or one soon after it is not valid UTF-8; save the text as UTF-8");
        }
    }

    private char checked(char next) {
        String problem = next == 0 // UTF-16 without a mark can be valid UTF-8
                ? "a zero byte is not allowed; save the text as UTF-8, and write such a byte as \\u0000"
                : rule.check(next);
        if (!problem.isEmpty()) {
            throw new InputException(line, problem);
        }
        line += next == '\n' ? 1 : 0;
        characters++;
        return next;
    }

    /** Leaves standard input open for the next command of a shell. */
    @Override
    public void close() {}
}
