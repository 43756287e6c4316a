/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.snapshot;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The objects below one prefix of a bucket. Names are relative to that prefix, and may contain slashes.
 *
 * <p>All methods block, but end within a bounded time if the service does not respond. They report each failure as an
 * {@link IOException} that names the cause and contains no credentials. The adapter sorts each failure, also one of a
 * returned stream, into one of three classes: {@link TransientException}, {@link UnreadableException}, or any other
 * exception if the whole location is wrong, as with a missing bucket or permission. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface ObjectStore extends AutoCloseable {
    /** An object in a listing. If it is replaced, its size or its time differs. */
    record Item(String name, long bytes, long modifiedMillis) {}

    /**
     * A part of a listing.
     *
     * @param next the token for the following page; empty on the last page
     */
    record Page(List<Item> items, String next) {}

    /** Writes the bytes of an object, and does not close the stream. */
    @FunctionalInterface
    interface Content {
        void writeTo(OutputStream out) throws IOException;

        /** Returns about how many bytes it writes at most; 0 if unknown. Valid once it has written its first byte. */
        default long expectedBytes() {
            return 0;
        }
    }

    /** Thrown if the same request may succeed later: after throttling, a timeout, an outage or expired credentials. */
    final class TransientException extends IOException {
        private static final long serialVersionUID = 1;

        public TransientException(String message) {
            super(message);
        }
    }

    /** Thrown if one object stays unreadable until a person acts, such as an object in an archive storage class. */
    class UnreadableException extends IOException {
        private static final long serialVersionUID = 1;

        public UnreadableException(String message) {
            super(message);
        }
    }

    /** Thrown if an object needs a key that the reader does not have. */
    final class WrongKeyException extends IOException {
        private static final long serialVersionUID = 1;

        public WrongKeyException(String message) {
            super(message);
        }
    }

    /** Encrypts objects with one key, and decrypts them with any of several. Thread-safe. */
    interface Encryption {
        /** Returns a stream whose {@code close} writes the end of the encrypted form, and closes {@code out}. */
        OutputStream encrypt(OutputStream out) throws IOException;

        /**
         * Returns a stream that fails with an {@link IOException} if the object is truncated or altered.
         *
         * @throws WrongKeyException if no key fits
         */
        InputStream decrypt(InputStream in) throws IOException;
    }

    /** Opens buckets. Found by {@link java.util.ServiceLoader}. Neither method uses the network. */
    interface Provider {
        /** Throws {@link IllegalArgumentException} with the cause if the URL, or a file that it names, is invalid. */
        ObjectStore open(String url);

        /** Throws {@link IllegalArgumentException} with the cause, and none of its text, if the file is invalid. */
        Encryption readKeys(Path file);
    }

    /**
     * Lists the objects whose names begin with a prefix and are greater than {@code after}, in the order of the names.
     * Names with a further slash after the prefix appear once, up to that slash and with the size 0. A missing bucket
     * is an error.
     *
     * @param token empty for the first page
     */
    Page list(String prefix, String after, String token) throws IOException;

    /**
     * Reads an object. The stream fails if it ends early. Closing it early does not read the rest.
     *
     * @throws java.nio.file.NoSuchFileException if the bucket exists and has no such object
     */
    InputStream get(String name) throws IOException;

    /**
     * Stores an object of any size in bounded memory. It appears complete or not at all, and never if {@code content}
     * fails, whose exception is passed on. After another failure it may still appear later.
     */
    void put(String name, Content content) throws IOException;

    /** Deletes an object, if it exists. The bucket may refuse that. */
    void delete(String name) throws IOException;

    /** Returns the URL of an object for messages, without parameters. The empty name gives that of the prefix. */
    String locate(String name);

    @Override
    void close();
}
