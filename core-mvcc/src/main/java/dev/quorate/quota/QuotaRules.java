/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.QuotaReport.Rule;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The rules of the prefix quotas, indexed by their prefixes. Immutable. */
@API(status = API.Status.INTERNAL)
public final class QuotaRules {
    public static final QuotaRules NONE = new QuotaRules(List.of(), List.of());

    /** Precedes the path in the keys in which the v2 API stores directories, and further data of files. */
    private static final Bytes V2 = Bytes.utf8("_v2");

    private final List<Rule> all;
    private final List<Integer> ambiguousLines;
    private final NavigableMap<Bytes, Node> nodes = new TreeMap<>();

    /** A rule as it applies to one prefix: its own, or a child. */
    record Limit(Rule rule, Bytes prefix) {}

    /** @param parent the node with the longest prefix that this prefix starts with */
    private record Node(
            Bytes prefix, List<Rule> rules, @Nullable Node parent) {}

    QuotaRules(List<Rule> rules, List<Integer> ambiguousLines) {
        this.ambiguousLines = List.copyOf(ambiguousLines);
        all = List.copyOf(rules);
        for (Rule rule : all.stream().sorted(Comparator.comparing(Rule::prefix)).toList()) {
            Node parent = longestMatch(rule.prefix());
            nodes.computeIfAbsent(rule.prefix(), prefix -> new Node(prefix, new ArrayList<>(), parent))
                    .rules()
                    .add(rule);
        }
    }

    public List<Rule> all() {
        return all;
    }

    /** Returns the lines whose prefix looks like a list, a pattern or a variable. */
    public List<Integer> ambiguousLines() {
        return ambiguousLines;
    }

    /** Returns a checksum that ignores order, comments and units; empty without rules. */
    public String fingerprint() {
        CRC32 sum = new CRC32();
        all.stream()
                .map(rule -> List.of(rule.action(), rule.scope(), rule.keysMax(), rule.bytesMax())
                        + HexFormat.of().formatHex(rule.prefix().toArray()))
                .sorted()
                .forEach(text -> sum.update(text.getBytes(StandardCharsets.UTF_8)));
        return all.isEmpty() ? "" : HexFormat.of().toHexDigits((int) sum.getValue());
    }

    private @Nullable Node longestMatch(Bytes key) {
        Map.Entry<Bytes, Node> floor = nodes.floorEntry(key);
        Node node = floor == null ? null : floor.getValue();
        while (node != null && !key.startsWith(node.prefix())) {
            node = node.parent();
        }
        return node;
    }

    /** Returns the path that a key of the v2 API's metadata describes; null for other keys. */
    static @Nullable Bytes v2PathOf(Bytes key) {
        return key.length() > V2.length() && key.at(V2.length()) == '/' && key.startsWith(V2)
                ? key.slice(V2.length(), key.length())
                : null;
    }

    /**
     * Returns the limits that a key counts towards. Their prefixes may share the memory of the key. A rule applies a
     * second time to the v2 API's metadata of its prefix.
     */
    List<Limit> limitsOf(Bytes key) {
        List<Limit> limits = literalLimitsOf(key);
        Bytes path = v2PathOf(key);
        if (path != null) {
            for (Limit limit : literalLimitsOf(path)) {
                limits.add(new Limit(
                        limit.rule(), key.slice(0, V2.length() + limit.prefix().length())));
            }
        }
        return limits;
    }

    private List<Limit> literalLimitsOf(Bytes key) {
        List<Limit> limits = new ArrayList<>(2);
        for (Node node = longestMatch(key); node != null; node = node.parent()) {
            for (Rule rule : node.rules()) {
                Bytes prefix = rule.eachChild() ? childOf(rule.prefix(), key) : rule.prefix();
                if (prefix != null && !(rule.eachChild() && hasOwnRule(limits, prefix, rule.rejects()))) {
                    limits.add(new Limit(rule, prefix));
                }
            }
        }
        return limits;
    }

    private static boolean hasOwnRule(List<Limit> longer, Bytes child, boolean rejects) {
        for (Limit limit : longer) {
            if (limit.rule().rejects() == rejects && limit.prefix().equals(child)) {
                return true;
            }
        }
        return false;
    }

    /** Returns a key up to and including the first slash after its prefix; null if there is none. */
    static @Nullable Bytes childOf(Bytes prefix, Bytes key) {
        for (int i = prefix.length(); i < key.length(); i++) {
            if (key.at(i) == '/') {
                return key.slice(0, i + 1);
            }
        }
        return null;
    }
}
