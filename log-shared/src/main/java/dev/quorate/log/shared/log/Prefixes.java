/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import java.util.List;
import java.util.TreeSet;

/**
 * A bounded set of key prefixes. It shortens them when it is full, so it covers at least what was added. Thread-safe.
 */
final class Prefixes {
    private static final int LENGTH_MAX = 64;

    private final TreeSet<Bytes> all = new TreeSet<>(); // none begins with another
    private final int sizeMax;

    Prefixes(int sizeMax) {
        this.sizeMax = sizeMax;
    }

    /** A single key counts as its directory, so that all holds of a lock share one prefix. */
    void add(KeyRange range) {
        Bytes key = range.key();
        int length = key.length();
        if (range.isSingle()) {
            for (int i = 1; i < key.length(); i++) {
                length = key.at(i) == '/' ? i + 1 : length;
            }
        } else if (range.isFromKey()) {
            length = 0;
        } else {
            length = Math.min(length, LENGTH_MAX);
            while (length > 0 && KeyRange.prefix(key.slice(0, length)).end().compareTo(range.end()) < 0) {
                length--;
            }
        }
        add(key.slice(0, Math.min(length, LENGTH_MAX)));
    }

    synchronized void add(Bytes prefix) {
        insert(prefix);
        for (int length = LENGTH_MAX; all.size() > sizeMax; length--) {
            for (Bytes one : list()) {
                insert(one.slice(0, Math.min(length, one.length())));
            }
        }
    }

    private void insert(Bytes prefix) {
        if (!covers(prefix)) {
            for (Bytes next = all.ceiling(prefix);
                    next != null && next.startsWith(prefix);
                    next = all.ceiling(prefix)) {
                all.remove(next);
            }
            all.add(prefix.compact());
        }
    }

    synchronized boolean covers(Bytes key) {
        Bytes before = all.floor(key);
        return before != null && key.startsWith(before);
    }

    synchronized List<Bytes> list() {
        return List.copyOf(all);
    }
}
