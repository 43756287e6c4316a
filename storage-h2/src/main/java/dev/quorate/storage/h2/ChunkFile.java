/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.storage.ChecksumException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.LongSupplier;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.h2.mvstore.SFChunk;
import org.jspecify.annotations.Nullable;

/**
 * MVStore's file, in which each commit is one chunk. A single live page keeps its whole chunk, so the live pages of
 * sparse chunks must be written again. MVStore does that only in its background thread, which also commits and
 * therefore does not run.
 *
 * <p>Each byte of a commit is written twice, to the journal and to the file. So commits and the steps of a
 * defragmentation become smaller as the disk fills.
 */
final class ChunkFile extends WrapSafeFile {
    /** Sparse chunks are rewritten while less than this share of all chunks is live. */
    private static final int TOTAL_PERCENT = 70;

    /** In a sparse chunk, at most this share is live. A rewrite thus frees at least as much as it writes. */
    private static final int SPARSE_PERCENT = 50;

    private static final int REWRITE_BYTES_MIN = 4 << 20;
    private static final int REWRITE_BYTES_MAX = 64 << 20;
    private static final int STEP_BYTES_MIN = 64 << 10;
    private static final int DENSE_PERCENT = 75;

    private final LongSupplier freeBytes;

    /** Most bytes to rewrite in one commit, which holds each of them on the heap several times. */
    private final int rewriteBytesMax;

    private volatile @Nullable MVStoreException corruption;

    /** @param freeBytes returns the free space of the disk */
    ChunkFile(H2Limits limits, LongSupplier freeBytes) {
        super(Map.of("cacheSize", limits.cacheMegabytes()));
        this.freeBytes = freeBytes;
        rewriteBytesMax = Math.clamp(limits.unsavedBytesMax(), REWRITE_BYTES_MIN, REWRITE_BYTES_MAX);
        setRetentionTime(0); // the delay protects against reordered writes, which an AtomicFile does not have
    }

    /** Returns the size of the changes that may wait for a commit: the WAL and the previous commit need space too. */
    long commitBytesMax() {
        return fit(Long.MAX_VALUE, 8);
    }

    /** Returns whether the next commit is likely to extend the file: holes between a few chunks may be too small. */
    boolean isDense() {
        return getFillRate() > DENSE_PERCENT;
    }

    private long fit(long bytes, int partsOfFreeSpace) {
        return Math.min(bytes, Math.max(STEP_BYTES_MIN, freeBytes.getAsLong() / partsOfFreeSpace));
    }

    @Override
    public boolean compact(int fillPercent, int bytes) {
        return super.compact(fillPercent, (int) fit(bytes, 8));
    }

    @Override
    public void compactMoveChunks(int fillPercent, long bytes, MVStore store) {
        // The same sync writes the unsaved pages. Both may go to the end of the file, and to the journal.
        long fitting = freeBytes.getAsLong() / 16 * 7 - store.getUnsavedMemory();
        super.compactMoveChunks(fillPercent, Math.min(bytes, Math.max(STEP_BYTES_MIN, fitting)), store);
    }

    @Override
    public ByteBuffer readFully(SFChunk chunk, long position, int length) {
        try {
            return super.readFully(chunk, position, length);
        } catch (MVStoreException e) {
            if (ChecksumException.isIn(e)) {
                corruption = e;
            }
            throw e;
        }
    }

    /** Returns why opening has failed. MVStore drops a failed read of a chunk header, and looks for other chunks. */
    RuntimeException causeOf(RuntimeException failure) {
        MVStoreException dropped = corruption;
        return dropped == null || ChecksumException.isIn(failure) ? failure : dropped;
    }

    /** Closes the file after a failed attempt to open the store. */
    void discard() {
        try {
            close();
        } catch (RuntimeException e) {
            return; // MVStore closes the file first, and then fails on the parts that it has not created yet
        }
    }

    /**
     * Adds the live pages of some sparse chunks to the next commit. The amount follows the size of that commit, so that
     * it keeps up with the writer. No map may be changed concurrently.
     */
    void rewriteSparseChunks(MVStore store) {
        if (!hasPersistentData() || getChunksFillRate() >= TOTAL_PERCENT) {
            return;
        }
        store.executeFilestoreOperation(() -> {
            int bytesMax = (int) fit(rewriteBytesMax, 8);
            int bytes = Math.min(bytesMax, Math.max(REWRITE_BYTES_MIN, store.getUnsavedMemory()));
            while (!rewriteChunks(bytes, SPARSE_PERCENT) && bytes < bytesMax) {
                // MVStore skips a chunk with more live bytes than the limit.
                bytes = Math.min(bytesMax, 2 * bytes);
            }
        });
    }
}
