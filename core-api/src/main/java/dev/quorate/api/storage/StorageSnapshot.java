/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import org.apiguardian.api.API;

/**
 * Consistent view of a {@link StorageEngine} that later writes do not change. Until it is closed, the engine cannot
 * free the rows that it contains. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface StorageSnapshot extends StorageReader, AutoCloseable {
    /** Returns the mark of the last batch in this view. */
    long mark();

    @Override
    void close();
}
