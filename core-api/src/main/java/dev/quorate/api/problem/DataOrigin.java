/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.problem;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * The source of a member's data. Peers and {@code doctor} read it as a list of hexadecimal numbers.
 *
 * @param snapshotIndex index of the last snapshot that the member has installed; 0 for none
 * @param sender the sender of that snapshot; 0 if it is unknown
 * @param matchedPeers the peers that a hash check has found to have the same data. Each maps to its
 *     {@linkplain Blame#epochOf epoch} at that time: the index of its last installed snapshot or lifted verdict. A
 *     match no longer counts once the peer has a later epoch.
 */
@API(status = API.Status.INTERNAL)
public record DataOrigin(long snapshotIndex, long sender, Map<Long, Long> matchedPeers) {
    /** Name of the gauge that has the text in its label {@code origin}. */
    public static final String GAUGE = "quorate_data_origin_info";

    public String text() {
        StringBuilder text = new StringBuilder(pair(snapshotIndex, sender));
        matchedPeers.forEach((peer, epoch) -> text.append(' ').append(pair(peer, epoch)));
        return text.toString();
    }

    private static String pair(long first, long second) {
        return Long.toHexString(first) + ":" + Long.toHexString(second);
    }

    /** Returns the origin that a text describes; empty if the text is empty or malformed. */
    public static Optional<DataOrigin> parse(String text) {
        String[] words = text.split("[ :]", -1);
        if (words.length % 2 != 0 || !Stream.of(words).allMatch(word -> word.matches("[0-9a-f]{1,16}"))) {
            return Optional.empty();
        }
        long[] numbers = Stream.of(words)
                .mapToLong(word -> Long.parseUnsignedLong(word, 16))
                .toArray();
        Map<Long, Long> matchedPeers = new TreeMap<>();
        for (int i = 2; i < numbers.length; i += 2) {
            matchedPeers.put(numbers[i], numbers[i + 1]);
        }
        return Optional.of(new DataOrigin(numbers[0], numbers[1], matchedPeers));
    }
}
