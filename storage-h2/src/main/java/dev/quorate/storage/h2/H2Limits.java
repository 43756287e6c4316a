/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import dev.quorate.api.memory.JvmMemory;
import dev.quorate.api.memory.MemoryBudget;

/**
 * Limits of the memory of an engine with a file.
 *
 * @param cacheMegabytes maximum size of the cached pages
 * @param unsavedBytesMax size of the changed pages at which a write waits for a commit
 */
record H2Limits(int cacheMegabytes, long unsavedBytesMax) {
    /** Derives the limits for a program that has this JVM for itself. */
    static H2Limits ofJvm() {
        return of(new MemoryBudget(JvmMemory.heapBytes()));
    }

    /** Derives the limits from the share for caches. */
    static H2Limits of(MemoryBudget memory) {
        long share = memory.share(MemoryBudget.Use.CACHES).limitBytes();
        return new H2Limits(Math.clamp((share / 2) >> 20, 1, 64), Math.min(128L << 20, share / 8 * 3));
    }

    long totalBytes() {
        return ((long) cacheMegabytes << 20) + unsavedBytesMax;
    }
}
