/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.transfer;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Files of the snapshots that leaders have sent to this member. A file is removed when its snapshot is installed.
 *
 * <pre>
 * member/snap/tmp3840201.db               being received; discarded after a crash
 * member/snap/0000000000001f40.snap.db    complete and verified: snapshot at index 8000
 * </pre>
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/api/snap/db.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ReceivedSnapshots implements AutoCloseable {
    private static final Logger LOG = Logs.of(ReceivedSnapshots.class);
    private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})\\.snap\\.db");
    private static final String TEMPORARY_PREFIX = "tmp";
    private static final int CHUNK_BYTES = 64 << 10;

    private final @Nullable SnapshotFormat format;
    private final Path parent; // parent of the directory if it is temporary, otherwise the directory itself
    private final boolean temporary;
    private @Nullable Path folder;
    private volatile @Nullable SpaceCheck space;

    private ReceivedSnapshots(Path parent, boolean temporary, @Nullable SnapshotFormat format) {
        this.parent = parent;
        this.temporary = temporary;
        this.folder = temporary ? null : parent;
        this.format = format;
    }

    /**
     * Keeps the snapshots in a directory, where they survive a restart.
     *
     * @param folder existing directory
     * @param format snapshot format; null if the class path has none, and then each snapshot is rejected
     */
    public static ReceivedSnapshots in(Path folder, @Nullable SnapshotFormat format) {
        return new ReceivedSnapshots(folder, false, format);
    }

    /**
     * Keeps the snapshots in a temporary directory, for a member without a data directory. The directory is created
     * with the first snapshot.
     *
     * @param format snapshot format; null if the class path has none, and then each snapshot is rejected
     * @return the snapshots; the caller closes them
     */
    public static ReceivedSnapshots temporary(Path parent, @Nullable SnapshotFormat format) {
        return new ReceivedSnapshots(parent, true, format);
    }

    /** Measures how long a received snapshot takes to become durable. */
    public interface SyncTimer {
        /**
         * Called before the fsync of a file.
         *
         * @return called after the fsync
         */
        Runnable start();
    }

    /** Decides whether a snapshot fits on the disk. Its size is known only when all of it has arrived. */
    public interface SpaceCheck {
        /** Called before a transfer. Returns a test of whether a snapshot with that many bytes fits. */
        LongPredicate measure();

        /**
         * Called when a snapshot did not fit, after its file was deleted. Returns the failure of the transfer.
         *
         * @param temporary whether another snapshot took space during the transfer
         */
        IOException reject(long snapshotBytes, boolean temporary);
    }

    /** Rejects snapshots that do not fit, before they fill the disk and before the log refers to them. */
    public void checkSpace(SpaceCheck check) {
        space = check;
    }

    /**
     * Receives a snapshot into a file. Memory use does not depend on its size. The file is durable when this method
     * returns.
     *
     * @param snapshot index, term and configuration of the snapshot
     * @param state content of the snapshot
     * @param syncs measures the fsync of the file
     * @throws IOException if the content is truncated, corrupt or of another index, or cannot be written; no file is
     *     left then
     */
    public void receive(Snapshot snapshot, InputStream state, SyncTimer syncs) throws IOException {
        Path target = path(snapshot.index());
        boolean besideAnother =
                files().stream().anyMatch(file -> file.toString().endsWith(".snap.db"));
        SpaceCheck check = space;
        LongPredicate fits = check == null ? bytes -> true : check.measure();
        Path incoming = Files.createTempFile(folder(), TEMPORARY_PREFIX, ".db");
        try {
            long bytes = spool(state, incoming, syncs, fits);
            if (check != null && !fits.test(bytes)) {
                Files.delete(incoming);
                throw check.reject(bytes + state.transferTo(OutputStream.nullOutputStream()), besideAnother);
            }
            check(incoming, snapshot.mark());
            DurableFiles.replace(incoming, target);
            LOG.atInfo().addKeyValue("path", target).addKeyValue("bytes", bytes).log("saved database snapshot to disk");
        } catch (SnapshotException | StorageException e) {
            throw new IOException("rejected the snapshot at index " + snapshot.index() + ": " + FailureText.of(e), e);
        } finally {
            Files.deleteIfExists(incoming);
        }
    }

    /** Returns the number of bytes read. Stops as soon as they do not fit. */
    private static long spool(InputStream state, Path file, SyncTimer syncs, LongPredicate fits) throws IOException {
        long bytes = 0;
        byte[] chunk = new byte[CHUNK_BYTES];
        try (FileChannel target = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (int read = state.read(chunk); read >= 0; read = state.read(chunk)) {
                if (!fits.test(bytes + read)) {
                    return bytes + read;
                }
                ByteBuffer rest = ByteBuffer.wrap(chunk, 0, read);
                while (rest.hasRemaining()) {
                    bytes += target.write(rest);
                }
            }
            Runnable synced = syncs.start();
            target.force(true);
            synced.run();
        }
        return bytes;
    }

    /**
     * Verifies the file, and that the content has the announced index. Otherwise entries would be skipped or applied
     * twice.
     */
    private void check(Path file, SnapshotMark mark) {
        try (SnapshotFile content = open(file)) {
            for (String needed : List.of(Buckets.KEY.name(), Buckets.META.name())) {
                if (!content.buckets().contains(needed)) {
                    throw new SnapshotException("bucket " + needed + " is missing", null);
                }
            }
            long index = index(content);
            if (index != mark.index()) {
                throw new SnapshotException("its content has index " + index, null);
            }
        }
    }

    private static long index(SnapshotFile content) {
        try (Cursor rows = content.scan(Buckets.META.name())) {
            while (rows.next()) {
                if (rows.key().equals(Buckets.CONSISTENT_INDEX)) {
                    return Buckets.longValue(rows.value());
                }
            }
        } catch (IllegalArgumentException e) {
            throw new SnapshotException("its applied index is malformed", e);
        }
        return 0;
    }

    private SnapshotFile open(Path file) {
        SnapshotFormat known = format;
        if (known == null) {
            throw new SnapshotException("no snapshot format is on the class path: add quorate-storage-bbolt", null);
        }
        return VerifiedSnapshots.open(known, file);
    }

    /**
     * Opens a received snapshot. Verifies it again.
     *
     * @return the snapshot; the caller closes it
     * @throws SnapshotException if the file does not exist or is corrupt
     */
    public SnapshotFile open(long index) {
        Path file;
        try {
            file = path(index);
        } catch (IOException e) {
            throw new SnapshotException("cannot create a temporary directory", e);
        }
        if (!Files.exists(file)) {
            throw new SnapshotException(
                    "failed to find database snapshot file (snap: snapshot file doesn't exist): " + file, null);
        }
        return open(file);
    }

    /**
     * Removes the snapshots up to an index: storage holds their content, or newer content.
     *
     * @param index applied index
     */
    public void removeUpTo(long index) {
        try {
            for (Path file : files()) {
                Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
                if (name.matches() && Long.compareUnsigned(Long.parseUnsignedLong(name.group(1), 16), index) <= 0) {
                    Files.deleteIfExists(file);
                }
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("failed to remove received snapshots");
        }
    }

    /**
     * Completes an installation that a crash has interrupted. If the log starts at a snapshot that storage does not
     * hold, installs that snapshot. Then removes all files.
     *
     * @param engine storage engine, not in use yet
     * @param logSnapshot snapshot at which the log starts
     * @throws SnapshotException if the required file does not exist or is corrupt
     * @throws StorageException if storage fails
     */
    public void recover(StorageEngine engine, SnapshotMark logSnapshot) {
        long applied = StoreReplacement.storedIndex(engine);
        if (applied < logSnapshot.index()) {
            LOG.atInfo()
                    .addKeyValue("consistent-index", applied)
                    .addKeyValue("snapshot-index", logSnapshot.index())
                    .log("recovering from snapshot backend");
            try (SnapshotFile file = open(logSnapshot.index())) {
                StoreReplacement.install(engine, logSnapshot, file);
            } catch (SnapshotException e) {
                throw new SnapshotException(
                        "the log starts at the snapshot with index " + logSnapshot.index()
                                + ", but storage has applied index " + applied + ": " + FailureText.of(e),
                        e);
            }
        }
        // The log does not start at any other snapshot; the leader sends those again if needed.
        removeUpTo(Long.MAX_VALUE);
        try {
            for (Path file : files()) {
                if (String.valueOf(file.getFileName()).startsWith(TEMPORARY_PREFIX)) {
                    Files.deleteIfExists(file);
                }
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("failed to remove received snapshots");
        }
    }

    private List<Path> files() throws IOException {
        Path known;
        synchronized (this) {
            known = folder;
        }
        if (known == null) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(known)) {
            return entries.toList();
        }
    }

    private Path path(long index) throws IOException {
        return folder().resolve(String.format(Locale.ROOT, "%016x.snap.db", index));
    }

    private synchronized Path folder() throws IOException {
        Path known = folder;
        if (known == null) {
            known = Files.createTempDirectory(parent, "quorate-snap");
            folder = known;
        }
        return known;
    }

    /** Removes a temporary directory and its files. */
    @Override
    public void close() {
        Path made;
        synchronized (this) {
            made = folder;
        }
        if (!temporary || made == null) {
            return;
        }
        try {
            DurableFiles.deleteTree(made);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot remove " + made, e);
        }
    }
}
