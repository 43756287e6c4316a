/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Splits a line into words. */
@API(status = API.Status.INTERNAL)
public final class Words {
    private Words() {}

    /**
     * Splits a line at white space, except in quotes. Escapes have a meaning in double quotes only.
     *
     * @param line raw line
     * @return raw words without their quotes; a quote that is never closed ends the line
     * @throws IllegalArgumentException if an escape is invalid
     */
    public static List<String> split(String line) {
        return split(line, false);
    }

    /** Splits as {@link #split(String)}, but also throws {@link IllegalArgumentException} for an open quote. */
    public static List<String> splitWhole(String line) {
        return split(line, true);
    }

    private static List<String> split(String line, boolean whole) {
        List<String> words = new ArrayList<>();
        int at = 0;
        while (at < line.length()) {
            char first = line.charAt(at);
            if (Character.isWhitespace(first)) {
                at++;
            } else if (first == '"') {
                Quoted.Unquoted quoted = Quoted.read(line, at);
                words.add(quoted.raw());
                at = quoted.end();
            } else if (first == '\'') {
                int end = line.indexOf('\'', at + 1);
                if (end < 0 && whole) {
                    throw new IllegalArgumentException("the quote at character " + (at + 1) + " is not closed");
                } else if (end < 0) {
                    return words;
                }
                words.add(line.substring(at + 1, end));
                at = end + 1;
            } else {
                int end = endOfWord(line, at);
                words.add(line.substring(at, end));
                at = end;
            }
        }
        return words;
    }

    /**
     * Splits a text at line breaks, except in single quotes and after a backslash.
     *
     * @param text raw text
     */
    public static List<String> lines(String text) {
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder();
        // A comment, a continued line, a word in single or double quotes, another word, or one white space.
        Matcher token = Pattern.compile("(?md)^[ \\t]*#.*|\\\\\\n|'[^']*'|\"(?:[^\"\\\\\\n]|\\\\.)*+\"|\\S+|\\s")
                .matcher(text);
        while (token.find()) {
            if (token.group().equals("\n")) {
                lines.add(line.toString());
                line.setLength(0);
            } else if (!token.group().equals("\\\n")) {
                line.append(token.group());
            }
        }
        lines.add(line.toString());
        return lines;
    }

    /**
     * Returns the end of a word.
     *
     * @param start an index in the word
     * @return index of the next white space, or the length of the line
     */
    public static int endOfWord(String line, int start) {
        int end = start;
        while (end < line.length() && !Character.isWhitespace(line.charAt(end))) {
            end++;
        }
        return end;
    }
}
