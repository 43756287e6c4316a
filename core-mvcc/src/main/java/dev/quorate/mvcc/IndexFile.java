/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apiguardian.api.API;

/** The file that holds a {@link SavedIndex}. Used by one thread at a time; may block on the disk. */
@API(status = API.Status.INTERNAL)
public interface IndexFile {
    /** Returns a random number, which distinguishes one saved index from all others on any machine. */
    long newId();

    /** Returns the length of the file; 0 if it does not exist. */
    long length() throws IOException;

    /** Opens the file. The caller closes the stream. */
    InputStream open() throws IOException;

    /**
     * Replaces the file atomically.
     *
     * @param expectedBytes approximate length of the new file
     */
    void replace(long expectedBytes, Content content) throws IOException;

    /** Deletes the file, if it exists. */
    void delete() throws IOException;

    /** The bytes of a new file. */
    @FunctionalInterface
    interface Content {
        /** Writes them, in large pieces. */
        void writeTo(OutputStream out) throws IOException;
    }
}
