/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * The errors of the clocks that leaders have used in the {@link ArchiveModel}. A rule about times allows for the errors
 * since the moment that it concerns. All values are milliseconds, and moments are in the true time of the model.
 */
final class ArchiveClocks {
    private final Map<Long, Long> lastUsed = new HashMap<>(Map.of(0L, Long.MAX_VALUE)); // by error

    void used(long error, long now) {
        lastUsed.merge(error, now, Math::max);
    }

    /** Returns the lowest error since a moment, which is at most 0. */
    long slowestSince(long moment) {
        return errorsSince(moment).min().orElseThrow();
    }

    /** Returns by how much the difference of two times can be wrong, if both were read since a moment. */
    long skewSince(long moment) {
        return errorsSince(moment).max().orElseThrow() - slowestSince(moment);
    }

    private LongStream errorsSince(long moment) {
        return lastUsed.entrySet().stream()
                .filter(use -> use.getValue() >= moment)
                .mapToLong(Map.Entry::getKey);
    }
}
