/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Excludes other engines from a store. RocksDB locks the file {@code LOCK} for a writer, but not for a reader, which
 * would then miss the tables that a writer deletes. A reader therefore holds a shared lock on that file.
 */
final class StoreLock implements AutoCloseable {
    private final Runnable release;
    private @Nullable FileChannel shared;

    private StoreLock(Runnable release) {
        this.release = release;
    }

    /**
     * Locks a store.
     *
     * @throws StorageException if it is in use
     */
    static StoreLock acquire(Path directory, boolean readOnly) {
        StoreLock lock = null;
        IOException failure = null;
        try {
            Runnable release = DurableFiles.tryReserve(directory);
            lock = release == null ? null : new StoreLock(release);
            if (lock != null && (!readOnly || lock.share(directory.resolve("LOCK")))) {
                return lock;
            }
        } catch (IOException e) {
            failure = e;
        }
        if (lock != null) {
            lock.close();
        }
        throw new StorageException(
                "cannot open the store in " + directory + ": "
                        + (failure == null ? "it is in use by another engine" : FailureText.of(failure)),
                failure);
    }

    private boolean share(Path file) throws IOException {
        if (!Files.exists(file)) {
            return true; // a checkpoint that no writer has opened
        }
        shared = FileChannel.open(file, StandardOpenOption.READ);
        return DurableFiles.tryLock(shared, true);
    }

    @Override
    public void close() {
        try {
            if (shared != null) {
                shared.close();
            }
        } catch (IOException e) {
            throw new StorageException("cannot unlock the store", e);
        } finally {
            release.run();
        }
    }
}
