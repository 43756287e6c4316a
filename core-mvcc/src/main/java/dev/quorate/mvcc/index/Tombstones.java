/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deleted keys that the tree still contains for reads at older revisions, ordered by the revision of their deletion.
 * They are packed, so that deleting all keys does not multiply the size of the index. Not thread-safe.
 *
 * <pre>
 * tombstone = main, length of the prefix shared with the previous key, length of the rest ({@link Varints}), the rest
 * </pre>
 */
final class Tombstones {
    private static final int CHUNK_BYTES = 4096;
    private static final byte[] NO_KEY = {};

    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private byte[] lastAdded = NO_KEY;
    private byte[] lastPolled = NO_KEY;
    private long sizeBytes;

    private static final class Chunk {
        final byte[] data;
        int start;
        int end;

        Chunk(byte[] data) {
            this.data = data;
        }

        void write(long number) {
            end = Varints.write(data, end, number);
        }

        long read() {
            long number = Varints.read(data, start);
            start += Varints.length(number);
            return number;
        }
    }

    long sizeBytes() {
        return sizeBytes;
    }

    void add(long main, Bytes deleted) {
        byte[] key = deleted.toArray();
        int mismatch = Arrays.mismatch(key, lastAdded);
        int shared = mismatch < 0 ? key.length : mismatch;
        int rest = key.length - shared;
        int length = Varints.length(main) + Varints.length(shared) + Varints.length(rest) + rest;
        Chunk chunk = chunks.peekLast();
        if (chunk == null || chunk.data.length - chunk.end < length) {
            chunk = new Chunk(new byte[length > CHUNK_BYTES / 4 ? length : CHUNK_BYTES]);
            chunks.addLast(chunk);
            sizeBytes += chunk.data.length;
        }
        chunk.write(main);
        chunk.write(shared);
        chunk.write(rest);
        System.arraycopy(key, shared, chunk.data, chunk.end, rest);
        chunk.end += rest;
        lastAdded = key;
    }

    /** Removes and returns a key that was deleted at a revision or earlier; null if there is none. */
    @Nullable
    Bytes poll(long main) {
        if (!has(main)) {
            return null;
        }
        Chunk chunk = chunks.getFirst();
        chunk.read(); // its revision
        int shared = (int) chunk.read();
        int rest = (int) chunk.read();
        byte[] key = Arrays.copyOf(lastPolled, shared + rest);
        System.arraycopy(chunk.data, chunk.start, key, shared, rest);
        chunk.start += rest;
        lastPolled = key;
        if (chunk.start == chunk.end) {
            sizeBytes -= chunks.removeFirst().data.length;
        }
        if (chunks.isEmpty()) {
            lastAdded = NO_KEY;
            lastPolled = NO_KEY;
        }
        return Bytes.wrap(key);
    }

    boolean has(long main) {
        Chunk first = chunks.peekFirst();
        return first != null && Varints.read(first.data, first.start) <= main;
    }

    /** Returns the current content. It shares the chunks, because they are only appended to. */
    IndexImage image() {
        List<Bytes> parts = new ArrayList<>(chunks.size());
        chunks.forEach(chunk -> parts.add(Bytes.wrap(chunk.data, chunk.start, chunk.end - chunk.start)));
        byte[] polled = lastPolled;
        byte[] added = lastAdded;
        return out -> {
            out.bytes(polled);
            out.bytes(added);
            out.number(parts.size());
            for (Bytes part : parts) {
                out.bytes(part.sharedArray(), part.sharedOffset(), part.length());
            }
        };
    }

    /** Reads an {@link #image} into this queue, which is still empty. */
    void read(IndexInput in) throws IOException {
        lastPolled = in.bytes();
        lastAdded = in.bytes();
        long keyLength = lastPolled.length;
        for (int left = in.count(); left > 0; left--) {
            Chunk chunk = new Chunk(in.bytes());
            chunk.end = chunk.data.length;
            do {
                chunk.read(); // its revision
                long shared = chunk.read();
                long rest = chunk.read();
                IndexInput.check(
                        shared >= 0 && shared <= keyLength && rest >= 0 && rest <= chunk.end - chunk.start,
                        "a tombstone is malformed");
                keyLength = shared + rest;
                chunk.start += (int) rest;
            } while (chunk.start < chunk.end);
            chunk.start = 0;
            chunks.addLast(chunk);
            sizeBytes += chunk.end;
        }
    }
}
