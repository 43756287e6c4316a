/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.stream.StreamSupport;
import org.h2.mvstore.Chunk;
import org.h2.mvstore.FileStore;
import org.h2.mvstore.SFChunk;
import org.h2.mvstore.SingleFileStore;
import org.jspecify.annotations.Nullable;

/**
 * MVStore's file, corrected for the wrap of its chunk IDs. Each commit takes an ID of 26 bits. After the wrap, IDs are
 * used again, and those of live chunks must be skipped. H2 2.6.260 loses data in that state when it opens the file.
 */
abstract class WrapSafeFile extends SingleFileStore {
    private static final VarHandle COUNTER = counter();

    WrapSafeFile(Map<String, Object> config) {
        super(config);
    }

    /** Also works on the module path, because the jar has its copy of H2 in this module. */
    private static VarHandle counter() {
        try {
            return MethodHandles.privateLookupIn(FileStore.class, MethodHandles.lookup())
                    .findVarHandle(FileStore.class, "lastChunkId", int.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot access MVStore's counter of chunk IDs", e);
        }
    }

    /**
     * Moves the counter above the largest ID, because only there does MVStore skip the IDs of live chunks. Without a
     * chunk, the counter stays 0, which means that the next chunk has no predecessor.
     */
    @Override
    protected void readStoreHeader(boolean recovery) {
        super.readStoreHeader(recovery);
        if (hasPersistentData()) {
            COUNTER.set(this, lastChunk.id + Chunk.MAX_ID + 1);
        }
    }

    /**
     * Makes the store header follow each chunk. Otherwise MVStore finds the newest chunk through a chain that starts at
     * the header, and misses that a skipped ID or the wrap has broken that chain.
     */
    @Override
    protected void writeFully(@Nullable SFChunk chunk, long position, ByteBuffer content) {
        super.writeFully(chunk, position, content);
        if (chunk != null) {
            storeHeader.put("clean", 1); // MVStore removes this entry next, and therefore writes the header
        }
    }

    /**
     * Called while the file is opened, when MVStore has chosen its last chunk. Follows the chain beyond skipped IDs,
     * because the header is older if the file has wrapped without this class.
     *
     * <p>Returns only the chunks that are not in their place, for MVStore to search. Otherwise it prefers a freed chunk
     * with the same ID, which a crash can leave at the end of the file.
     */
    @Override
    protected Iterable<SFChunk> getChunksFromLayoutMap() {
        while (lastChunk.id != lastChunk.version) { // they are equal until the wrap
            SFChunk next = readChunkHeaderOptionally(lastChunk.next);
            if (next == null
                    || next.version != lastChunk.version + 1
                    || readChunkHeaderAndFooter(next.block, next.id) == null) {
                break;
            }
            setLastChunk(next);
        }
        Iterable<SFChunk> all = super.getChunksFromLayoutMap();
        return () -> StreamSupport.stream(all.spliterator(), false)
                .filter(chunk -> readChunkHeaderAndFooter(chunk.block, chunk.id) == null)
                .iterator();
    }
}
