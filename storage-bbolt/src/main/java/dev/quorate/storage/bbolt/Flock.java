/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The lock that etcd's programs respect: bbolt locks its file with {@code flock}. On Linux, this does not exclude the
 * locks that Java offers; hence the native calls.
 *
 * <p>Source: bbolt v1.5.0, {@code bolt_unix.go}; flock(2).
 */
final class Flock {
    static final int READ_ONLY = 0;
    static final int READ_WRITE = 2;
    static final int SHARED = 1;
    static final int EXCLUSIVE = 2;
    private static final int NON_BLOCKING = 4;

    private final Calls calls;

    /** Functions of the C library. Each returns the negative error number if it fails. */
    interface Calls {
        int open(String path, int flags);

        int flock(int descriptor, int operation);

        void close(int descriptor);

        /** Returns whether an error number is {@code EWOULDBLOCK}. */
        boolean wouldBlock(int error);

        /** Returns the text of an error number. */
        String describe(int error);
    }

    Flock(Calls calls) {
        this.calls = calls;
    }

    /**
     * Locks an existing file.
     *
     * @param shared whether other readers may lock it too
     * @throws Disk.FileInUseException if it is locked
     */
    Closeable acquire(Path path, boolean shared) throws IOException {
        int descriptor = calls.open(path.toString(), shared ? READ_ONLY : READ_WRITE); // NFS checks the mode
        int result =
                descriptor < 0 ? descriptor : calls.flock(descriptor, (shared ? SHARED : EXCLUSIVE) | NON_BLOCKING);
        if (result == 0) {
            AtomicBoolean held = new AtomicBoolean(true); // the number of a closed descriptor is used again
            return () -> {
                if (held.getAndSet(false)) {
                    calls.close(descriptor);
                }
            };
        }
        if (descriptor >= 0) {
            calls.close(descriptor);
        }
        if (calls.wouldBlock(-result)) {
            throw new Disk.FileInUseException();
        }
        throw new IOException("it cannot be locked: " + calls.describe(-result));
    }
}
