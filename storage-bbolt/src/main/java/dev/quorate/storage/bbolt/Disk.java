/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import java.io.IOException;
import java.nio.file.Path;

/** File operations of an engine. Tests replace it by a simulation that loses power. */
interface Disk {
    /** Returns whether a file exists. */
    boolean exists(Path path);

    /**
     * Opens a file for reading and writing and locks it. Creates it if it does not exist.
     *
     * @throws FileInUseException if another process or engine has locked it
     */
    BlockFile open(Path path) throws IOException;

    /**
     * Opens an existing file for reading, and locks it against writers. Creates no file.
     *
     * @throws FileInUseException if a writer has locked it
     */
    default BlockFile openReadOnly(Path path) throws IOException {
        return open(path);
    }

    /** Called for a file that etcd wrote last. Throws if the locks of this disk do not exclude a running etcd. */
    default void checkExcludesEtcd() throws IOException {}

    /**
     * Renames a file. Both files may be open, and keep their content. The new name is durable when this method returns.
     */
    void replace(Path source, Path target) throws IOException;

    /** Deletes a file if it exists. */
    void delete(Path path) throws IOException;

    /** An open file. Thread-safe. An interrupt of the calling thread has no effect on it. */
    interface BlockFile extends AutoCloseable {
        /** Fills an array with the bytes at an offset. */
        void read(long offset, byte[] into) throws IOException;

        /** Writes bytes at an offset. They are durable after the next {@link #sync}. */
        void write(long offset, byte[] from, int length) throws IOException;

        /** Returns the length of the file in bytes. */
        long length() throws IOException;

        /** Changes the length of the file. The change is durable after the next {@link #sync}. */
        void resize(long length) throws IOException;

        /** Makes all completed writes durable. */
        void sync() throws IOException;

        @Override
        void close() throws IOException;
    }

    /** Thrown if a file is locked. */
    final class FileInUseException extends IOException {
        private static final long serialVersionUID = 1L;

        FileInUseException() {
            super("it is in use by another process or engine");
        }
    }
}
