/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A committed state of a store. Its pages are not overwritten while it is the current version or has readers.
 * Thread-safe.
 */
final class Version {
    private static final int HEIGHT_MAX = 64;

    private final Store store;
    private final Meta meta;
    private final long mark;
    private final SortedMap<Bytes, BucketRoot> buckets;
    private final @Nullable BucketRoot[] byNumber; // the buckets that the engine knows
    private final Pins pins = new Pins();

    /**
     * Root of a bucket.
     *
     * @param page root page; 0 if the bucket consists of one small leaf, which is stored with the root
     * @param sequence a number that bbolt stores with each bucket; not used by etcd
     */
    record BucketRoot(long page, long sequence, @Nullable Page leaf) {}

    private Version(Store store, Meta meta, long mark, SortedMap<Bytes, BucketRoot> buckets) {
        this.store = store;
        this.meta = meta;
        this.mark = mark;
        this.buckets = buckets;
        this.byNumber = new BucketRoot[store.names().size()];
    }

    /** Reads the roots of all buckets. */
    static Version load(Store store, Meta meta, long mark) {
        SortedMap<Bytes, BucketRoot> buckets = new TreeMap<>();
        Version version = new Version(store, meta, mark, buckets);
        TreeRows rows = new TreeRows(version, new BucketRoot(meta.root(), 0, null), Bytes.EMPTY, null, false);
        while (rows.next()) {
            if (!rows.holdsBucket() || rows.value().length() < Layout.BUCKET_HEADER_BYTES) {
                throw store.foreign(rows.page().id(), "the root tree contains a row that is not a bucket");
            }
            byte[] value = rows.value().toArray();
            long root = Layout.readLong(value, 0);
            Page leaf = root == 0 ? Page.inline(store, rows.page().id(), Bytes.wrap(value)) : null;
            buckets.put(rows.key().compact(), new BucketRoot(root, Layout.readLong(value, 8), leaf));
        }
        for (int i = 0; i < version.byNumber.length; i++) {
            version.byNumber[i] = buckets.get(store.names().get(i));
        }
        return version;
    }

    Store store() {
        return store;
    }

    Meta meta() {
        return meta;
    }

    /** Returns the mark of the last batch in this version. */
    long mark() {
        return mark;
    }

    Pins pins() {
        return pins;
    }

    /** Returns the buckets by name. */
    SortedMap<Bytes, BucketRoot> buckets() {
        return Collections.unmodifiableSortedMap(buckets);
    }

    /** Returns the root of the bucket with a number; null if it does not exist. */
    @Nullable
    BucketRoot root(int bucket) {
        return byNumber[bucket];
    }

    Page page(long id) {
        return store.page(id, meta.pages());
    }

    /** Reads a page for a long iteration, which must not evict the pages that single reads need. */
    Page pageOfScan(long id) {
        return store.pageOfScan(id, meta.pages());
    }

    Page top(BucketRoot root) {
        Page leaf = root.leaf();
        return leaf == null ? page(root.page()) : leaf;
    }

    /** Returns the leaf that contains a key if the key exists. */
    Page leaf(BucketRoot root, byte[] key, int offset, int length) {
        return leaf(root, key, offset, length, true);
    }

    /** Returns the same leaf, and adds it to the cache only if {@code caching}. */
    Page leaf(BucketRoot root, byte[] key, int offset, int length, boolean caching) {
        Page page = top(root);
        for (int height = 0; !page.isLeaf(); height++) {
            if (height == HEIGHT_MAX) {
                throw page.damaged("is more than " + HEIGHT_MAX + " levels below its root");
            }
            long child = page.child(page.childIndex(key, offset, length));
            page = caching ? page(child) : pageOfScan(child);
        }
        return page;
    }
}
