/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Writes backups to a directory. Several members and clusters may share it.
 *
 * <pre>
 * backup-2026-05-01T06-00-00Z.db               complete and verified, in the format of etcdctl snapshot save
 * backup-2026-05-01T12-00-00Z.db.8e9e05c.part  being written by the member 8e9e05c
 * .latest-cdf818194e3a8c32                     link to the last backup of a cluster, if there are several clusters
 * </pre>
 *
 * <p>All methods block. Not thread-safe.
 */
final class BackupFolder {
    /** Space that a backup leaves free: the member may store its data on the same file system. */
    private static final long FREE_BYTES_MIN = 64 << 20;

    /** One sync of a large file would delay the log writes of a member on the same disk. */
    private static final long UNSYNCED_BYTES_MAX = 8 << 20;

    private final Path folder;
    private final SnapshotFormat format;
    private final String partSuffix;

    BackupFolder(Path folder, SnapshotFormat format, long memberId) {
        this.folder = folder;
        this.format = format;
        this.partSuffix = "." + Long.toHexString(memberId) + ".part";
    }

    /** Creates the directory, and checks that this process may create files in it. */
    void prepare() throws IOException {
        DurableFiles.createPrivateDirectories(folder);
        if (!Files.isDirectory(folder)) {
            throw new NotDirectoryException(folder.toString());
        }
        folder.getFileSystem().provider().checkAccess(folder, AccessMode.WRITE);
    }

    /**
     * Writes the content of a backup to a temporary file.
     *
     * @param millis time in the name of the backup
     * @param isCancelled returns whether to give up
     * @return the file, for {@link #complete}
     * @throws IOException if it cannot be written or was cancelled; no file is left then
     */
    Path write(SnapshotStream snapshot, long millis, BooleanSupplier isCancelled) throws IOException {
        prepare();
        removeParts();
        Path part = folder.resolve(BackupName.of(millis) + partSuffix);
        boolean written = false;
        try (FileChannel file =
                DurableFiles.openPrivate(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            write(snapshot, file, isCancelled);
            written = true;
            return part;
        } finally {
            if (!written) {
                Files.deleteIfExists(part);
            }
        }
    }

    /**
     * Reads a written file back, verifies it, and only then gives it the name of a backup. If that name exists, the
     * backup gets that of the next free second.
     *
     * @throws IOException if the file is damaged; it is deleted then
     */
    Path complete(Path part) throws IOException {
        try {
            verify(part);
            for (long millis = millisOfPart(part); ; millis += 1000) {
                Path backup = folder.resolve(BackupName.of(millis));
                if (DurableFiles.renameIfAbsent(part, backup)) {
                    return backup;
                }
            }
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** Returns the time in the name of a temporary file of this member; -1 for other files. */
    private long millisOfPart(Path file) {
        String name = String.valueOf(file.getFileName());
        return name.endsWith(partSuffix)
                ? BackupName.millisOf(name.substring(0, name.length() - partSuffix.length()))
                : -1;
    }

    /** Removes the files that this member has left behind when it was killed. */
    private void removeParts() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.filter(file -> millisOfPart(file) >= 0).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    private void write(SnapshotStream snapshot, FileChannel file, BooleanSupplier isCancelled) throws IOException {
        boolean first = true;
        long unsynced = 0;
        for (SnapshotResponse chunk = snapshot.next(); chunk != null; chunk = snapshot.next()) {
            if (isCancelled.getAsBoolean()) {
                throw new IOException("the member is no longer the leader, or is shutting down");
            }
            if (first) {
                checkSpace(chunk.remainingBytes());
                first = false;
            }
            Bytes blob = chunk.blob();
            ByteBuffer rest = ByteBuffer.wrap(blob.sharedArray(), blob.sharedOffset(), blob.length());
            while (rest.hasRemaining()) {
                unsynced += file.write(rest);
            }
            if (unsynced >= UNSYNCED_BYTES_MAX) {
                file.force(false);
                unsynced = 0;
            }
        }
        file.force(true);
    }

    private void checkSpace(long neededBytes) throws IOException {
        long free = DurableFiles.freeBytes(folder);
        if (free < neededBytes + FREE_BYTES_MIN) {
            throw new IOException("not enough space in " + folder + ": " + free + " bytes are free, the backup needs "
                    + neededBytes + " and leaves " + FREE_BYTES_MIN + " free");
        }
    }

    private void verify(Path file) throws IOException {
        try (SnapshotFile content = format.open(file)) {
            if (!content.hasHash()) {
                throw new IOException("the written backup has no hash");
            }
            content.verifyHash();
        } catch (SnapshotException e) {
            throw new IOException("the written backup is damaged: " + FailureText.of(e), e);
        }
    }

    /** Points the link of a cluster to a backup. The link is hidden, so that no pattern of a script matches it. */
    void linkLatest(long clusterId, Path backup, boolean shared) throws IOException {
        Path link = folder.resolve(".latest-" + Long.toHexString(clusterId));
        if (shared || Files.isSymbolicLink(link)) {
            Path part = link.resolveSibling(link.getFileName() + partSuffix);
            Files.deleteIfExists(part);
            Files.createSymbolicLink(part, folder.relativize(backup));
            DurableFiles.replace(part, link);
        }
    }
}
