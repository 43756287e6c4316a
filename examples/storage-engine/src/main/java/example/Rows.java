/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageSnapshot;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The store after one batch. It is immutable, so it also serves as a snapshot. A key in the tree begins with the number
 * of its bucket.
 *
 * @param bytes length of all keys and values
 * @param requireOpen throws if the engine is closed
 */
record Rows(@Nullable Tree root, long mark, long bytes, Runnable requireOpen) implements StorageSnapshot {
    static Bytes key(Bucket bucket, Bytes key) {
        return Bytes.wrap(new byte[] {(byte) bucket.number()}).concat(key);
    }

    /** Returns the rows after some {@link Changes}. */
    Rows apply(byte[] changes) {
        ByteBuffer in = ByteBuffer.wrap(changes);
        long nextMark = in.getLong();
        Tree tree = root;
        long size = bytes;
        while (in.hasRemaining()) {
            Bytes key = Objects.requireNonNull(Changes.read(in));
            Bytes value = Changes.read(in);
            size += length(key, value) - length(key, Tree.get(tree, key));
            tree = value == null ? Tree.remove(tree, key) : Tree.put(tree, key, value);
        }
        return new Rows(tree, nextMark, size, requireOpen);
    }

    private static long length(Bytes key, @Nullable Bytes value) {
        return value == null ? 0 : (long) key.length() + value.length();
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        requireOpen.run();
        return Tree.get(root, key(bucket, key));
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        Bytes value = get(bucket, Bytes.wrap(key, keyOffset, keyLength));
        if (value != null && value.length() <= into.length - intoOffset) {
            value.copyTo(into, intoOffset);
        }
        return value == null ? -1 : value.length();
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        requireOpen.run();
        Bytes end = to != null ? key(bucket, to) : Bytes.wrap(new byte[] {(byte) (bucket.number() + 1)});
        return new Range(key(bucket, from), to == null && bucket.number() == 255 ? null : end, reverse);
    }

    @Override
    public void close() {}

    private final class Range implements Cursor {
        private final Bytes first;
        private final @Nullable Bytes end;
        private final boolean reverse;
        private @Nullable Tree row;

        Range(Bytes first, @Nullable Bytes end, boolean reverse) {
            this.first = first;
            this.end = end;
            this.reverse = reverse;
        }

        @Override
        public boolean next() {
            requireOpen.run();
            Tree next = row != null
                    ? Tree.nearest(root, row.key(), reverse, true)
                    : reverse ? last() : Tree.nearest(root, first, false, false);
            boolean inside = next != null
                    && next.key().compareTo(first) >= 0
                    && (end == null || next.key().compareTo(end) < 0);
            row = inside ? next : row;
            return inside;
        }

        private @Nullable Tree last() {
            Tree node = root;
            while (node != null && node.right() != null) {
                node = node.right();
            }
            return end == null ? node : Tree.nearest(root, end, true, true);
        }

        @Override
        public Bytes key() {
            Bytes key = Objects.requireNonNull(row).key();
            return key.slice(1, key.length());
        }

        @Override
        public Bytes value() {
            return Objects.requireNonNull(row).value();
        }

        @Override
        public void close() {}
    }
}
