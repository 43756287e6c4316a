/* SPDX-License-Identifier: Apache-2.0 */
package example;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Excludes other users of a store's directory. */
final class StoreLock implements Closeable {
    /** Closing a second descriptor of the file would release the lock of the first, so none is opened. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final RandomAccessFile file;

    StoreLock(Path path, boolean readOnly) throws IOException {
        directory = path.toRealPath();
        if (!LOCKED.add(directory)) {
            throw new IOException("it is in use");
        }
        try {
            file = new RandomAccessFile(directory.resolve("LOCK").toFile(), readOnly ? "r" : "rw");
            if (file.getChannel().tryLock(0, Long.MAX_VALUE, readOnly) == null) {
                file.close();
                throw new IOException("it is in use");
            }
        } catch (IOException e) {
            LOCKED.remove(directory);
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            file.close();
        } finally {
            LOCKED.remove(directory);
        }
    }
}
