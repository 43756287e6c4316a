/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.mvcc.index.VersionIndex.Version;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Sorted keys with a short value each, in one byte array. In the leaves of the tree, the value is the newest version of
 * the key ({@link VersionCodec}). The separators of an {@link InnerNode} are a page without values.
 *
 * <pre>
 * 0       8      12        16      18           20      21
 * +-------+------+---------+-------+------------+-------+--------+-----------------+------+----------------+
 * | epoch | used | prefix  | count | tombstones | slot  | prefix | entry 0 … n - 1 | free | slot n - 1 … 0 |
 * |       |      | length  |       |            | width |        |                 |      |                |
 * +-------+------+---------+-------+------------+-------+--------+-----------------+------+----------------+
 *                                                                                  used
 * epoch      = the page may only be changed in this epoch
 * used       = offset after the last entry
 * tombstones = number of entries with a tombstone as value
 * entry      = length of the value (1 byte), key without the prefix, value
 * slot i     = offset of entry i, in 2 bytes, or in 4 if the page is too large for that
 * </pre>
 *
 * <p>All keys start with the prefix. Entries are stored in key order without gaps, so an entry ends where the next one
 * starts. Methods that change a page require one that belongs to the current epoch and has enough free space
 * ({@link #writable}).
 *
 * <p>A publication ends an epoch. Nodes of the current epoch are not yet visible to readers, so the writer may change
 * them in place.
 */
final class KeyPage {
    private static final int EPOCH = 0;
    private static final int USED = 8;
    private static final int PREFIX_LENGTH = 12;
    private static final int COUNT = 16;
    private static final int TOMBSTONES = 18;
    private static final int SLOT_WIDTH = 20;
    private static final int PREFIX = 21;

    /** Free bytes of a copy that is made because a page of the current epoch is full: it is likely to grow again. */
    private static final int ROOM = 128;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final VarHandle CHAR = MethodHandles.byteArrayViewVarHandle(char[].class, ByteOrder.nativeOrder());

    private KeyPage() {}

    static int count(byte[] page) {
        return (char) CHAR.get(page, COUNT);
    }

    static int tombstones(byte[] page) {
        return (char) CHAR.get(page, TOMBSTONES);
    }

    static boolean isOwned(byte[] page, long epoch) {
        return (long) LONG.get(page, EPOCH) == epoch;
    }

    /** Returns the size of the page without free space. */
    static int size(byte[] page) {
        return used(page) + count(page) * page[SLOT_WIDTH];
    }

    /** Returns the size of a page created by {@link #fill}. */
    static int size(int count, int prefixLength, int entryBytes) {
        int size = PREFIX + prefixLength + entryBytes;
        return size + count * (size > Character.MAX_VALUE ? Integer.BYTES : Character.BYTES);
    }

    static int prefixLength(byte[] page) {
        return (int) INT.get(page, PREFIX_LENGTH);
    }

    /** Returns whether an array is a page with keys and without free space, whose entries lie within it. */
    static boolean isWellFormed(byte[] page) {
        if (page.length < PREFIX || (page[SLOT_WIDTH] != Character.BYTES && page[SLOT_WIDTH] != Integer.BYTES)) {
            return false;
        }
        int count = count(page);
        int end = used(page);
        if (count == 0 || tombstones(page) > count || end < PREFIX || size(page) != page.length) {
            return false;
        }
        for (int i = count - 1; i >= 0; i--) {
            int start = start(page, i);
            if (start < PREFIX || start >= end || page[start] <= 0 || page[start] >= end - start) {
                return false;
            }
            end = start;
        }
        return end - PREFIX == prefixLength(page);
    }

    private static int used(byte[] page) {
        return (int) INT.get(page, USED);
    }

    private static int start(byte[] page, int i) {
        return page[SLOT_WIDTH] == Character.BYTES
                ? (char) CHAR.get(page, page.length - Character.BYTES * (i + 1))
                : (int) INT.get(page, page.length - Integer.BYTES * (i + 1));
    }

    private static void setStart(byte[] page, int i, int start) {
        if (page[SLOT_WIDTH] == Character.BYTES) {
            CHAR.set(page, page.length - Character.BYTES * (i + 1), (char) start);
        } else {
            INT.set(page, page.length - Integer.BYTES * (i + 1), start);
        }
    }

    private static int end(byte[] page, int i) {
        return i + 1 < count(page) ? start(page, i + 1) : used(page);
    }

    /**
     * Returns the index of a key, or {@code -1 - i} if the page does not contain it and entry {@code i} is the next
     * greater one.
     */
    static int search(byte[] page, Bytes key) {
        byte[] array = key.sharedArray();
        int from = key.sharedOffset();
        int to = from + key.length();
        int prefix = prefixLength(page);
        int common = Math.min(prefix, key.length());
        int order = Arrays.compareUnsigned(array, from, from + common, page, PREFIX, PREFIX + common);
        if (order == 0 && common < prefix) {
            order = -1;
        }
        if (order != 0) {
            return order < 0 ? -1 : -1 - count(page);
        }
        from += prefix;
        int low = 0;
        int high = count(page) - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int start = start(page, middle);
            order = Arrays.compareUnsigned(array, from, to, page, start + 1, end(page, middle) - page[start]);
            if (order == 0) {
                return middle;
            } else if (order > 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1 - low;
    }

    /** Returns the number of keys that are less than the given key. */
    static int rank(byte[] page, Bytes key) {
        int at = search(page, key);
        return at < 0 ? -1 - at : at;
    }

    static boolean fitsPrefix(byte[] page, Bytes key) {
        int prefix = prefixLength(page);
        return count(page) > 0
                && key.length() >= prefix
                && Arrays.equals(
                        page,
                        PREFIX,
                        PREFIX + prefix,
                        key.sharedArray(),
                        key.sharedOffset(),
                        key.sharedOffset() + prefix);
    }

    static int keyLength(byte[] page, int i) {
        int start = start(page, i);
        return prefixLength(page) + end(page, i) - page[start] - start - 1;
    }

    /** Copies the rest of a key to its position after the prefix, which the array already contains. */
    static void copySuffix(byte[] page, int i, byte[] into) {
        int start = start(page, i);
        System.arraycopy(page, start + 1, into, prefixLength(page), end(page, i) - page[start] - start - 1);
    }

    static void copyPrefix(byte[] page, byte[] into) {
        System.arraycopy(page, PREFIX, into, 0, prefixLength(page));
    }

    static byte[] key(byte[] page, int i) {
        byte[] key = new byte[keyLength(page, i)];
        copyPrefix(page, key);
        copySuffix(page, i, key);
        return key;
    }

    static byte[] value(byte[] page, int i) {
        int end = end(page, i);
        return Arrays.copyOfRange(page, end - page[start(page, i)], end);
    }

    static int valueLength(byte[] page, int i) {
        return page[start(page, i)];
    }

    static void readVersion(byte[] page, int i, Version into) {
        int end = end(page, i);
        VersionCodec.read(page, end - page[start(page, i)], end, into);
    }

    static boolean isLive(byte[] page, int i) {
        int end = end(page, i);
        return VersionCodec.isLive(page, end - page[start(page, i)], end);
    }

    /**
     * Returns a page that may be changed in an epoch.
     *
     * @param epoch the current epoch
     * @param more number of bytes by which the page will grow
     * @return the page itself if it belongs to the epoch and has enough free space, else a copy
     */
    static byte[] writable(byte[] page, long epoch, int more) {
        boolean owned = isOwned(page, epoch);
        int slots = count(page) * page[SLOT_WIDTH];
        int used = used(page);
        if (owned && page.length - slots - used >= more) {
            return page;
        }
        byte[] copy = new byte[used + slots + Math.max(more, 0) + (owned ? ROOM : 0)];
        System.arraycopy(page, 0, copy, 0, used);
        System.arraycopy(page, page.length - slots, copy, copy.length - slots, slots);
        LONG.set(copy, EPOCH, epoch);
        return copy;
    }

    /** Returns the number of bytes by which a page grows when a key with the common prefix is inserted. */
    static int growth(byte[] page, int keyLength, int valueLength) {
        return 1 + keyLength - prefixLength(page) + valueLength + page[SLOT_WIDTH];
    }

    /** Inserts a key with the common prefix before entry {@code i}. */
    static void insert(byte[] page, int i, Bytes key, byte[] value, int valueLength) {
        int count = count(page);
        int used = used(page);
        int prefix = prefixLength(page);
        int suffix = key.length() - prefix;
        int size = 1 + suffix + valueLength;
        int at = i < count ? start(page, i) : used;
        System.arraycopy(page, at, page, at + size, used - at);
        page[at] = (byte) valueLength;
        System.arraycopy(key.sharedArray(), key.sharedOffset() + prefix, page, at + 1, suffix);
        System.arraycopy(value, 0, page, at + 1 + suffix, valueLength);
        for (int j = count; j > i; j--) {
            setStart(page, j, start(page, j - 1) + size);
        }
        setStart(page, i, at);
        CHAR.set(page, COUNT, (char) (count + 1));
        INT.set(page, USED, used + size);
    }

    /** Replaces the value of entry {@code i}. */
    static void setValue(byte[] page, int i, byte[] value, int valueLength) {
        int start = start(page, i);
        int end = end(page, i);
        int from = end - page[start];
        int more = valueLength - page[start];
        if (more != 0) {
            shift(page, i + 1, end, more);
            page[start] = (byte) valueLength;
        }
        System.arraycopy(value, 0, page, from, valueLength);
    }

    static void addTombstones(byte[] page, int more) {
        CHAR.set(page, TOMBSTONES, (char) (tombstones(page) + more));
    }

    /** Removes entry {@code i}. */
    static void remove(byte[] page, int i) {
        int count = count(page);
        int start = start(page, i);
        int end = end(page, i);
        shift(page, i + 1, end, start - end);
        for (int j = i; j + 1 < count; j++) {
            setStart(page, j, start(page, j + 1));
        }
        CHAR.set(page, COUNT, (char) (count - 1));
    }

    /** Moves entry {@code i} and all later ones, which start at offset {@code from}. */
    private static void shift(byte[] page, int i, int from, int more) {
        int used = used(page);
        System.arraycopy(page, from, page, from + more, used - from);
        for (int j = i, count = count(page); j < count; j++) {
            setStart(page, j, start(page, j) + more);
        }
        INT.set(page, USED, used + more);
    }

    /**
     * Creates a page without free space.
     *
     * @param epoch the current epoch
     * @param entries the entries to choose from
     * @param from index of the first entry
     * @param to index after the last entry
     */
    static byte[] fill(long epoch, PageEntries entries, int from, int to) {
        int count = to - from;
        int prefix = entries.commonPrefix(from, to);
        int used = PREFIX + prefix + entries.bytes(from, to) - count * prefix;
        byte[] page = new byte[size(count, prefix, used - PREFIX - prefix)];
        LONG.set(page, EPOCH, epoch);
        INT.set(page, USED, used);
        INT.set(page, PREFIX_LENGTH, prefix);
        CHAR.set(page, COUNT, (char) count);
        page[SLOT_WIDTH] = (byte) (used > Character.MAX_VALUE ? Integer.BYTES : Character.BYTES);
        if (count > 0) {
            System.arraycopy(entries.key(from), 0, page, PREFIX, prefix);
        }
        int at = PREFIX + prefix;
        int tombstones = 0;
        for (int i = 0; i < count; i++) {
            byte[] key = entries.key(from + i);
            byte[] value = entries.value(from + i);
            setStart(page, i, at);
            page[at++] = (byte) value.length;
            System.arraycopy(key, prefix, page, at, key.length - prefix);
            at += key.length - prefix;
            System.arraycopy(value, 0, page, at, value.length);
            tombstones += value.length == 0 || VersionCodec.isLive(value, 0, value.length) ? 0 : 1;
            at += value.length;
        }
        CHAR.set(page, TOMBSTONES, (char) tombstones);
        return page;
    }
}
