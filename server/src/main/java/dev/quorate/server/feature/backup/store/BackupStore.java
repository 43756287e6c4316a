/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.ObjectStore;
import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.snapshot.ObjectStore.WrongKeyException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;

/**
 * A location of backups, their records and the log archive: immutable objects. Several members and clusters may use one
 * location at the same time. All methods block. Thread-safe, except that a member puts one backup and one object of the
 * archive at a time. Failures have the classes that {@link ObjectStore} describes.
 */
@API(status = API.Status.INTERNAL)
public interface BackupStore extends AutoCloseable {
    /** The limit for the size of a record. */
    int RECORD_BYTES_MAX = 16 << 20;

    /** Thrown when an object does not fit. */
    final class FullException extends IOException {
        private static final long serialVersionUID = 1;

        public FullException(String message) {
            super(message);
        }
    }

    /** Thrown when an object was read, and is truncated or altered. No other failure justifies an earlier state. */
    final class DamagedException extends UnreadableException {
        private static final long serialVersionUID = 1;

        public DamagedException(String message) {
            super(message);
        }
    }

    /** Creates the location if necessary, and checks that this process may write to it. */
    void prepare() throws IOException;

    /** Returns all backups, records and markers. A location that cannot be read completely is an error, never empty. */
    List<Item> list() throws IOException;

    /** Returns the names in the log archive that begin with a prefix and are greater than a text, in their order. */
    List<String> listArchive(String prefix, String after) throws IOException;

    /** Returns the first name in the log archive that is greater than a text. */
    Optional<String> nextInArchive(String after) throws IOException;

    /** Returns the name of any object that the location has, whether it is a backup or not. */
    Optional<String> findAny() throws IOException;

    /** Reads an object. Throws {@link java.nio.file.NoSuchFileException} if there is none. */
    InputStream get(String name) throws IOException;

    /**
     * Reads the record of a backup or a timeline. Returns empty if it does not exist.
     *
     * @throws UnreadableException if only this record cannot be read
     */
    Optional<byte[]> getRecord(String name) throws IOException;

    /** Stores a record, in place of an earlier one with this name. */
    void putRecord(String name, Bytes record) throws IOException;

    /**
     * Throws unless a backup is intact, and ends with the checksum that its record has.
     *
     * @param progress receives the number of downloaded bytes
     */
    void verify(String backup, Bytes checksum, LongConsumer progress) throws IOException;

    /**
     * Verifies a backup like {@link #verify}, and opens it.
     *
     * @param scratch a new file, to which the adapter may download the backup; the caller deletes it
     * @param progress receives the number of downloaded bytes
     */
    SnapshotFile open(String backup, Bytes checksum, SnapshotFormat format, Path scratch, LongConsumer progress)
            throws IOException;

    /**
     * Opens a backup that has no record, such as one of an earlier release. Returns empty if the location
     * {@linkplain #requiresRecords requires records}.
     *
     * @param verified whether to verify its checksums
     */
    Optional<SnapshotFile> openWithoutRecord(String backup, boolean verified);

    /**
     * Returns whether only a backup and its record together count. Otherwise people may add and remove backups without
     * their records, so a record alone does not show that a backup is lost.
     */
    boolean requiresRecords();

    /** Throws {@link WrongKeyException} unless this process can decrypt a backup. Reads at most its beginning. */
    void checkKey(String backup) throws IOException;

    /** Returns whether all members see the same objects, so that the leader's listing suffices. */
    boolean isSeenByAllMembers();

    /** Returns whether another store is known to have the same objects. */
    boolean isSameAs(BackupStore other);

    /** Returns how long a caller that polls should wait between two listings. Zero means that a listing is free. */
    Duration listingPause();

    /**
     * Returns this location for a reader that reads each object twice. The adapter may keep its downloads.
     *
     * @param spool a directory that does not exist yet; the caller deletes it
     */
    default BackupStore keepingDownloads(Path spool) {
        return this;
    }

    /** Returns a sentence about a member whose {@link #prepare} or {@link #list} has failed, without the cause. */
    String describeUnusable();

    /** Returns the hash with which an open backup ends; empty if it has none. */
    default Bytes checksumOf(String backup, SnapshotFile file) throws IOException {
        if (!file.hasHash()) {
            return Bytes.EMPTY;
        }
        try (InputStream in = get(backup)) {
            in.skipNBytes(file.sizeBytes());
            return Bytes.wrap(in.readNBytes(HashedCopy.HASH_BYTES));
        }
    }

    /** Copies a backup, and fails unless it ends with its own hash and with the checksum that its record has. */
    default void copy(String backup, Bytes checksum, OutputStream out, LongConsumer progress) throws IOException {
        try (InputStream in = get(backup)) {
            HashedCopy.run(in, checksum, out, progress);
        }
    }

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
