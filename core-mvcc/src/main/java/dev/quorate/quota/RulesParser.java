/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * Parser of the rules file. Whatever has two readings is an error, or a warning if a release has accepted it. The last
 * line shows that the file is complete.
 *
 * <pre>
 * reject prefix     /app/      keys=10000 bytes=100MiB   # a comment
 * warn   each-child /registry/ bytes=1GiB
 * end
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class RulesParser {
    /** Each rule has its own metrics. */
    private static final int RULES_MAX = 1000;

    private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB");
    private static final Pattern LIMIT = Pattern.compile("(keys|bytes)=(0|[1-9][0-9]{0,14})([A-Za-z]*)");
    private static final Pattern ESCAPE = Pattern.compile("\\\\x[0-9a-fA-F]{2}");
    private static final Pattern WORD = Pattern.compile("[^ \t]+");

    private final Map<List<?>, Rule> rules = new LinkedHashMap<>();
    private final List<Integer> ambiguousLines = new ArrayList<>();
    private int line;

    private RulesParser() {}

    /**
     * Parses the content of a file.
     *
     * @throws IllegalArgumentException with the line and the remedy; the message quotes nothing from the file
     */
    public static QuotaRules parse(byte[] content) {
        String text = new String(content, StandardCharsets.UTF_8);
        return new RulesParser().parse(text.startsWith("\ufeff") ? text.substring(1) : text);
    }

    private QuotaRules parse(String text) {
        boolean ended = false;
        for (String next : text.lines().toList()) {
            line++;
            List<String> words = WORD.matcher(next)
                    .results()
                    .map(MatchResult::group)
                    .takeWhile(word -> !word.startsWith("#"))
                    .toList();
            require(
                    String.join("", words).chars().allMatch(c -> c > ' ' && c < 0x7f),
                    "a character is not printable ASCII; save the file as UTF-8, and write such bytes of a prefix as \\xNN");
            require(!ended || words.isEmpty(), "only comments may follow the line \"end\"");
            if (words.equals(List.of("end"))) {
                ended = true;
            } else if (!words.isEmpty()) {
                Rule rule = rule(words);
                Rule earlier = rules.putIfAbsent(List.of(rule.action(), rule.scope(), rule.prefix()), rule);
                require(earlier == null, "an earlier rule has the same action, scope and prefix; merge the two");
                require(rules.size() <= RULES_MAX, "there are more than " + RULES_MAX + " rules; use each-child");
            }
        }
        line++;
        require(ended, "the file is incomplete: its last line must be \"end\"");
        return new QuotaRules(List.copyOf(rules.values()), ambiguousLines);
    }

    private Rule rule(List<String> words) {
        require(
                words.size() >= 4
                        && List.of("reject", "warn").contains(words.get(0))
                        && List.of("prefix", "each-child").contains(words.get(1)),
                "expected \"reject|warn prefix|each-child PREFIX LIMIT...\", such as \"reject prefix /app/ keys=1000\"");
        boolean eachChild = words.get(1).equals("each-child");
        Bytes prefix = prefix(words.get(2));
        require(!eachChild || prefix.at(prefix.length() - 1) == '/', "the prefix of each-child must end with /");
        Map<String, Long> limits = new HashMap<>();
        for (String word : words.subList(3, words.size())) {
            Matcher limit = LIMIT.matcher(word);
            require(
                    limit.matches()
                            && (word.startsWith("keys") ? limit.group(3).isEmpty() : UNITS.contains(limit.group(3))),
                    "a limit must be like keys=1000 or bytes=64MiB, with a whole number and one of the units " + UNITS);
            long number = Long.parseLong(limit.group(2));
            int shift = 10 * Math.max(0, UNITS.indexOf(limit.group(3)));
            require(number < (1L << (60 - shift)), "the limit is too large");
            require(limits.put(limit.group(1), number << shift) == null, "the same limit is given twice");
        }
        return new Rule(
                line,
                words.get(0).equals("reject"),
                eachChild,
                prefix,
                limits.getOrDefault("keys", -1L),
                limits.getOrDefault("bytes", -1L));
    }

    private Bytes prefix(String word) {
        require(
                ESCAPE.matcher(word).replaceAll("").chars().allMatch(Usage::isPlain)
                        && !LIMIT.matcher(word).matches(),
                "expected a prefix, without wildcards or quotes; write a literal * \" ' ` # or \\ as \\xNN");
        if (word.chars().anyMatch(c -> ",;|{}[]()^$?".indexOf(c) >= 0)) {
            ambiguousLines.add(line);
        }
        String bytes = ESCAPE.matcher(word)
                .replaceAll(escape ->
                        Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(escape.group(), 2, 4))));
        return Bytes.wrap(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException("line " + line + ": " + otherwise);
        }
    }
}
