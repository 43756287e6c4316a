/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apiguardian.api.API;

/**
 * Port for the files of a log, a small part of a file system in one directory. Tests replace it to simulate crashes.
 *
 * <p>Names are plain file names. A file is written by one thread. {@link #create} is called by another thread in
 * advance.
 */
@API(status = API.Status.INTERNAL)
public interface LogFiles {
    /** Alignment of writes in bytes, for position and length. */
    int ALIGNMENT = 4096;

    /**
     * Lists the files.
     *
     * @return sorted names; empty if the directory does not exist
     * @throws IOException if the directory cannot be read
     */
    List<String> list() throws IOException;

    /** Fills the rest of a buffer with the bytes of a file from a position on. Fails if the file ends before. */
    void read(String name, long position, ByteBuffer into) throws IOException;

    /**
     * Creates a file of zeroes and makes it durable with its full length. Replaces an existing file.
     *
     * @param size its length, a multiple of {@link #ALIGNMENT}
     * @return the file, open for writing
     * @throws IOException if it cannot be created, for example on a full disk
     */
    LogFile create(String name, long size) throws IOException;

    /** Like {@link #create}, but leaves a hole in place of the zeroes where that is safe. A hole reserves no space. */
    default LogFile createSparse(String name, long size) throws IOException {
        return create(name, size);
    }

    /**
     * Opens a file for writing and locks it against other processes.
     *
     * @throws IOException if it cannot be opened, or another process has locked it
     */
    LogFile open(String name) throws IOException;

    /**
     * Makes the present content of a file and its name durable. A killed process may have ended between a write and its
     * fsync.
     *
     * @throws IOException if the fsync fails
     */
    void sync(String name) throws IOException;

    /**
     * Writes a small file atomically and makes it durable.
     *
     * @throws IOException if it cannot be written
     */
    void write(String name, byte[] content) throws IOException;

    /** Copies the first bytes of a file to another one, atomically and durably. */
    void copy(String from, String to, long length) throws IOException;

    /** Overwrites a range of a file with zeroes, durably. After a crash, any of its sectors may be unchanged. */
    void erase(String name, long from, long to) throws IOException;

    /**
     * Renames a file and makes the new name durable.
     *
     * @param from the old name
     * @throws IOException if it cannot be renamed
     */
    void rename(String from, String to) throws IOException;

    /**
     * Returns the length of a file.
     *
     * @return its length in bytes
     * @throws IOException if the length is not available
     */
    long size(String name) throws IOException;

    /**
     * Truncates a file and makes the new length durable.
     *
     * @throws IOException if it cannot be truncated
     */
    void truncate(String name, long size) throws IOException;

    /**
     * Deletes a file. The deletion is not durable, so the file may reappear after a crash.
     *
     * @param name name of the file, which does not have to exist
     * @throws IOException if it cannot be deleted
     */
    void delete(String name) throws IOException;

    /** Returns a thread for creating or deleting files in the background. The caller shuts it down. */
    default ExecutorService newThread() {
        return Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(task, "quorate-wal-files");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** A file that is open for durable writes. */
    interface LogFile extends AutoCloseable {
        /**
         * Writes data, which is durable when the method returns.
         *
         * @param position position in the file, a multiple of {@link #ALIGNMENT}
         * @param data a direct buffer; its address and its remaining length are multiples of {@link #ALIGNMENT}
         * @throws IOException if the write fails; the content of the range is then undefined
         */
        void write(long position, ByteBuffer data) throws IOException;

        /** Returns whether the file was created with a hole. Unknown, and thus false, after {@link LogFiles#open}. */
        default boolean isSparse() {
            return false;
        }

        @Override
        void close() throws IOException;
    }
}
