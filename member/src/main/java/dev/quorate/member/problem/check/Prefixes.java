/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.message.RequestText;
import dev.quorate.mvcc.MvccStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Finds the prefixes that have much of the weight of a sample of keys. A prefix ends with a slash, or is a key. */
final class Prefixes {
    private static final int DEPTH_MAX = 8;
    private static final int KEY_BYTES_MAX = 200;
    private static final int REVISIONS = 200;

    private final Map<Bytes, Long> weights = new HashMap<>();
    private long total;

    /** Samples the history of a store. Reads at most a few thousand rows. */
    static Prefixes ofHistory(MvccStore store) {
        Prefixes history = new Prefixes();
        long length = store.historyLength();
        long last = store.revision();
        for (long age = length - 1; age >= 0; age -= 1 + (length - 1) / REVISIONS) {
            long revision = store.gaps().back(last, age);
            int[] left = {16};
            store.changes(revision, revision, change -> {
                history.add(change.key(), change.record().length());
                return --left[0] > 0;
            });
        }
        return history;
    }

    void add(Bytes key, long weight) {
        total += weight;
        int length = Math.min(key.length(), KEY_BYTES_MAX);
        for (int end = 1, depth = 0; end <= length && depth < DEPTH_MAX; end++) {
            if (end == length || (end > 1 && key.at(end - 1) == '/')) {
                weights.merge(key.slice(0, end).compact(), weight, Long::sum);
                depth++;
            }
        }
    }

    /** Names up to three prefixes with a quarter of the weight, but none whose weight is that of a longer one. */
    String describe(String what) {
        List<Map.Entry<Bytes, Long>> heavy = weights.entrySet().stream()
                .filter(one -> 4 * one.getValue() >= total)
                .sorted(Map.Entry.<Bytes, Long>comparingByValue().reversed())
                .toList();
        return heavy.stream()
                .filter(one -> heavy.stream()
                        .noneMatch(longer ->
                                longer.getKey().length() > one.getKey().length()
                                        && longer.getKey().startsWith(one.getKey())
                                        && longer.getValue() > 0.8 * one.getValue()))
                .limit(3)
                .map(one -> RequestText.quote(one.getKey()) + " has about " + 100 * one.getValue() / Math.max(1, total)
                        + " % of " + what)
                .collect(Collectors.joining(", "));
    }
}
