/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The pages that a commit writes. They replace no page of the previous version, so they can be written in any order
 * before the meta page refers to them. Confined to one thread.
 */
final class Transaction implements PageSink {
    private static final int BUFFERED_BYTES_MAX = 8 << 20;
    private static final int WRITE_BYTES_MAX = 1 << 20;
    /**
     * Written bytes after which the file is synced. At the end of a large copy, a single sync would keep the disk busy
     * for seconds, and the Raft log would wait for it.
     */
    private static final int UNSYNCED_BYTES_MAX = 32 << 20;

    private final Store store;
    private final Version base;
    private final FreePages free;
    private final boolean caching;
    private final CommitPhases phases;
    private final List<Image> buffered = new ArrayList<>();
    private long bufferedBytes;
    private long unsyncedBytes;
    private long pages;

    /**
     * A page and its overflow pages.
     *
     * @param bytes the content
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Image(long id, byte[] bytes) {}

    /**
     * Creates an empty transaction.
     *
     * @param base the version that it changes
     * @param free pages that it can write
     * @param caching whether the new pages will probably be read soon
     * @param phases measures the commit
     */
    Transaction(Store store, Version base, FreePages free, boolean caching, CommitPhases phases) {
        this.store = store;
        this.base = base;
        this.free = free;
        this.caching = caching;
        this.phases = phases;
        this.pages = base.meta().pages();
    }

    Store store() {
        return store;
    }

    CommitPhases phases() {
        return phases;
    }

    long id() {
        return base.meta().transaction() + 1;
    }

    /** Returns the number of pages of the file, including new ones. */
    long pages() {
        return pages;
    }

    /** Returns a page of the previous version. */
    Page page(long id) {
        return caching ? base.page(id) : base.pageOfScan(id);
    }

    /** Frees a page of the previous version, once that version is not used anymore. */
    void release(Page page) {
        free.hold(id(), page.id(), page.overflow());
    }

    @Override
    public int pageBytes() {
        return store.pageBytes();
    }

    @Override
    public long append(Node node) {
        int count = node.pages();
        long id = free.take(count);
        if (id < 0) {
            id = pages;
            pages += count;
        }
        byte[] image = new byte[Math.multiplyExact(count, pageBytes())];
        node.writePages(id, image, 0);
        buffered.add(new Image(id, image));
        bufferedBytes += image.length;
        store.written(Page.written(store, id, image), caching);
        if (bufferedBytes > BUFFERED_BYTES_MAX) {
            write();
        }
        return id;
    }

    /** Writes all buffered pages, consecutive ones together. */
    void write() {
        CommitPhases.Phase before = phases.enter(CommitPhases.Phase.WRITE);
        buffered.sort(Comparator.comparingLong(Image::id));
        try {
            store.reserve(pages);
            byte[] together = new byte[(int) Math.min(bufferedBytes, WRITE_BYTES_MAX)];
            long start = 0;
            int length = 0;
            for (Image image : buffered) {
                long offset = image.id * pageBytes();
                if (offset != start + length || length + image.bytes.length > together.length) {
                    store.write(start, together, length);
                    start = offset;
                    length = 0;
                }
                if (image.bytes.length > together.length) {
                    store.write(offset, image.bytes, image.bytes.length);
                    start = offset + image.bytes.length;
                } else {
                    System.arraycopy(image.bytes, 0, together, length, image.bytes.length);
                    length += image.bytes.length;
                }
            }
            store.write(start, together, length);
            unsyncedBytes += bufferedBytes;
            if (unsyncedBytes > UNSYNCED_BYTES_MAX) {
                store.sync();
                unsyncedBytes = 0;
            }
        } catch (IOException e) {
            throw store.failed("write to", e);
        }
        buffered.clear();
        bufferedBytes = 0;
        phases.enter(before);
    }
}
