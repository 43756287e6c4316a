/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * A location of backups, their records and the log archive: immutable objects. Several members and clusters may use one
 * location at the same time. All methods block. Thread-safe, except that a member puts one backup and one segment at a
 * time.
 */
@API(status = API.Status.INTERNAL)
public interface BackupStore extends AutoCloseable {
    /** A location whose backups are plain files. */
    interface Local extends BackupStore {
        /** Opens a backup for reading its rows, and verifies its checksums if the caller asks for that. */
        SnapshotFile open(String name, boolean verified);
    }

    /** Thrown when an object does not fit. */
    final class FullException extends IOException {
        private static final long serialVersionUID = 1;

        public FullException(String message) {
            super(message);
        }
    }

    /** Creates the location if necessary, and checks that this process may write to it. */
    void prepare() throws IOException;

    /** Returns all backups and records. A location that cannot be read completely is an error, and never empty. */
    List<Item> list() throws IOException;

    /** Returns the names in the log archive that begin with a prefix and are greater than a text, in their order. */
    List<String> listArchive(String prefix, String after) throws IOException;

    /** Returns the name of any object that the location has, whether it is a backup or not. */
    Optional<String> findAny() throws IOException;

    /** Returns whether each read is a download. A backup then counts only once it has a record. */
    default boolean isRemote() {
        return !(this instanceof Local);
    }

    /** Reads an object. Throws {@link java.nio.file.NoSuchFileException} if there is none. */
    InputStream get(String name) throws IOException;

    /**
     * Stores an object under the first of some names that is free, or under a longer name. The object is complete and
     * durable when it appears, and a local backup is verified too. After a failure, no part of it is left.
     *
     * @return the name
     */
    String put(Iterator<String> names, Content content) throws IOException;

    /** Deletes an object, if it exists. The location may refuse that. */
    void delete(String name) throws IOException;

    /** Throws {@link FullException} unless that many bytes fit above the disk reserve. */
    void requireSpace(long bytes) throws IOException;

    /** Returns where a person finds an object. */
    String locate(String name);

    /**
     * Shows scripts which backup is the latest of a cluster, if the location has a way to do so.
     *
     * @param shared whether the location also has backups of other clusters
     */
    default void markLatest(long clusterId, String name, boolean shared) throws IOException {}

    @Override
    default void close() {}
}
