/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.zip.CRC32C;
import org.h2.store.fs.FileBase;
import org.jspecify.annotations.Nullable;

/**
 * A file that has exactly the content of its last sync after a crash.
 *
 * <p>MVStore has no checksums for the content of its chunks, overwrites its header in place, and reuses free space
 * after a fixed time. A crash that tears or reorders writes could therefore destroy data that was synced long before.
 * To prevent this, writes stay in memory until the next sync, as blocks. A sync writes the blocks to a journal beside
 * the file and syncs it, and only then writes them to the file and syncs that. After a crash during the first step, the
 * file is unchanged. After a crash during the second step, the journal is complete and its blocks are written again.
 *
 * <pre>
 * file:    blocks with checksums ({@link SummedBlocks})
 * journal: magic (8), size of the content (8), number of blocks (4), CRC-32C of all other bytes (4);
 *          number of each block (8 each); the blocks with checksums, as in the file
 * </pre>
 *
 * <p>The journal also contains the size of the content, so that a truncated file is not mistaken for an older version.
 * If a block does not match its checksum, the read fails, and so do all later writes and syncs.
 *
 * <p>The journal is read by {@link #tryLock}, which must be called first. A read-only file keeps the blocks of the
 * journal in memory, and its syncs write nothing. Thread-safe.
 */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // uses its own lock
final class AtomicFile extends FileBase {
    private static final int BLOCK = SummedBlocks.BLOCK;
    private static final int CONTENT = SummedBlocks.CONTENT;
    private static final int HEAD = 24;
    private static final int BLOCKS_MAX = 16_384; // 64 MiB; larger changes are synced early
    private static final int JOURNAL_RUN = 256; // blocks of one write, so that a sync needs no copy of them all
    private static final long MAGIC = 0x51554F_4A524E_3102L;
    private static final long MAGIC_UNSUMMED = 0x51554F_4A524E_3101L;

    private final FileChannel file;
    private final boolean readOnly;
    private final SummedBlocks blocks;
    private final Opener journalOpener;
    private final Object changing = new Object(); // held for each write, truncation and sync; taken before lock
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(); // excludes readers, but not during a sync
    private final TreeMap<Long, byte[]> written = new TreeMap<>();
    private @Nullable FileChannel journal;
    private long size;
    private boolean changed;
    private long position;
    private volatile @Nullable IOException failure;

    /** Opens the journal. */
    interface Opener {
        /** Returns null if the file is read-only and has no journal. */
        @Nullable
        FileChannel open() throws IOException;
    }

    AtomicFile(FileChannel file, boolean readOnly, Opener journalOpener) throws IOException {
        this.readOnly = readOnly;
        this.file = file;
        this.journalOpener = journalOpener;
        this.blocks = new SummedBlocks(file);
        this.size = blocks.room();
    }

    @Override
    public @Nullable FileLock tryLock(long from, long length, boolean shared) throws IOException {
        FileLock held = file.tryLock(from, length, shared);
        if (held != null) {
            FileChannel opened = journalOpener.open();
            journal = opened;
            if (opened != null) {
                recover(opened);
                if (!readOnly && opened.size() > HEAD) {
                    reset(opened); // the journal of an interrupted sync may take the last space of the disk
                }
            }
        }
        return held;
    }

    private void recover(FileChannel from) throws IOException {
        long journalSize = from.size();
        if (journalSize < HEAD || journalSize > Integer.MAX_VALUE) {
            return;
        }
        ByteBuffer head = ByteBuffer.allocate(HEAD);
        readFully(from, head, 0);
        head.flip();
        long magic = head.getLong();
        long sizeThen = head.getLong();
        int count = head.getInt();
        if (magic == MAGIC_UNSUMMED) {
            throw new IOException("the file has an old format without checksums, which is no longer supported");
        }
        long length = HEAD + (long) count * (Long.BYTES + BLOCK);
        if (magic != MAGIC || count < 0 || length > journalSize) {
            return;
        }
        ByteBuffer list = ByteBuffer.allocate(HEAD + count * Long.BYTES);
        readFully(from, list, 0);
        CRC32C sum = checksum(list.array(), list.limit());
        for (int i = 0; i < count; i++) {
            byte[] block = new byte[BLOCK];
            readFully(from, ByteBuffer.wrap(block), list.limit() + (long) i * BLOCK);
            sum.update(block);
            written.put(list.getLong(HEAD + i * Long.BYTES), block);
        }
        if (list.getInt(HEAD - 4) != (int) sum.getValue()) {
            written.clear();
            return;
        }
        checkRecovered(sizeThen);
        if (count > 0 && !readOnly) {
            blocks.write(written, sizeThen);
            written.clear();
        }
        size = sizeThen;
    }

    /** Checks that the file and the blocks of the journal together are a content of this size. */
    private void checkRecovered(long content) throws IOException {
        if (content < 0 || content > Long.MAX_VALUE / 2) {
            throw new IOException("the journal is damaged: it has the size " + content);
        }
        long needed = SummedBlocks.blocks(content);
        if (written.subMap(0L, needed).size() < written.size()) {
            throw new IOException("the journal is damaged: it has a block outside the " + needed + " of the file");
        }
        long whole = blocks.room() / CONTENT;
        if (whole + written.tailMap(whole).size() < needed) {
            throw new IOException("the file has " + file.size() + " bytes instead of " + needed * BLOCK);
        }
    }

    private static CRC32C checksum(byte[] journal, int length) {
        CRC32C sum = new CRC32C();
        sum.update(journal, 0, HEAD - 4);
        sum.update(journal, HEAD, length - HEAD);
        return sum;
    }

    private static void readFully(FileChannel from, ByteBuffer target, long at) throws IOException {
        long next = at;
        while (target.hasRemaining()) {
            int count = from.read(target, next);
            if (count < 0) {
                throw new EOFException("read past the end at " + next);
            }
            next += count;
        }
    }

    private static void writeFully(FileChannel to, ByteBuffer source, long at) throws IOException {
        long next = at;
        while (source.hasRemaining()) {
            next += to.write(source, next);
        }
    }

    @Override
    public void force(boolean metadata) throws IOException {
        synchronized (changing) {
            try {
                check();
                if (changed && !readOnly) {
                    sync();
                }
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }
    }

    private void check() throws IOException {
        if (failure != null) {
            throw new IOException("the file is unusable after an earlier failure", failure);
        }
    }

    /** Readers continue meanwhile: they take the blocks that are being written from memory. */
    private void sync() throws IOException {
        FileChannel to = journal;
        if (to == null) {
            throw new IOException("the file is not locked");
        }
        written.forEach(SummedBlocks::seal);
        int count = written.size();
        int listBytes = HEAD + count * Long.BYTES;
        ByteBuffer run = ByteBuffer.allocate(listBytes + Math.min(count, JOURNAL_RUN) * BLOCK);
        run.putLong(MAGIC).putLong(size).putInt(count).putInt(0);
        written.keySet().forEach(run::putLong);
        CRC32C sum = checksum(run.array(), listBytes);
        written.values().forEach(sum::update);
        run.putInt(HEAD - 4, (int) sum.getValue());
        long at = 0;
        for (byte[] block : written.values()) {
            if (run.remaining() < BLOCK) {
                writeFully(to, run.flip(), at);
                at += run.limit();
                run.clear();
            }
            run.put(block);
        }
        writeFully(to, run.flip(), at);
        to.force(true);
        blocks.write(written, size);
        lock.writeLock().lock();
        try {
            written.clear();
        } finally {
            lock.writeLock().unlock();
        }
        changed = false;
        reset(to);
    }

    /**
     * Truncates the journal to the size of the content. This need not be durable, because the previous journal has the
     * same size in its header.
     */
    private void reset(FileChannel to) throws IOException {
        to.truncate(HEAD);
        ByteBuffer head =
                ByteBuffer.allocate(HEAD).putLong(MAGIC).putLong(size).putInt(0).putInt(0);
        head.putInt(HEAD - 4, (int) checksum(head.array(), HEAD).getValue());
        writeFully(to, head.flip(), 0);
    }

    @Override
    public int read(ByteBuffer target, long at) throws IOException {
        lock.readLock().lock();
        try {
            if (at >= size) {
                return target.hasRemaining() ? -1 : 0;
            }
            int total = (int) Math.min(target.remaining(), size - at);
            for (int done = 0; done < total; ) {
                long block = (at + done) / CONTENT;
                int inBlock = (int) ((at + done) % CONTENT);
                byte[] changedBlock = written.get(block);
                int count = total - done;
                if (changedBlock != null) {
                    count = Math.min(count, CONTENT - inBlock);
                    target.put(changedBlock, inBlock, count);
                } else {
                    Long next = written.higherKey(block);
                    if (next != null) {
                        count = (int) Math.min(count, next * CONTENT - at - done);
                    }
                    blocks.read(target, at + done, count);
                }
                done += count;
            }
            return total;
        } catch (IOException e) {
            failure = e;
            throw e;
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public int write(ByteBuffer source, long at) throws IOException {
        synchronized (changing) {
            check();
            if (at > 0 && written.size() > BLOCKS_MAX) {
                force(true); // never between a chunk and the header at 0 that refers to it
            }
            return writeToMemory(source, at);
        }
    }

    private int writeToMemory(ByteBuffer source, long at) throws IOException {
        lock.writeLock().lock();
        try {
            int total = source.remaining();
            for (long gap = SummedBlocks.blocks(size); gap < at / CONTENT; gap++) {
                written.put(gap, new byte[BLOCK]); // every block of the file has a checksum
            }
            for (int done = 0; done < total; ) {
                long block = (at + done) / CONTENT;
                int inBlock = (int) ((at + done) % CONTENT);
                int count = Math.min(total - done, CONTENT - inBlock);
                byte[] data = written.get(block);
                if (data == null) {
                    data = count == CONTENT ? new byte[BLOCK] : previousContent(block);
                    written.put(block, data);
                }
                source.get(data, inBlock, count);
                done += count;
            }
            size = Math.max(size, at + total);
            changed = true;
            return total;
        } finally {
            lock.writeLock().unlock();
        }
    }

    private byte[] previousContent(long block) throws IOException {
        try {
            return block * CONTENT < size ? blocks.read(block) : new byte[BLOCK];
        } catch (IOException e) {
            failure = e;
            throw e;
        }
    }

    @Override
    public FileChannel truncate(long length) throws IOException {
        synchronized (changing) {
            lock.writeLock().lock();
            try {
                check();
                if (length < size) {
                    written.tailMap(SummedBlocks.blocks(length), true).clear();
                    size = length;
                    changed = true;
                }
                return this;
            } finally {
                lock.writeLock().unlock();
            }
        }
    }

    @Override
    public long size() {
        lock.readLock().lock();
        try {
            return size;
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public synchronized int read(ByteBuffer target) throws IOException {
        int count = read(target, position);
        position += Math.max(0, count);
        return count;
    }

    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        int count = write(source, position);
        position += count;
        return count;
    }

    @Override
    public synchronized long position() {
        return position;
    }

    @Override
    public synchronized FileChannel position(long next) {
        position = next;
        return this;
    }

    @Override
    protected void implCloseChannel() throws IOException {
        FileChannel beside = journal;
        try {
            if (beside != null) {
                beside.close();
            }
        } finally {
            file.close(); // discards what was not synced
        }
    }
}
