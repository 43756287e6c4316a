/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.storage.StorageReader.Cursor;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A verified snapshot file. The check covers a meta page and every page of every tree, and that no page is used twice.
 * If the file has a free list, it must contain exactly the unused pages. Without one, as etcd writes it on Linux, all
 * unreachable pages are free.
 *
 * <p>As in bbolt, one invalid meta page is accepted if the other one is valid, because a crash can tear it.
 */
final class BboltFile implements SnapshotFile {
    private final DataFile file;
    private final Meta meta;
    private final Map<Bytes, Slot> slots = new TreeMap<>();

    /**
     * Location of a bucket.
     *
     * @param page the page that contains the value
     * @param value value of the bucket in the root tree
     */
    private record Slot(long page, Bytes value) {}

    private BboltFile(DataFile file, Meta meta) {
        this.file = file;
        this.meta = meta;
    }

    static BboltFile open(Path path) {
        return open(path, true);
    }

    /** @param allPages false to read only the list of the buckets */
    static BboltFile open(Path path, boolean allPages) {
        DataFile data = new DataFile(path);
        try {
            BboltFile opened = new BboltFile(data, metaOf(data));
            opened.check(allPages);
            return opened;
        } catch (RuntimeException e) {
            data.close();
            throw e;
        }
    }

    private static Meta metaOf(DataFile file) {
        Meta found = Meta.newest(file, file.dataBytes());
        file.setPageBytes(found.pageBytes());
        return found;
    }

    private void check(boolean allPages) {
        PageMarks marks = new PageMarks(file, meta.pages());
        marks.add(0, 1);
        TreeWalk root = new TreeWalk(file, meta.pages(), marks).from(meta.root());
        while (root.next()) {
            Page page = root.page();
            if (!root.holdsBucket()) {
                throw page.damaged("the root tree contains a row that is not a bucket: " + root.key());
            }
            if (!Bytes.utf8(root.key().toUtf8()).equals(root.key())) {
                throw page.damaged("the name of a bucket is not UTF-8: " + root.key());
            }
            Slot slot = new Slot(page.id(), root.value());
            slots.put(root.key().compact(), slot);
            TreeWalk rows = walk(slot, marks);
            while (allPages && rows.next()) {
                refuseBucket(rows);
                rows.value();
            }
        }
        if (allPages && meta.freeList() != Meta.NO_FREE_LIST) {
            checkFreeList(marks);
        }
    }

    private static void refuseBucket(TreeWalk rows) {
        if (rows.holdsBucket()) {
            throw rows.page().damaged("contains a nested bucket, " + rows.key() + ", which etcd does not use");
        }
    }

    private TreeWalk walk(Slot slot, @Nullable PageMarks marks) {
        if (slot.value.length() < Layout.BUCKET_HEADER_BYTES) {
            throw file.damaged(slot.page, "a bucket has " + slot.value.length() + " bytes");
        }
        long root = Layout.readLong(slot.value.toArray(), 0);
        TreeWalk walk = new TreeWalk(file, meta.pages(), marks);
        return root == 0 ? walk.over(Page.inline(file, slot.page, slot.value)) : walk.from(root);
    }

    private void checkFreeList(PageMarks marks) {
        long id = meta.freeList();
        if (id < 2 || id >= meta.pages()) {
            throw file.wrong("has its free list at page " + Long.toUnsignedString(id) + " of " + meta.pages());
        }
        long at = id * meta.pageBytes();
        byte[] header = file.read(at, Layout.PAGE_HEADER_BYTES + Long.BYTES);
        long overflow = Layout.readInt(header, Layout.OVERFLOW_AT);
        if (Layout.readLong(header, 0) != id
                || Layout.readShort(header, Layout.FLAGS_AT) != Layout.FREE_LIST
                || overflow >= meta.pages() - id) {
            throw file.damaged(id, "is not a free list");
        }
        marks.add(id, overflow);
        long count = Layout.readShort(header, Layout.COUNT_AT);
        at += Layout.PAGE_HEADER_BYTES;
        if (count == 0xFFFF) {
            count = Layout.readLong(header, Layout.PAGE_HEADER_BYTES);
            at += Long.BYTES;
        }
        long room = (id + overflow + 1) * meta.pageBytes() - at;
        if (count < 0 || count > room / Long.BYTES) {
            throw file.damaged(id, "lists " + count + " pages in " + room + " bytes");
        }
        checkFreePages(marks, id, at, count);
        long missing = marks.firstMissing();
        if (missing >= 0) {
            throw file.damaged(missing, "is neither used nor free");
        }
    }

    private void checkFreePages(PageMarks marks, long id, long offset, long count) {
        int batch = 4096;
        for (long done = 0; done < count; done += batch) {
            int some = (int) Math.min(batch, count - done);
            byte[] ids = file.read(offset + done * Long.BYTES, some * Long.BYTES);
            for (int i = 0; i < some; i++) {
                long free = Layout.readLong(ids, i * Long.BYTES);
                if (free < 2 || free >= meta.pages()) {
                    throw file.damaged(id, "lists page " + Long.toUnsignedString(free) + " of " + meta.pages());
                }
                marks.add(free, 0);
            }
        }
    }

    @Override
    public long sizeBytes() {
        return meta.pages() * meta.pageBytes();
    }

    @Override
    public boolean hasHash() {
        return file.hasHash();
    }

    @Override
    public void verifyHash() {
        file.verifyHash();
    }

    @Override
    public List<String> buckets() {
        return slots.keySet().stream().map(Bytes::toUtf8).toList();
    }

    @Override
    public Cursor scan(String bucket) {
        Slot slot = slots.get(Bytes.utf8(bucket));
        if (slot == null) {
            throw new IllegalArgumentException("the snapshot has no bucket " + bucket);
        }
        return new Rows(walk(slot, null));
    }

    @Override
    public void close() {
        file.close();
    }

    /**
     * The rows of a bucket.
     *
     * @param walk position in the tree
     */
    private record Rows(TreeWalk walk) implements Cursor {
        @Override
        public boolean next() {
            if (!walk.next()) {
                return false;
            }
            refuseBucket(walk);
            return true;
        }

        @Override
        public Bytes key() {
            return walk.key();
        }

        @Override
        public Bytes value() {
            return walk.value();
        }

        @Override
        public void close() {
            // the file belongs to the snapshot
        }
    }
}
