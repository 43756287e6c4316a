/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.mvcc.index.VersionIndex.Version;

/**
 * Superseded versions of all keys. The versions of a key are a linked list, from the newest to the oldest. Each also
 * has a link that skips several versions, so that any version is found in a logarithmic number of steps.
 *
 * <pre>
 *        chunk (32 kB)                      chunk
 * … ----+--------------------------------+ +--------------------------------+ ---- …
 *       | version version version …      | | version version …              |
 * … ----+--------------------------------+ +--------------------------------+ ---- …
 *
 * version = main, version, main - create, sub, depth, distance to the previous version, distance of the skip link
 *           (all {@link Varints}; distances are in bytes, 0 for no link)
 * depth   = length of the list from this version on
 * </pre>
 *
 * <p>An address consists of the number of a chunk and an index in it. Versions are appended in the order of the
 * revisions that superseded them, and compaction needs the same order: it drops whole chunks from the beginning,
 * without a search. {@link VersionHistoryWriter} only writes after the last version that a published view can reach.
 */
final class VersionHistory {
    static final int CHUNK_BITS = 15;
    static final int CHUNK_BYTES = 1 << CHUNK_BITS;

    /** The first element is the oldest remaining chunk. Elements after the newest chunk may be null. */
    private final byte[][] chunks;

    private final long first; // number of the oldest remaining chunk

    VersionHistory(byte[][] chunks, long first) {
        this.chunks = chunks;
        this.first = first;
    }

    byte[][] chunks() {
        return chunks;
    }

    long first() {
        return first;
    }

    byte[] chunk(long address) {
        return chunks[(int) ((address >>> CHUNK_BITS) - first)];
    }

    static int index(long address) {
        return (int) address & (CHUNK_BYTES - 1);
    }

    /** Returns whether the chunk of a version still exists. */
    boolean has(long address) {
        return address >>> CHUNK_BITS >= first;
    }

    /**
     * Finds the newest version of a key at a revision or earlier.
     *
     * @param newestAddress address of the newest superseded version of the key, 0 if there is none
     * @return whether the key existed then
     * @throws MissingRecordException if the version was compacted
     */
    boolean find(long newestAddress, long atMain, Version into) {
        long address = newestAddress;
        while (address != 0) {
            if (!has(address)) {
                throw new MissingRecordException(atMain, 0);
            }
            byte[] chunk = chunk(address);
            int at = index(address);
            long main = Varints.read(chunk, at);
            if (main <= atMain) {
                read(chunk, at, into);
                return into.isLive();
            }
            at = depthIndex(chunk, at);
            at += Varints.length(Varints.read(chunk, at)); // depth
            long previous = Varints.read(chunk, at);
            long skip = Varints.read(chunk, at + Varints.length(previous));
            long skipAddress = address - skip;
            boolean useSkip =
                    skip != 0 && has(skipAddress) && Varints.read(chunk(skipAddress), index(skipAddress)) > atMain;
            address = previous == 0 ? 0 : useSkip ? skipAddress : address - previous;
        }
        return false;
    }

    private static void read(byte[] chunk, int index, Version into) {
        int at = index;
        long main = Varints.read(chunk, at);
        at += Varints.length(main);
        long version = Varints.read(chunk, at);
        at += Varints.length(version);
        long age = Varints.read(chunk, at);
        at += Varints.length(age);
        into.set(main, Varints.read(chunk, at), main - age, version, 0);
    }

    /** Returns the index of the depth field of a version. */
    private static int depthIndex(byte[] chunk, int index) {
        int at = index;
        for (int numbers = 0; numbers < 4; at++) {
            if (chunk[at] >= 0) {
                numbers++;
            }
        }
        return at;
    }

    /** Returns the length of the list that starts with a version. */
    long depth(long address) {
        byte[] chunk = chunk(address);
        return Varints.read(chunk, depthIndex(chunk, index(address)));
    }

    /** Returns the address that the skip link of a version points to, or 0. */
    long skip(long address) {
        byte[] chunk = chunk(address);
        int at = depthIndex(chunk, index(address));
        at += Varints.length(Varints.read(chunk, at));
        at += Varints.length(Varints.read(chunk, at));
        long steps = Varints.read(chunk, at);
        return steps == 0 ? 0 : address - steps;
    }
}
