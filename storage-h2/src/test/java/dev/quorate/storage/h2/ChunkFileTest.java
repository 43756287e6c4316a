/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChunkFileTest {
    private static final int MIB = 1 << 20;

    @TempDir
    Path folder;

    /** Returns the bytes that are rewritten of a chunk in which 12 of 36 large values are live. */
    private int rewrittenBytes(long limitBytes) {
        ChunkFile chunks = new ChunkFile(new H2Limits(1, limitBytes), () -> Long.MAX_VALUE);
        chunks.open(folder.resolve("store" + limitBytes).toString(), false, null);
        MVStore store = new MVStore.Builder()
                .adoptFileStore(chunks)
                .autoCommitDisabled()
                .autoCommitBufferSize(0)
                .open();
        try {
            MVMap<Integer, byte[]> map = store.openMap("values");
            for (int key = 0; key < 36; key++) {
                map.put(key, new byte[MIB]);
            }
            store.commit();
            for (int key = 12; key < 36; key++) {
                map.remove(key);
                store.commit();
            }
            chunks.rewriteSparseChunks(store);
            return store.getUnsavedMemory();
        } finally {
            store.closeImmediately();
        }
    }

    @Test
    @Tag("slow")
    void rewritesNoMoreThanItsMemoryAllows() {
        assertThat(rewrittenBytes(64 * MIB)).isGreaterThan(10 * MIB);
        assertThat(rewrittenBytes(6 * MIB)).isLessThan(6 * MIB);
    }
}
