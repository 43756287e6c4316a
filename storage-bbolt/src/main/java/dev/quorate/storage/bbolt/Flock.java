/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import com.sun.jna.Native;
import com.sun.jna.Platform;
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
     * Loads the C library.
     *
     * @throws LinkageError if it cannot be called
     */
    static Flock load() {
        if (Platform.isWindows()) {
            throw new UnsatisfiedLinkError("Windows has no flock");
        }
        Native.register(Functions.class, "c");
        return new Flock(new Libc());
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

    private static final class Libc implements Calls {
        @Override
        public int open(String path, int flags) {
            int closeOnExec = Platform.isLinux() ? 0x8_0000 : Platform.isMac() ? 0x100_0000 : 0;
            return checked(Functions.open(path, flags | closeOnExec));
        }

        @Override
        public int flock(int descriptor, int operation) {
            return checked(Functions.flock(descriptor, operation));
        }

        private static int checked(int result) {
            return result < 0 ? -Math.max(1, Native.getLastError()) : result;
        }

        @Override
        public void close(int descriptor) {
            Functions.close(descriptor);
        }

        @Override
        public boolean wouldBlock(int error) {
            boolean systemV = Platform.isLinux() || Platform.isSolaris() || Platform.isAIX();
            return error == (systemV ? 11 : 35);
        }

        @Override
        public String describe(int error) {
            return Functions.strerror(error);
        }
    }

    private static final class Functions {
        static native int open(String path, int flags);

        static native int flock(int descriptor, int operation);

        static native int close(int descriptor);

        static native String strerror(int error);
    }
}
