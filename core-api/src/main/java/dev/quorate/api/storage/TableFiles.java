/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.storage;

import dev.quorate.api.storage.StorageReader.Cursor;
import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * Sorted rows in the file format of an engine, outside its store. The store can adopt them without writing them again.
 * The caller gives a path {@code base}, and the name of each file is that path with a dot and a suffix. Failures are
 * reported as {@link StorageException}. Thread-safe, except {@link #adopt}.
 */
@API(status = API.Status.INTERNAL)
public interface TableFiles {
    /**
     * Returns whether the store can share files with the directory of a path, so that {@link #adopt} needs no space.
     */
    boolean canShare(Path base);

    /**
     * Writes rows to new files, and syncs each. The store is not affected, even by a failure.
     *
     * @param rows the rows in key order; the caller closes the cursor
     * @return the number of files
     */
    int write(Bucket bucket, Cursor rows, Path base);

    /** Verifies the checksums of that many files. */
    void verify(Path base, int count);

    /** Reads the rows of that many files, and verifies their checksums. The caller closes the cursor. */
    Cursor scan(Path base, int count);

    /**
     * Fills an empty bucket with the rows of that many files, which stay as they are. It is called like
     * {@link StorageEngine#write}, and is as atomic and as ordered as a batch with the mark of the previous one.
     */
    void adopt(Bucket bucket, Path base, int count);
}
