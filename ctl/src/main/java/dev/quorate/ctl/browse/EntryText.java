/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.files.UserText;
import java.io.IOException;
import java.io.Reader;

/** Text that a parser reads, with a limit for each entry. Without it, one open quote would load the whole file. */
final class EntryText extends Reader {
    /** The longest escape of a byte has six characters. */
    private static final int CHARACTERS_PER_BYTE_MAX = 6;
    /** Room for comments, indentation and the characters that a parser reads ahead. */
    private static final int SLACK = 1 << 20;

    private final UserText text;
    private final long charactersMax;
    private long characters;
    private long entryLine = 1;
    private long line = 1;
    private Rule rule = character -> "";

    /** Check of each character, for faults whose line a parser would not name. */
    interface Rule {
        /** Returns the problem, or the empty string. */
        String check(char character);
    }

    EntryText(UserText text, int entryBytesMax) {
        this.text = text;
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
        return text.isAtLineStart();
    }

    @Override
    public int read(char[] target, int offset, int length) throws IOException {
        if (characters > charactersMax) {
            throw new InputException(
                    entryLine, "the entry is larger than --max-request-bytes allows, or a quote is not closed");
        }
        int count = text.read(target, offset, length);
        for (int i = offset; i < offset + count; i++) {
            String problem = rule.check(target[i]);
            if (!problem.isEmpty()) {
                throw new InputException(line, problem);
            }
            line += target[i] == '\n' ? 1 : 0;
            characters++;
        }
        return count;
    }

    /** Leaves standard input open for the next command of a shell. */
    @Override
    public void close() {}
}
