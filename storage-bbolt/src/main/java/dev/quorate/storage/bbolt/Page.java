/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A leaf or branch with verified header and elements: keys and values are stored without gaps, and the page is not
 * longer than necessary. Overflow pages are read after these checks, so an incorrect size does not allocate memory.
 * Immutable.
 */
final class Page {
    private final PageSource file;
    private final long id;
    private final byte[] head; // the page with its overflow pages, except while it is being read
    private final int start; // offset of the page in the array; 0 unless the page is part of a bucket's value
    private final boolean leaf;
    private final int count;
    private final long overflow;

    private Page(PageSource file, long id, byte[] head, int start) {
        this.file = file;
        this.id = id;
        this.head = head;
        this.start = start;
        this.leaf = Layout.readShort(head, start + Layout.FLAGS_AT) == Layout.LEAF;
        this.count = Layout.readShort(head, start + Layout.COUNT_AT);
        this.overflow = Layout.readInt(head, start + Layout.OVERFLOW_AT);
    }

    /**
     * Reads a page up to the end of its elements.
     *
     * @param id page number; must exist
     * @param pages number of pages in the file
     * @throws RuntimeException if the page is damaged, or neither leaf nor branch; created by the file
     */
    static Page readHead(PageSource file, long id, long pages) {
        int pageBytes = file.pageBytes();
        byte[] head = file.read(id * pageBytes, pageBytes);
        Page first = checkHeader(new Page(file, id, head, 0));
        if (first.overflow >= pages - id) {
            throw file.damaged(
                    id, "has " + first.overflow + " overflow pages and ends beyond the last page, " + (pages - 1));
        }
        long room = (first.overflow + 1) * pageBytes;
        int elements = Layout.PAGE_HEADER_BYTES + Layout.ELEMENT_BYTES * first.count;
        if (elements > room) {
            throw file.damaged(id, first.count + " elements do not fit into " + room + " bytes");
        }
        Page page = elements <= pageBytes ? first : new Page(file, id, file.read(id * pageBytes, elements), 0);
        long used = page.checkElements(room);
        if (first.overflow > (used + PageChecksum.BYTES) / pageBytes) {
            throw file.damaged(id, "has " + first.overflow + " overflow pages for " + used + " bytes");
        }
        return page;
    }

    /**
     * Reads a page with its overflow pages, and verifies its checksum. The result is immutable and can be used by any
     * thread.
     *
     * @param id page number; must exist
     * @param pages number of pages in the file
     * @throws RuntimeException if the page is damaged, or neither leaf nor branch; created by the file
     */
    static Page readWhole(PageSource file, long id, long pages) {
        Page page = readHead(file, id, pages);
        int pageBytes = file.pageBytes();
        if (page.overflow > 0) {
            long bytes = (page.overflow + 1) * pageBytes;
            if (bytes > Integer.MAX_VALUE - 8) {
                throw file.damaged(id, "a page of " + bytes + " bytes is larger than the format allows");
            }
            page = new Page(file, id, file.read(id * pageBytes, (int) bytes), 0);
        }
        int last = page.count - 1;
        long used = last < 0
                ? Layout.PAGE_HEADER_BYTES
                : page.position(last) + page.keyLength(last) + page.valueLength(last);
        if (PageChecksum.isWrong(page.head, used)) {
            throw file.damaged(id, "does not match its checksum");
        }
        return page;
    }

    /**
     * Returns a page that was just written.
     *
     * @param image the page and its overflow pages; must not be modified later
     */
    static Page written(PageSource file, long id, byte[] image) {
        return new Page(file, id, image, 0);
    }

    /**
     * Reads a leaf that is stored in the value of its bucket.
     *
     * @param id the page that contains the value
     */
    static Page inline(PageSource file, long id, Bytes bucket) {
        byte[] value = bucket.toArray();
        int room = value.length - Layout.BUCKET_HEADER_BYTES;
        if (room < Layout.PAGE_HEADER_BYTES) {
            throw file.damaged(id, "a bucket of " + value.length + " bytes is too short for its leaf");
        }
        if (Layout.readLong(value, Layout.BUCKET_HEADER_BYTES) != 0) {
            throw file.damaged(id, "the leaf inside a bucket has a page number");
        }
        Page page = checkHeader(new Page(file, id, value, Layout.BUCKET_HEADER_BYTES));
        int elements = Layout.PAGE_HEADER_BYTES + Layout.ELEMENT_BYTES * page.count;
        if (!page.leaf || page.overflow != 0 || elements > room || page.checkElements(room) != room) {
            throw file.damaged(id, "the leaf inside a bucket of " + value.length + " bytes does not fill it");
        }
        return page;
    }

    private static Page checkHeader(Page page) {
        int flags = Layout.readShort(page.head, page.start + Layout.FLAGS_AT);
        if (page.start == 0 && Layout.readLong(page.head, 0) != page.id) {
            throw page.damaged("has the page number " + Long.toUnsignedString(Layout.readLong(page.head, 0)));
        }
        if (flags != Layout.LEAF && flags != Layout.BRANCH) {
            throw page.damaged("is neither leaf nor branch: flags 0x" + Integer.toHexString(flags));
        }
        if (flags == Layout.BRANCH && page.count == 0) {
            throw page.damaged("is a branch without children");
        }
        return page;
    }

    /** Checks that keys and values are stored without gaps. Returns the number of used bytes. */
    private long checkElements(long room) {
        long at = Layout.PAGE_HEADER_BYTES + (long) Layout.ELEMENT_BYTES * count;
        for (int i = 0; i < count; i++) {
            if (position(i) != at) {
                throw damaged("element " + i + " lies at " + position(i) + " instead of " + at);
            }
            if (leaf && Layout.readInt(head, element(i)) > Layout.HOLDS_BUCKET) {
                throw damaged("element " + i + " has flags 0x" + Long.toHexString(Layout.readInt(head, element(i))));
            }
            if (keyLength(i) == 0 || keyLength(i) > Layout.KEY_BYTES_MAX) {
                throw damaged("element " + i + " has a key of " + keyLength(i) + " bytes");
            }
            at += keyLength(i) + valueLength(i);
            if (at > room) {
                throw damaged("element " + i + " ends at " + at + ", beyond the end of the page at " + room);
            }
        }
        return at;
    }

    private int element(int i) {
        return start + Layout.PAGE_HEADER_BYTES + Layout.ELEMENT_BYTES * i;
    }

    /** Returns the offset of an element's key in the page. */
    private long position(int i) {
        return element(i) - start + Layout.readInt(head, element(i) + (leaf ? 4 : 0));
    }

    private long keyLength(int i) {
        return Layout.readInt(head, element(i) + (leaf ? 8 : 4));
    }

    private long valueLength(int i) {
        return leaf ? Layout.readInt(head, element(i) + 12) : 0;
    }

    long id() {
        return id;
    }

    boolean isLeaf() {
        return leaf;
    }

    int count() {
        return count;
    }

    /** Returns the number of overflow pages. */
    long overflow() {
        return overflow;
    }

    Bytes key(int i) {
        return bytes(position(i), keyLength(i));
    }

    Bytes value(int i) {
        return bytes(position(i) + keyLength(i), valueLength(i));
    }

    /** Returns the size of the page in memory. */
    int memoryBytes() {
        return head.length;
    }

    /**
     * Searches for a key.
     *
     * @return index of the element; if there is none, {@code -1 - index} of the first element with a greater key
     */
    int search(byte[] key, int offset, int length) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int at = start + (int) position(middle);
            int order = Arrays.compareUnsigned(head, at, at + (int) keyLength(middle), key, offset, offset + length);
            if (order < 0) {
                low = middle + 1;
            } else if (order > 0) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -1 - low;
    }

    /** Returns the value of a key in a leaf; null if the leaf does not contain it. */
    @Nullable
    Bytes find(Bytes key) {
        int row = search(key.sharedArray(), key.sharedOffset(), key.length());
        return row < 0 ? null : value(row);
    }

    /** Returns the index of the child of a branch below which a key is stored. */
    int childIndex(byte[] key, int offset, int length) {
        int found = search(key, offset, length);
        return found >= 0 ? found : Math.max(0, -2 - found);
    }

    /**
     * Copies a value into an array as far as it fits.
     *
     * @return length of the value
     */
    int copyValue(int i, byte[] into, int intoOffset) {
        int length = (int) valueLength(i);
        int at = start + (int) (position(i) + keyLength(i));
        System.arraycopy(head, at, into, intoOffset, Math.min(length, into.length - intoOffset));
        return length;
    }

    /** Returns whether the value of a leaf element is a bucket. */
    boolean holdsBucket(int i) {
        return Layout.readInt(head, element(i)) == Layout.HOLDS_BUCKET;
    }

    /** Returns the page number of a branch's child. */
    long child(int i) {
        return Layout.readLong(head, element(i) + 8);
    }

    private Bytes bytes(long position, long length) {
        return Bytes.wrap(head, (int) (start + position), (int) length);
    }

    RuntimeException damaged(String what) {
        return file.damaged(id, what);
    }
}
