/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.snapshot;

import java.io.InputStream;
import org.apiguardian.api.API;

/** Snapshot with a computed layout. It can be produced any number of times, always with the same bytes. Thread-safe. */
@API(status = API.Status.STABLE)
public interface SnapshotImage {
    /** Returns the size of the snapshot without a trailing hash. */
    long sizeBytes();

    /**
     * Returns the content of the snapshot. It is produced while it is read, in one pass over all rows.
     *
     * @return stream of exactly {@link #sizeBytes()} bytes. The caller must close it before the state of the image. Not
     *     thread-safe; each call may come from another thread if the calls are ordered by a happens-before relation
     */
    InputStream content();
}
