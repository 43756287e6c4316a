/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.browse;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sums keys by prefix, and keeps the largest sums. Not thread-safe.
 *
 * <p>Keys arrive in key order, so those of one prefix are adjacent. Memory therefore depends on the limit alone.
 */
final class Usage {
    /**
     * Number of keys, and the size of these keys and their values.
     *
     * @param prefix what the keys begin with, or the whole key if it has too few slashes
     */
    record Sum(Bytes prefix, long keys, long bytes) {
        Sum plus(long moreKeys, long moreBytes) {
            return new Sum(prefix, keys + moreKeys, bytes + moreBytes);
        }
    }

    private static final Comparator<Sum> LARGEST_FIRST =
            Comparator.comparingLong(Sum::bytes).reversed().thenComparing(Sum::prefix);

    private final long depth;
    private final long limit;
    private final PriorityQueue<Sum> largest = new PriorityQueue<>(LARGEST_FIRST.reversed());
    private Sum current;
    private Sum rest;
    private Sum total;

    Usage(Bytes prefix, long depth, long limit) {
        this.depth = depth;
        this.limit = limit;
        this.current = new Sum(prefix, 0, 0);
        this.rest = current;
        this.total = current;
    }

    void add(KeyValue row) {
        Bytes prefix = prefixOf(row.key());
        if (!prefix.equals(current.prefix())) {
            rank();
            current = new Sum(prefix.compact(), 0, 0); // a slice would keep its whole page
        }
        long bytes = (long) row.key().length() + row.value().length();
        current = current.plus(1, bytes);
        total = total.plus(1, bytes);
    }

    /** A slash directly after the common prefix ends no level, so that {@code /app/} is the first level of a key. */
    private Bytes prefixOf(Bytes key) {
        long levels = 0;
        for (int at = total.prefix().length() + 1; at < key.length(); at++) {
            if (key.at(at) == '/' && ++levels == depth) {
                return key.slice(0, at + 1);
            }
        }
        return key;
    }

    private void rank() {
        if (current.keys() > 0) {
            largest.add(current);
        }
        if (largest.size() > limit) {
            Sum smallest = largest.remove();
            rest = rest.plus(smallest.keys(), smallest.bytes());
        }
    }

    /** Returns the largest sums, the largest first. Call it once, after the last key. */
    List<Sum> finish() {
        rank();
        return largest.stream().sorted(LARGEST_FIRST).toList();
    }

    /** Returns the sum of the keys that {@link #finish} has left out. */
    Sum rest() {
        return rest;
    }

    Sum total() {
        return total;
    }
}
