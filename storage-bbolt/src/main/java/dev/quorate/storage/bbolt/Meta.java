/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import org.jspecify.annotations.Nullable;

/**
 * The 64 bytes after the headers of page 0 and page 1, which describe the file.
 *
 * @param pageBytes page size
 * @param root root page of the root tree
 * @param freeList page of the free list; {@link #NO_FREE_LIST} if there is none
 * @param pages number of pages, including free ones
 * @param transaction number of the transaction that wrote the page; the page with the higher number is current
 */
record Meta(int pageBytes, long root, long freeList, long pages, long transaction) {
    static final int BYTES = 64;
    static final long NO_FREE_LIST = -1;

    private static final long MAGIC = 0xED0CDAEDL;
    private static final long VERSION = 2;
    private static final int PAGE_BYTES_MIN = 1024;
    private static final int PAGE_BYTES_MAX = 16 << 20;

    /** Writes the content of a meta page after its header. */
    void write(byte[] into, int at) {
        Layout.writeInt(into, at, (int) MAGIC);
        Layout.writeInt(into, at + 4, (int) VERSION);
        Layout.writeInt(into, at + 8, pageBytes);
        Layout.writeInt(into, at + 12, 0);
        Layout.writeLong(into, at + 16, root);
        Layout.writeLong(into, at + 24, 0); // sequence of the root bucket
        Layout.writeLong(into, at + 32, freeList);
        Layout.writeLong(into, at + 40, pages);
        Layout.writeLong(into, at + 48, transaction);
        Layout.writeLong(into, at + 56, checksum(into, at));
    }

    /**
     * Reads a meta page.
     *
     * @param from the start of the page
     * @return null if the page is damaged or not a meta page
     */
    static @Nullable Meta read(byte[] from, long id) {
        int at = Layout.PAGE_HEADER_BYTES;
        if (Layout.readLong(from, 0) != id
                || Layout.readShort(from, Layout.FLAGS_AT) != Layout.META
                || Layout.readInt(from, at) != MAGIC
                || Layout.readInt(from, at + 4) != VERSION
                || Layout.readLong(from, at + 56) != checksum(from, at)) {
            return null;
        }
        long pageBytes = Layout.readInt(from, at + 8);
        if (pageBytes < PAGE_BYTES_MIN || pageBytes > PAGE_BYTES_MAX || Long.bitCount(pageBytes) != 1) {
            return null;
        }
        return new Meta(
                (int) pageBytes,
                Layout.readLong(from, at + 16),
                Layout.readLong(from, at + 32),
                Layout.readLong(from, at + 40),
                Layout.readLong(from, at + 48));
    }

    /**
     * Reads the meta pages of a file. As in bbolt, one invalid meta page is accepted if the other one is valid, because
     * a crash can tear it.
     *
     * @param fileBytes length of the file
     * @return the one with the higher transaction number
     * @throws RuntimeException if both are damaged, or if pages are missing at the end; created by the file
     */
    static Meta newest(PageSource file, long fileBytes) {
        Meta first = at(file, fileBytes, 0, 0);
        Meta second = null;
        if (first != null) {
            second = at(file, fileBytes, first.pageBytes, 1);
        } else {
            for (int shift = 0; shift <= 14 && second == null; shift++) {
                second = at(file, fileBytes, (long) PAGE_BYTES_MIN << shift, 1);
            }
        }
        Meta found = first == null || (second != null && second.transaction > first.transaction) ? second : first;
        if (found == null) {
            throw isGarbled(file, fileBytes, 0, 0) || isGarbled(file, fileBytes, Layout.PAGE_BYTES, 1)
                    ? file.damaged("neither page 0 nor page 1 is an intact meta page")
                    : file.wrong("is not a bbolt file: neither page 0 nor page 1 is a valid meta page");
        }
        if (found.pages < 3 || found.pages > fileBytes / found.pageBytes) {
            throw file.wrong("is truncated: it has " + fileBytes + " bytes instead of "
                    + Long.toUnsignedString(found.pages) + " pages of " + found.pageBytes);
        }
        return found;
    }

    private static @Nullable Meta at(PageSource file, long fileBytes, long offset, long id) {
        int bytes = Layout.PAGE_HEADER_BYTES + BYTES;
        if (offset + bytes > fileBytes) {
            return null;
        }
        Meta meta = read(file.read(offset, bytes), id);
        return meta == null || meta.pageBytes * id != offset ? null : meta;
    }

    /** Returns whether bytes were written as a meta page of this version, and have changed since. */
    private static boolean isGarbled(PageSource file, long fileBytes, long offset, long id) {
        int at = Layout.PAGE_HEADER_BYTES;
        if (offset + at + BYTES > fileBytes) {
            return false;
        }
        byte[] page = file.read(offset, at + BYTES);
        boolean known = Layout.readInt(page, at) == MAGIC && Layout.readInt(page, at + 4) == VERSION;
        boolean headed = Layout.readLong(page, 0) == id && Layout.readShort(page, Layout.FLAGS_AT) == Layout.META;
        Layout.writeInt(page, at, (int) MAGIC); // if these two have changed, the checksum still proves the format
        Layout.writeInt(page, at + 4, (int) VERSION);
        return Layout.readLong(page, at + 56) == checksum(page, at) ? !(known && headed) : known;
    }

    /** Returns the FNV-1a hash of the bytes before the checksum. */
    private static long checksum(byte[] bytes, int at) {
        long hash = 0xCBF2_9CE4_8422_2325L;
        for (int i = at; i < at + 56; i++) {
            hash = (hash ^ (bytes[i] & 0xFF)) * 0x0000_0100_0000_01B3L;
        }
        return hash;
    }
}
