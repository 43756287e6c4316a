/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import java.util.Map;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.SingleFileStore;

/**
 * MVStore's file, in which each commit is one chunk. A single live page keeps its whole chunk, so the live pages of
 * sparse chunks must be written again. MVStore does that only in its background thread, which also commits and
 * therefore does not run.
 */
final class ChunkFile extends SingleFileStore {
    /** Sparse chunks are rewritten while less than this share of all chunks is live. */
    private static final int TOTAL_PERCENT = 70;

    /** In a sparse chunk, at most this share is live. A rewrite thus frees at least as much as it writes. */
    private static final int SPARSE_PERCENT = 50;

    private static final int REWRITE_BYTES_MIN = 4 << 20;
    private static final int REWRITE_BYTES_MAX = 64 << 20;

    /** Most bytes to rewrite in one commit, which holds each of them on the heap several times. */
    private final int rewriteBytesMax;

    ChunkFile(H2Limits limits) {
        super(Map.of("cacheSize", limits.cacheMegabytes()));
        rewriteBytesMax = (int) Math.max(REWRITE_BYTES_MIN, Math.min(REWRITE_BYTES_MAX, limits.unsavedBytesMax()));
        setRetentionTime(0); // the delay protects against reordered writes, which an AtomicFile does not have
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
            int bytes = Math.min(rewriteBytesMax, Math.max(REWRITE_BYTES_MIN, store.getUnsavedMemory()));
            while (!rewriteChunks(bytes, SPARSE_PERCENT) && bytes < rewriteBytesMax) {
                // MVStore skips a chunk with more live bytes than the limit.
                bytes = Math.min(rewriteBytesMax, 2 * bytes);
            }
        });
    }
}
