/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import org.apiguardian.api.API;

/**
 * Memory of a key index.
 *
 * @param keyBytes size of the tree and of the deleted keys, plus the {@linkplain #reserveFor reserve} for long keys
 * @param historyBytes size of the superseded versions
 */
@API(status = API.Status.INTERNAL)
public record IndexSize(long keyBytes, long historyBytes) {
    private static final int SHORT_KEY_BYTES = 256;

    /**
     * Returns the bytes that a key counts beside its place in a page. Inner nodes may repeat a long key, and its
     * deletion copies it into a page, a batch, an event and the buffers of the engine.
     */
    public static long reserveFor(int keyLength) {
        return 5L * Math.max(0, keyLength - SHORT_KEY_BYTES);
    }

    /** Returns the sum of both parts. */
    public long totalBytes() {
        return keyBytes + historyBytes;
    }
}
