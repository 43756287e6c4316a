/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.mvcc.index.VersionIndex.Version;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/** Appends versions to the {@link VersionHistory} and drops the oldest ones. Confined to the writer thread. */
final class VersionHistoryWriter {
    private static final int VERSION_BYTES_MAX = 7 * Varints.LENGTH_MAX;

    private VersionHistory versions = new VersionHistory(new byte[4][], 0);

    /** For each full chunk: main revision that superseded its last version. */
    private final Deque<Long> lastMains = new ArrayDeque<>();

    private long end = 1; // address of the next version; never 0, which means no version
    private boolean open; // whether the last chunk has space

    /** Main revision that superseded the last version of the chunk with space. */
    private long lastMain;

    VersionHistory versions() {
        return versions;
    }

    long sizeBytes() {
        return (lastMains.size() + (open ? 1L : 0L)) * VersionHistory.CHUNK_BYTES;
    }

    /**
     * Appends the newest version of a key, which is being superseded.
     *
     * @param version the version, with the address of the previous one
     * @param untilMain the main revision that supersedes it
     * @return its address
     */
    long add(Version version, long untilMain) {
        long address = reserve(untilMain);
        long previous = version.previous();
        boolean follows = previous != 0 && versions.has(previous);
        long skip = follows ? skip(previous) : 0;
        byte[] chunk = versions.chunk(address);
        int at = Varints.write(chunk, VersionHistory.index(address), version.main());
        at = Varints.write(chunk, at, version.version());
        at = Varints.write(chunk, at, version.main() - version.create());
        at = Varints.write(chunk, at, version.sub());
        at = Varints.write(chunk, at, follows ? versions.depth(previous) + 1 : 1);
        at = Varints.write(chunk, at, previous == 0 ? 0 : address - previous);
        at = Varints.write(chunk, at, skip == 0 ? 0 : address - skip);
        end = address + at - VersionHistory.index(address);
        return address;
    }

    /**
     * Returns the target of the skip link of a new version, given the address of the previous version. The distances
     * follow the skew-binary number system, so that a search takes a logarithmic number of steps (Myers, Information
     * Processing Letters 17, 1983).
     */
    private long skip(long previous) {
        long one = versions.skip(previous);
        if (one == 0) {
            return previous;
        }
        if (!versions.has(one)) {
            return previous;
        }
        long two = versions.skip(one);
        long twoDepth = two == 0 || !versions.has(two) ? 0 : versions.depth(two);
        boolean equal = versions.depth(previous) - versions.depth(one) == versions.depth(one) - twoDepth;
        return equal ? two : previous;
    }

    private long reserve(long untilMain) {
        if (open && VersionHistory.index(end) + VERSION_BYTES_MAX > VersionHistory.CHUNK_BYTES) {
            lastMains.addLast(lastMain);
            open = false;
        }
        if (!open) {
            addChunk();
        }
        lastMain = untilMain;
        return end;
    }

    private void addChunk() {
        int count = lastMains.size();
        byte[][] chunks = versions.chunks();
        if (count == chunks.length) {
            chunks = Arrays.copyOf(chunks, 2 * count);
            versions = new VersionHistory(chunks, versions.first());
        }
        chunks[count] = new byte[VersionHistory.CHUNK_BYTES];
        end = Math.max(1, (versions.first() + count) << VersionHistory.CHUNK_BITS);
        open = true;
    }

    /** Drops all chunks that reads at a main revision or later do not need. */
    void compact(long main) {
        int dropped = 0;
        while (!lastMains.isEmpty() && lastMains.getFirst() <= main) {
            lastMains.removeFirst();
            dropped++;
        }
        if (lastMains.isEmpty() && open && lastMain <= main) {
            open = false;
            dropped++;
        }
        if (dropped > 0) {
            int kept = lastMains.size() + (open ? 1 : 0);
            byte[][] chunks = Arrays.copyOfRange(versions.chunks(), dropped, dropped + Math.max(4, kept));
            versions = new VersionHistory(chunks, versions.first() + dropped);
        }
    }

    /** Returns the current content. Full chunks never change, so only the last one is copied. */
    IndexImage image() {
        List<Long> mains = new ArrayList<>(lastMains);
        byte[][] chunks = versions.chunks().clone();
        int endIndex = open ? VersionHistory.index(end) : 0;
        if (open) {
            chunks[mains.size()] = chunks[mains.size()].clone();
            mains.add(lastMain);
        }
        long first = versions.first();
        return out -> {
            out.number(first);
            out.number(mains.size());
            for (int i = 0; i < mains.size(); i++) {
                out.number(mains.get(i));
                out.bytes(chunks[i]);
            }
            out.number(endIndex);
        };
    }

    /** Reads an {@link #image} into this history, which is still empty. */
    void read(IndexInput in) throws IOException {
        long first = in.number();
        List<byte[]> chunks = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            lastMains.addLast(in.number());
            byte[] chunk = in.bytes();
            IndexInput.check(chunk.length == VersionHistory.CHUNK_BYTES, "a chunk is malformed");
            chunks.add(chunk);
        }
        versions = new VersionHistory(chunks.toArray(new byte[Math.max(4, chunks.size())][]), first);
        long endIndex = in.number();
        if (endIndex != 0) {
            IndexInput.check(!chunks.isEmpty() && endIndex >>> VersionHistory.CHUNK_BITS == 0, "a chunk is malformed");
            open = true;
            lastMain = lastMains.removeLast();
            end = ((first + lastMains.size()) << VersionHistory.CHUNK_BITS) + endIndex;
        }
    }
}
