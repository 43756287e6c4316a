/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Locks on files, released together.
 *
 * <p>A process loses its POSIX lock on a file when it closes any channel of that file. A file that this JVM has locked
 * is therefore never opened again. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class FileLocks implements AutoCloseable {
    private static final Set<Object> LOCKED = new HashSet<>(); // identities of files; guards itself and channels

    private final Map<Object, FileChannel> channels = new HashMap<>();

    /**
     * Locks a file.
     *
     * @param shared whether to open the file read-only; a missing file then counts as free, else it is created
     * @return false if this JVM or another process has locked the file
     */
    public boolean tryLock(Path file, boolean shared) throws IOException {
        synchronized (LOCKED) {
            boolean exists = Files.exists(file);
            if (shared && !exists) {
                return true;
            }
            if (exists && LOCKED.contains(identity(file))) {
                return false;
            }
            FileChannel channel = shared
                    ? FileChannel.open(file, StandardOpenOption.READ)
                    : DurableFiles.openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            boolean locked = false;
            try {
                Object identity = identity(file);
                locked = DurableFiles.tryLock(channel, shared);
                if (locked) {
                    LOCKED.add(identity);
                    channels.put(identity, channel);
                }
                return locked;
            } finally {
                if (!locked) {
                    channel.close();
                }
            }
        }
    }

    /** Returns whether this JVM has locked a file. */
    public static boolean isLockedHere(Path file) throws IOException {
        synchronized (LOCKED) {
            return Files.exists(file) && LOCKED.contains(identity(file));
        }
    }

    /** Returns a value that is equal for all paths of one file. */
    static Object identity(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return key == null ? file.toRealPath() : key;
    }

    @Override
    public void close() throws IOException {
        synchronized (LOCKED) {
            LOCKED.removeAll(channels.keySet());
            IOException failure = null;
            for (FileChannel channel : channels.values()) {
                try {
                    channel.close();
                } catch (IOException e) {
                    failure = e;
                }
            }
            channels.clear();
            if (failure != null) {
                throw failure;
            }
        }
    }
}
