/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageReader.Cursor;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Iterates once over a store, step by step. Writes each bucket as a tree, and the root tree with all buckets. */
final class ImageWalk implements AutoCloseable {
    private final StorageReader state;
    private final Iterator<Bucket> buckets;
    private final PageSink sink;
    private final TreeWriter rootTree;
    private @Nullable Bucket bucket;
    private @Nullable Cursor cursor;
    private @Nullable TreeWriter tree;
    private byte[] blanks = new byte[0];
    private long root;

    /**
     * Creates a walk.
     *
     * @param state the store
     * @param buckets buckets to write, sorted by name
     * @param sink receives the pages
     */
    ImageWalk(StorageReader state, List<Bucket> buckets, PageSink sink) {
        this.state = state;
        this.buckets = buckets.iterator();
        this.sink = sink;
        this.rootTree = new TreeWriter(sink, Layout.HOLDS_BUCKET);
    }

    /**
     * Processes the next row.
     *
     * @return false if everything was written
     */
    boolean step() {
        if (cursor == null || tree == null || bucket == null) {
            return open();
        }
        if (cursor.next()) {
            tree.add(cursor.key(), sink instanceof PageSink.Counter ? blank(cursor.valueLength()) : cursor.value());
            return true;
        }
        close();
        rootTree.add(Bytes.utf8(bucket.name()), tree.finishBucket(0));
        tree = null;
        return true;
    }

    /** Returns a stand-in for a value, since the layout depends only on lengths. */
    private Bytes blank(int length) {
        if (length > blanks.length) {
            blanks = new byte[length];
        }
        return Bytes.wrap(blanks, 0, length);
    }

    private boolean open() {
        if (!buckets.hasNext()) {
            root = rootTree.finish();
            return false;
        }
        Bucket next = buckets.next();
        bucket = next;
        tree = TreeWriter.packing(sink);
        cursor = state.scan(next, Bytes.EMPTY, null, false);
        return true;
    }

    /** Returns the root page. Called after {@link #step} has returned false. */
    long root() {
        return root;
    }

    @Override
    public void close() {
        Cursor open = cursor;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }
}
