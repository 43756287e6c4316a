/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.storage.bbolt.Disk.BlockFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * An open bbolt file. One thread commits; any number of threads read the pages of a {@link Version}.
 *
 * <p>A commit writes new pages into free space and syncs them. Then it writes the meta page that refers to them, in
 * place of that of the version before the last one, and syncs again. After a crash, the file therefore has the last
 * version or the one before it.
 *
 * <p>The rest of a meta page, which bbolt leaves zero, contains the mark of the last batch, the length of the stamp (1
 * byte), the stamp and a checksum. If etcd has written the page, the mark is etcd's {@code consistent_index}, and there
 * is no stamp.
 */
final class Store implements PageSource, AutoCloseable {
    /** The file grows by this amount, as in etcd. */
    private static final long GROWTH_BYTES = 16 << 20;

    /** A larger file can be read while another thread still looks for its free pages. */
    private static final long WALKED_AT_ONCE_BYTES_MAX = 16 << 20;

    private static final int MARK_AT = Layout.PAGE_HEADER_BYTES + Meta.BYTES;
    private static final int STAMP_AT = MARK_AT + Long.BYTES;
    private static final Bytes META_BUCKET = Bytes.utf8("meta");
    private static final byte[] CONSISTENT_INDEX =
            Bytes.utf8("consistent_index").toArray();

    private final BlockFile file;
    private final List<Bytes> names; // of buckets by number; empty if there is no bucket with the number
    private final PageCache cache;
    private final Deque<Version> versions = new ArrayDeque<>(); // oldest first; the last one is current
    private final CompletableFuture<@Nullable FreePages> freePages = new CompletableFuture<>(); // null after a failure
    private final int pageBytes;
    private final long openedTransaction;
    private volatile Path path; // for messages
    private long fileBytes;
    private Bytes stamp = Bytes.EMPTY;
    private volatile @Nullable Throwable walkFailure;
    private volatile long freeBytes;
    private volatile boolean closed;

    private Store(Disk disk, Path path, BlockFile file, List<Bytes> names, long cacheBytes, boolean readOnly)
            throws IOException {
        this.path = path;
        this.names = names;
        this.file = file;
        this.cache = new PageCache(cacheBytes);
        this.fileBytes = file.length();
        Meta meta = Meta.newest(new Opening(), fileBytes);
        this.pageBytes = meta.pageBytes();
        this.openedTransaction = meta.transaction();
        byte[] metaPage = metaPage(meta);
        if (PageChecksum.matches(metaPage)) {
            stamp = Bytes.copyOf(metaPage, STAMP_AT + 1, metaPage[STAMP_AT] & 0xFF);
        } else {
            disk.checkExcludesEtcd();
        }
        boolean atOnce = readOnly || meta.pages() * pageBytes <= WALKED_AT_ONCE_BYTES_MAX;
        FreePages found = atOnce ? findFreePages(meta) : null;
        Version first = Version.load(this, meta, 0);
        versions.add(Version.load(this, meta, storedMark(first)));
        if (found != null) {
            freePages.complete(found);
        } else {
            Thread thread = new Thread(() -> walk(meta), "quorate-bbolt-walk");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void walk(Meta meta) {
        try {
            freePages.complete(findFreePages(meta));
        } catch (RuntimeException | Error e) {
            walkFailure = e;
            freePages.complete(null); // completeExceptionally needs heap, which may be lacking
        }
    }

    private FreePages findFreePages(Meta meta) {
        FreePages found = new FreePages(UsedPages.of(this, meta).missing());
        freeBytes = found.count() * pageBytes;
        return found;
    }

    /**
     * Waits until the free pages are known. No page is written before.
     *
     * @throws StorageException if the file cannot be read, or is damaged
     */
    FreePages awaitFreePages() {
        FreePages found = freePages.join();
        if (found == null) {
            throw walkFailure instanceof StorageException cause ? cause : new CompletionException(walkFailure);
        }
        return found;
    }

    /** Access to the file before its page size is known. */
    private final class Opening implements PageSource {
        @Override
        public int pageBytes() {
            return Layout.PAGE_BYTES;
        }

        @Override
        public byte[] read(long offset, int count) {
            return Store.this.read(offset, count);
        }

        @Override
        public RuntimeException damaged(long page, String what) {
            return wrong("is damaged: page " + page + ": " + what);
        }

        @Override
        public RuntimeException damaged(String what) {
            return Store.this.damaged(what);
        }

        @Override
        public RuntimeException wrong(String what) {
            return Store.this.wrong(what);
        }
    }

    /**
     * Opens a file.
     *
     * @param names names of the buckets by number; empty for unused numbers
     * @param cacheBytes maximum size of the pages in memory
     * @throws StorageException if it is in use, cannot be read, or is damaged. It is not changed
     */
    static Store open(Disk disk, Path path, List<Bytes> names, long cacheBytes, boolean readOnly) {
        BlockFile file = null;
        try {
            file = readOnly ? disk.openReadOnly(path) : disk.open(path);
            return new Store(disk, path, file, names, cacheBytes, readOnly);
        } catch (IOException e) {
            throw closed(file, new StorageException("cannot open the store " + path + ": " + FailureText.of(e), e));
        } catch (RuntimeException e) {
            throw closed(file, e);
        } catch (Error e) { // an open file would keep its lock from the next start
            throw closed(file, e);
        }
    }

    private static <T extends Throwable> T closed(@Nullable BlockFile file, T cause) {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        return cause;
    }

    /** Creates a file without buckets. The caller must rename it after the first commit. */
    static Store create(Disk disk, Path path, List<Bytes> names, long cacheBytes) {
        try {
            disk.delete(path);
            try (BlockFile file = disk.open(path)) {
                byte[] pages = new byte[3 * Layout.PAGE_BYTES];
                for (int page = 0; page < 2; page++) {
                    writeMeta(
                            pages,
                            page * Layout.PAGE_BYTES,
                            new Meta(Layout.PAGE_BYTES, 2, -1, 3, page),
                            0,
                            Bytes.EMPTY);
                }
                Node.leaf(Layout.PAGE_BYTES, Layout.HOLDS_BUCKET).writePages(2, pages, 2 * Layout.PAGE_BYTES);
                file.write(0, pages, pages.length);
            }
        } catch (IOException e) {
            throw new StorageException("cannot create the store " + path + ": " + FailureText.of(e), e);
        }
        return open(disk, path, names, cacheBytes, false);
    }

    private static void writeMeta(byte[] into, int at, Meta meta, long mark, Bytes stamp) {
        Layout.writePageHeader(into, at, meta.transaction() % 2, Layout.META, 0, 0);
        meta.write(into, at + Layout.PAGE_HEADER_BYTES);
        Layout.writeLong(into, at + MARK_AT, mark);
        into[at + STAMP_AT] = (byte) stamp.length();
        stamp.copyTo(into, at + STAMP_AT + 1);
        PageChecksum.write(into, at, meta.pageBytes());
    }

    private byte[] metaPage(Meta meta) {
        return read(meta.transaction() % 2 * pageBytes, pageBytes);
    }

    private long storedMark(Version version) {
        byte[] page = metaPage(version.meta());
        if (PageChecksum.matches(page)) {
            return Layout.readLong(page, MARK_AT);
        }
        Version.BucketRoot bucket = version.buckets().get(META_BUCKET);
        if (bucket == null) {
            return 0;
        }
        Page leaf = version.leaf(bucket, CONSISTENT_INDEX, 0, CONSISTENT_INDEX.length);
        int row = leaf.search(CONSISTENT_INDEX, 0, CONSISTENT_INDEX.length);
        byte[] index = new byte[Long.BYTES];
        return row < 0 || leaf.copyValue(row, index, 0) != Long.BYTES
                ? 0
                : Long.reverseBytes(Layout.readLong(index, 0));
    }

    Bytes stamp() {
        return stamp;
    }

    /** Sets the stamp of the following commits. */
    void setStamp(Bytes next) {
        stamp = next;
    }

    /** Called when the open file was renamed. */
    void renamed(Path name) {
        path = name;
    }

    /** Returns the names of the buckets by number. */
    List<Bytes> names() {
        return names;
    }

    /** Returns the last committed version. Called by the thread that commits. */
    Version current() {
        return versions.getLast();
    }

    /**
     * Commits changes. The returned version is durable. After an exception, the store must not be written anymore.
     *
     * @param changes changes by name of the bucket; missing buckets are created
     * @param mark mark of the last batch
     * @param caching whether the changed rows will probably be read soon
     */
    Version commit(Map<Bytes, Rows> changes, long mark, boolean caching) {
        return commit(changes, mark, caching, CommitPhases.unmeasured());
    }

    /** Commits changes and measures the phases of the commit. */
    Version commit(Map<Bytes, Rows> changes, long mark, boolean caching, CommitPhases phases) {
        FreePages free = awaitFreePages();
        phases.start();
        Version base = current();
        free.release(oldestInUse());
        Transaction transaction = new Transaction(this, base, free, caching, phases);
        SortedMap<Bytes, Bytes> values = new TreeMap<>();
        changes.forEach((name, rows) ->
                values.put(name, TreeUpdate.ofBucket(transaction, base.buckets().get(name), rows)));
        Meta before = base.meta();
        long root = before.root();
        if (!values.isEmpty()) {
            root = TreeUpdate.ofRoot(transaction, root, new Values(values));
        }
        if (before.freeList() != Meta.NO_FREE_LIST) {
            releaseFreeList(free, transaction, before.freeList());
        }
        transaction.write();
        phases.enter(CommitPhases.Phase.WRITE);
        Meta meta = new Meta(pageBytes, root, Meta.NO_FREE_LIST, transaction.pages(), transaction.id());
        byte[] page = new byte[pageBytes];
        writeMeta(page, 0, meta, mark, stamp);
        try {
            file.sync();
            file.write(meta.transaction() % 2 * pageBytes, page, pageBytes);
            file.sync();
        } catch (IOException e) {
            throw failed("write to", e);
        }
        phases.finish();
        Version next = Version.load(this, meta, mark);
        versions.add(next);
        freeBytes = free.count() * pageBytes;
        return next;
    }

    private void releaseFreeList(FreePages free, Transaction transaction, long id) {
        byte[] header = read(id * pageBytes, Layout.PAGE_HEADER_BYTES);
        free.hold(transaction.id(), id, Layout.readInt(header, Layout.OVERFLOW_AT));
    }

    /** Iterates over new values of buckets. */
    private static final class Values implements Rows {
        private final Iterator<Map.Entry<Bytes, Bytes>> values;
        private Map.@Nullable Entry<Bytes, Bytes> current;

        Values(SortedMap<Bytes, Bytes> values) {
            this.values = values.entrySet().iterator();
        }

        @Override
        public boolean next() {
            current = values.hasNext() ? values.next() : null;
            return current != null;
        }

        private Map.Entry<Bytes, Bytes> current() {
            if (current == null) {
                throw new IllegalStateException("there is no current row");
            }
            return current;
        }

        @Override
        public Bytes key() {
            return current().getKey();
        }

        @Override
        public Bytes value() {
            return current().getValue();
        }
    }

    /** Removes versions without readers. Returns the transaction number of the oldest one in use. */
    private long oldestInUse() {
        while (versions.size() > 1 && versions.element().pins().isEmpty()) {
            versions.remove();
        }
        return versions.element().meta().transaction();
    }

    /** Returns whether a version has readers. Final once the engine uses another store. */
    boolean isInUse() {
        return versions.stream().anyMatch(version -> !version.pins().isEmpty());
    }

    /** Returns the size of the pages that the last version does not use; 0 until they are known. */
    long freeBytes() {
        return freeBytes;
    }

    Page page(long id, long pages) {
        Page page = cache.get(id);
        if (page == null) {
            page = load(id, pages);
            cache.put(page);
        }
        return page;
    }

    Page pageOfScan(long id, long pages) {
        Page page = cache.get(id);
        if (page == null) {
            page = load(id, pages);
            if (!page.isLeaf()) {
                cache.put(page);
            }
        }
        return page;
    }

    private Page load(long id, long pages) {
        if (id < 2 || id >= pages) {
            throw damaged("it refers to page " + Long.toUnsignedString(id) + " of " + pages);
        }
        return Page.readWhole(this, id, pages);
    }

    /** Makes a new page available to reads. */
    void written(Page page, boolean caching) {
        if (caching) {
            cache.put(page);
        } else {
            cache.remove(page.id());
        }
    }

    /** Extends the file if it is too short. */
    void reserve(long pages) throws IOException {
        if (pages * pageBytes > fileBytes) {
            fileBytes = pages * pageBytes + GROWTH_BYTES;
            file.resize(fileBytes);
        }
    }

    void write(long offset, byte[] bytes, int length) throws IOException {
        if (length > 0) {
            file.write(offset, bytes, length);
        }
    }

    void sync() throws IOException {
        file.sync();
    }

    @Override
    public int pageBytes() {
        return pageBytes;
    }

    @Override
    public byte[] read(long offset, int count) {
        byte[] bytes = new byte[count];
        try {
            file.read(offset, bytes);
        } catch (IOException e) {
            if (closed) {
                throw new IllegalStateException("the store is closed", e);
            }
            throw failed("read", e);
        }
        return bytes;
    }

    @Override
    public StorageException damaged(long page, String what) {
        return damaged(place(page) + what);
    }

    /** A valid meta page leads only to pages that were synced before it, so no crash explains their damage. */
    @Override
    public StorageException damaged(String what) {
        return new StorageException("the store " + path + " is damaged: " + what, new ChecksumException(what, null));
    }

    /** Creates the exception for an intact page that neither etcd nor this engine would write. */
    StorageException foreign(long page, String what) {
        return wrong("is damaged: " + place(page) + what);
    }

    private String place(long page) {
        return "page " + page + " at offset " + page * pageBytes + ": ";
    }

    @Override
    public StorageException wrong(String what) {
        return new StorageException("the store " + path + " " + what, null);
    }

    StorageException failed(String what, IOException cause) {
        return new StorageException("cannot " + what + " the store " + path + ": " + FailureText.of(cause), cause);
    }

    /**
     * Removes the unused space at the end of the file, unless nothing was committed since it was opened. If the newest
     * meta page is damaged, its version may lie in that space.
     */
    void trim() {
        if (current().meta().transaction() == openedTransaction) {
            return;
        }
        try {
            file.resize(current().meta().pages() * pageBytes);
        } catch (IOException e) {
            throw failed("truncate", e);
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            file.close();
        } catch (IOException e) {
            throw failed("close", e);
        }
    }
}
