/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apiguardian.api.API;

/** The place of a {@link SavedIndex}. Used by one thread at a time; may block on the disk. */
@API(status = API.Status.INTERNAL)
public interface IndexFile {
    /** Returns a random number, which distinguishes one content from all others on any machine. */
    long newId();

    /** Returns the length of the content; 0 if there is none. */
    long length() throws IOException;

    /** Opens the content. The caller closes the stream. */
    InputStream open() throws IOException;

    /**
     * Replaces the content atomically.
     *
     * @param expectedBytes approximate length of the new content
     */
    void replace(long expectedBytes, Content content) throws IOException;

    /** Deletes the content, if there is one. */
    void delete() throws IOException;

    /** A new content. */
    @FunctionalInterface
    interface Content {
        /** Writes it, in large pieces. */
        void writeTo(OutputStream out) throws IOException;
    }
}
