/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Directory of backups. Several members may share it.
 *
 * <pre>
 * backup-2026-05-01T06-00-00Z.db               complete and verified, in the format of etcdctl snapshot save
 * backup-2026-05-01T12-00-00Z.db.8e9e05c.part  being written by the member 8e9e05c
 * </pre>
 *
 * <p>All methods block. Not thread-safe, except {@link #lastMillis}.
 */
final class BackupFolder {
    private static final String PREFIX = "backup-";
    private static final String SUFFIX = ".db";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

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

    /** Returns the time of the last backup in milliseconds since 1970. */
    OptionalLong lastMillis() throws IOException {
        return backups().stream().mapToLong(BackupFolder::millisOf).max();
    }

    /** Returns the complete backups, the oldest one first. */
    private List<Path> backups() throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> millisOf(file) >= 0)
                    .sorted(Comparator.comparingLong(BackupFolder::millisOf))
                    .toList();
        }
    }

    /** Returns the time in the name of a backup; -1 for other files. */
    private static long millisOf(Path file) {
        String name = String.valueOf(file.getFileName());
        if (!name.startsWith(PREFIX) || !name.endsWith(SUFFIX)) {
            return -1;
        }
        try {
            return LocalDateTime.parse(name.substring(PREFIX.length(), name.length() - SUFFIX.length()), TIME)
                    .toInstant(ZoneOffset.UTC)
                    .toEpochMilli();
        } catch (DateTimeParseException e) {
            return -1;
        }
    }

    /**
     * Writes the content of a backup to a temporary file.
     *
     * @param snapshot the content
     * @param millis time in the name of the backup
     * @param isCancelled returns whether to give up
     * @return the file, for {@link #complete}
     * @throws IOException if it cannot be written or was cancelled; no file is left then
     */
    Path write(SnapshotStream snapshot, long millis, BooleanSupplier isCancelled) throws IOException {
        Files.createDirectories(folder);
        removeParts();
        Path part = folder.resolve(PREFIX + TIME.format(Instant.ofEpochMilli(millis)) + SUFFIX + partSuffix);
        boolean written = false;
        try (FileChannel file = FileChannel.open(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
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
     * Reads a written file back, verifies it, and only then gives it the name of a backup.
     *
     * @param part the file
     * @return the backup
     * @throws IOException if the file is damaged; it is deleted then
     */
    Path complete(Path part) throws IOException {
        try {
            verify(part);
            String name = String.valueOf(part.getFileName());
            Path backup = folder.resolve(name.substring(0, name.length() - partSuffix.length()));
            Files.move(part, backup, StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel entries = FileChannel.open(folder, StandardOpenOption.READ)) {
                entries.force(true);
            }
            return backup;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** Removes the files that this member has left behind when it was killed. */
    private void removeParts() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file :
                    files.filter(file -> file.toString().endsWith(partSuffix)).toList()) {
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
        long free = Files.getFileStore(folder).getUsableSpace();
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
            throw new IOException("the written backup is damaged: " + e.getMessage(), e);
        }
    }

    /** Removes the oldest backups. */
    void retain(int count) throws IOException {
        List<Path> backups = backups();
        for (Path oldest : backups.subList(0, Math.max(0, backups.size() - count))) {
            Files.deleteIfExists(oldest);
        }
    }
}
