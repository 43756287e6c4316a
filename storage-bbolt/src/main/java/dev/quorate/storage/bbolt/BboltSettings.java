/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.storage.CommitSettings;

/**
 * Limits of an engine.
 *
 * @param commits when pending changes are committed
 * @param cacheBytes maximum size of the pages in memory
 * @param pendingBytesMax size of the pending changes at which a write waits for a commit
 * @param changedKeysBytesMax size of the keys that changed during a defragmentation, at which commits wait for it
 */
record BboltSettings(CommitSettings commits, long cacheBytes, long pendingBytesMax, long changedKeysBytesMax) {
    /** Derives the limits for a program that has this JVM for itself. */
    static BboltSettings of(CommitSettings commits) {
        return of(commits, new MemoryBudget(JvmMemory.heapBytes()));
    }

    /** Derives the limits from the share for caches. */
    static BboltSettings of(CommitSettings commits, MemoryBudget memory) {
        long share = memory.share(MemoryBudget.Use.CACHES).limitBytes();
        return new BboltSettings(
                commits,
                Math.min(share / 2, 512L << 20),
                Math.min(share / 4, 64L << 20),
                Math.min(share / 8, 256L << 20));
    }
}
