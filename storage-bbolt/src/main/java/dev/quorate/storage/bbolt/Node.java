/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotException;
import java.util.Arrays;

/** A leaf or branch page under construction. Copies keys and values. Not thread-safe. */
final class Node {
    /** Larger buffers are released after use. */
    private static final int KEPT_BYTES_MAX = 256 << 10;

    private static final int PACKED_BYTES_MAX = 48 << 10;

    private static final long NODE_BYTES_MAX = Integer.MAX_VALUE - 64L * 1024;

    private final int pageBytes;
    private final int flags;
    private final int elementFlags;
    private byte[] data;
    private int dataSize;
    private int[] keyLengths = new int[64];
    private long[] seconds = new long[64]; // leaves: length of the value; branches: page of the child
    private int count;

    private Node(int pageBytes, int flags, int elementFlags) {
        this.pageBytes = pageBytes;
        this.data = new byte[pageBytes];
        this.flags = flags;
        this.elementFlags = elementFlags;
    }

    /**
     * Creates an empty leaf.
     *
     * @param pageBytes page size
     */
    static Node leaf(int pageBytes, int elementFlags) {
        return new Node(pageBytes, Layout.LEAF, elementFlags);
    }

    static Node branch(int pageBytes) {
        return new Node(pageBytes, Layout.BRANCH, 0);
    }

    int count() {
        return count;
    }

    /** Returns the size of header, elements, keys and values in bytes. */
    int size() {
        return Layout.PAGE_HEADER_BYTES + Layout.ELEMENT_BYTES * count + dataSize;
    }

    /** Returns whether another element with these lengths fits on the page. */
    boolean fits(int keyLength, int valueLength) {
        return (long) size() + Layout.ELEMENT_BYTES + keyLength + valueLength <= pageBytes - PageChecksum.BYTES;
    }

    /** Returns whether over an eighth of the pages is unused, and the node stays small with another element. */
    boolean shouldPack(int keyLength, int valueLength) {
        return size() < 7L * pages() * pageBytes / 8 && (long) size() + keyLength + valueLength <= PACKED_BYTES_MAX;
    }

    /** Returns the number of pages that the node occupies. */
    int pages() {
        return (int) (((long) size() + PageChecksum.BYTES + pageBytes - 1) / pageBytes);
    }

    Bytes firstKey() {
        return Bytes.copyOf(data, 0, keyLengths[0]);
    }

    void addRow(Bytes key, Bytes value) {
        grow((long) key.length() + value.length());
        append(key);
        append(value);
        entry(key.length(), value.length());
    }

    void addChild(Bytes key, long page) {
        grow(key.length());
        append(key);
        entry(key.length(), page);
    }

    private void grow(long more) {
        long size = size() + Layout.ELEMENT_BYTES + more;
        if (size > NODE_BYTES_MAX) {
            throw new SnapshotException("a row of " + more + " bytes is too large for a page", null);
        }
        if (data.length < dataSize + more) {
            data = Arrays.copyOf(data, (int) Math.max(Math.min(2L * data.length, NODE_BYTES_MAX), dataSize + more));
        }
        if (count == keyLengths.length) {
            keyLengths = Arrays.copyOf(keyLengths, 2 * count);
            seconds = Arrays.copyOf(seconds, 2 * count);
        }
    }

    private void append(Bytes bytes) {
        bytes.copyTo(data, dataSize);
        dataSize += bytes.length();
    }

    private void entry(int keyLength, long second) {
        keyLengths[count] = keyLength;
        seconds[count] = second;
        count++;
    }

    /** Returns the page of the first child of a branch. */
    long firstChild() {
        return seconds[0];
    }

    /**
     * Moves elements from the end of this node to the start of the following one, until that one has a certain size. If
     * fewer than {@code countMin} elements would remain, moves all.
     *
     * @param target the following node, of the same kind
     * @param bytesMin size that the target should reach, unless it would then be longer than a page
     * @param countMin number of elements that the target must reach
     */
    void moveTail(Node target, int bytesMin, int countMin) {
        int first = count;
        int bytes = 0;
        while (first > 0) {
            int size = target.size() + Layout.ELEMENT_BYTES * (count - first) + bytes;
            int element = elementBytes(first - 1);
            boolean wanted = size < bytesMin && size + Layout.ELEMENT_BYTES + element <= pageBytes - PageChecksum.BYTES;
            if (!wanted && target.count + count - first >= countMin) {
                break;
            }
            first--;
            bytes += element;
        }
        if (first < count && first < countMin) {
            first = 0;
            bytes = dataSize;
        }
        if (first < count) {
            target.prepend(this, first, bytes);
            dataSize -= bytes;
            count = first;
        }
    }

    private int elementBytes(int i) {
        return keyLengths[i] + (flags == Layout.LEAF ? (int) seconds[i] : 0);
    }

    private void prepend(Node source, int first, int bytes) {
        int added = source.count - first;
        while (count + added > keyLengths.length) {
            keyLengths = Arrays.copyOf(keyLengths, 2 * keyLengths.length);
            seconds = Arrays.copyOf(seconds, 2 * seconds.length);
        }
        if (data.length < dataSize + bytes) {
            data = Arrays.copyOf(data, dataSize + bytes);
        }
        System.arraycopy(data, 0, data, bytes, dataSize);
        System.arraycopy(source.data, source.dataSize - bytes, data, 0, bytes);
        System.arraycopy(keyLengths, 0, keyLengths, added, count);
        System.arraycopy(seconds, 0, seconds, added, count);
        System.arraycopy(source.keyLengths, first, keyLengths, 0, added);
        System.arraycopy(source.seconds, first, seconds, 0, added);
        dataSize += bytes;
        count += added;
    }

    /**
     * Writes the node as a page with overflow pages, zeroes and a checksum.
     *
     * @param into receives {@link #pages()} pages
     * @param at position in the array
     */
    void writePages(long id, byte[] into, int at) {
        int pages = pages();
        int bytes = pages * pageBytes;
        write(id, pages - 1, into, at);
        Arrays.fill(into, at + size(), at + bytes - PageChecksum.BYTES, (byte) 0);
        PageChecksum.write(into, at, bytes);
    }

    /**
     * Writes header, elements, keys and values.
     *
     * @param id page number; 0 if the page is part of a bucket's value
     * @param overflow number of overflow pages
     * @param into receives {@link #size()} bytes
     * @param at position in the array
     */
    void write(long id, int overflow, byte[] into, int at) {
        Layout.writePageHeader(into, at, id, flags, count, overflow);
        int element = at + Layout.PAGE_HEADER_BYTES;
        int start = element + Layout.ELEMENT_BYTES * count;
        System.arraycopy(data, 0, into, start, dataSize);
        for (int i = 0; i < count; i++) {
            if (flags == Layout.LEAF) {
                Layout.writeInt(into, element, elementFlags);
                Layout.writeInt(into, element + 4, start - element);
                Layout.writeInt(into, element + 8, keyLengths[i]);
                Layout.writeInt(into, element + 12, (int) seconds[i]);
                start += (int) seconds[i];
            } else {
                Layout.writeInt(into, element, start - element);
                Layout.writeInt(into, element + 4, keyLengths[i]);
                Layout.writeLong(into, element + 8, seconds[i]);
            }
            start += keyLengths[i];
            element += Layout.ELEMENT_BYTES;
        }
    }

    void clear() {
        count = 0;
        dataSize = 0;
        if (data.length > KEPT_BYTES_MAX) {
            data = new byte[pageBytes];
        }
    }
}
