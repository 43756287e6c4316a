/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Key or range of keys, in etcd's encoding.
 *
 * @param key first key, inclusive
 * @param end empty for the single key; one zero byte for all keys from {@code key} on; otherwise the end, exclusive
 */
@API(status = API.Status.STABLE)
public record KeyRange(Bytes key, Bytes end) {

    /** End of a range that has no upper bound. */
    public static final Bytes FROM_KEY = Bytes.wrap(new byte[] {0});

    /** Returns the range that contains only one key. */
    public static KeyRange single(Bytes key) {
        return new KeyRange(key, Bytes.EMPTY);
    }

    /**
     * Returns the range of all keys with a prefix.
     *
     * @param prefix the prefix; an empty one selects all keys
     */
    public static KeyRange prefix(Bytes prefix) {
        if (prefix.isEmpty()) {
            return new KeyRange(FROM_KEY, FROM_KEY);
        }
        int last = prefix.length() - 1;
        while (last >= 0 && prefix.at(last) == (byte) 0xFF) {
            last--;
        }
        if (last < 0) {
            return new KeyRange(prefix, FROM_KEY);
        }
        byte[] end = prefix.slice(0, last + 1).toArray();
        end[last]++;
        return new KeyRange(prefix, Bytes.wrap(end));
    }

    /**
     * Returns whether this is a single key.
     *
     * @return true if the end is empty
     */
    public boolean isSingle() {
        return end.isEmpty();
    }

    /**
     * Returns whether the range has no upper bound.
     *
     * @return true if the end is one zero byte
     */
    public boolean isFromKey() {
        return end.length() == 1 && end.at(0) == 0;
    }

    /**
     * Returns whether the range contains no keys.
     *
     * @return true if there is an upper bound that is not greater than the first key
     */
    public boolean isEmpty() {
        return !isSingle() && !isFromKey() && key.compareTo(end) >= 0;
    }

    /**
     * Returns whether the range contains a key.
     *
     * @return true if it does
     */
    public boolean contains(Bytes candidate) {
        if (isSingle()) {
            return candidate.equals(key);
        }
        return candidate.compareTo(key) >= 0 && (isFromKey() || candidate.compareTo(end) < 0);
    }
}
