/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.store;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.ObjectStore.UnreadableException;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessMode;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Backups in a directory. Only the backups are visible, because scripts of users list and match them.
 *
 * <pre>
 * backup-2026-05-01T06-00-00Z.db                      complete and verified, in the format of etcdctl snapshot save
 * .backup-2026-05-01T06-00-00Z.db.record              its record
 * backup-2026-05-01T12-00-00Z.db.RANDOM.8e9e05c.part  being written by the member 8e9e05c
 * .latest-cdf818194e3a8c32                            link to the last backup of a cluster, if there are several
 * .timeline-5c0b7e1d93a2f461                          the record of a timeline that has segments
 * .outvoted-…                                         an empty marker, see {@link BackupName#markerOf(String)}
 * archive/….log                                       a segment of the log
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public class BackupFolder implements BackupStore {
    /** Space that a backup leaves free above the reserve: the member may store its data on the same file system. */
    private static final long FREE_BYTES_MIN = 64 << 20;

    /** One sync of a large file would delay the log writes of a member on the same disk. */
    private static final long UNSYNCED_BYTES_MAX = 8 << 20;

    private final Path folder;
    private final SnapshotFormat format;
    private final String partSuffix;
    private final LongSupplier reserveBytes;

    /** @param reserveBytes returns the disk reserve of the member if it is on this file system, and otherwise 0 */
    public BackupFolder(Path folder, SnapshotFormat format, long memberId, LongSupplier reserveBytes) {
        this.folder = folder;
        this.format = format;
        this.partSuffix = "." + Long.toHexString(memberId) + ".part";
        this.reserveBytes = reserveBytes;
    }

    /** Opens a directory for an instance that is not a member. */
    public BackupFolder(Path folder, SnapshotFormat format) {
        this(folder, format, 0, () -> 0);
    }

    @Override
    public void prepare() throws IOException {
        DurableFiles.createPrivateDirectories(folder);
        if (!Files.isDirectory(folder)) {
            throw new NotDirectoryException(folder.toString());
        }
        folder.getFileSystem().provider().checkAccess(folder, AccessMode.WRITE);
    }

    @Override
    public List<Item> list() throws IOException {
        List<Item> items = new ArrayList<>();
        for (String name : names(folder)) {
            if (!BackupName.isPlain(BackupName.withoutRecord(name))
                    && BackupName.timelineOf(name) == null
                    && !BackupName.isMarker(name)) {
                continue;
            }
            try {
                BasicFileAttributes file = Files.readAttributes(folder.resolve(name), BasicFileAttributes.class);
                if (file.isRegularFile()) {
                    items.add(
                            new Item(name, file.size(), file.lastModifiedTime().toMillis()));
                }
            } catch (NoSuchFileException e) { // deleted since the listing, or a link to a volume that is missing
                if (Files.isSymbolicLink(folder.resolve(name))) {
                    items.add(new Item(name, 0, 0));
                }
            }
        }
        return items;
    }

    @Override
    public List<String> listArchive(String prefix, String after) throws IOException {
        return names(folder.resolve(SegmentName.FOLDER)).stream()
                .map(name -> SegmentName.FOLDER + name)
                .filter(name -> name.startsWith(prefix) && name.compareTo(after) > 0)
                .sorted()
                .toList();
    }

    @Override
    public Optional<String> nextInArchive(String after) throws IOException {
        return listArchive(SegmentName.FOLDER, after).stream().findFirst();
    }

    @Override
    public Optional<String> findAny() throws IOException {
        return names(folder).stream()
                .filter(name -> !name.matches("\\..*|lost\\+found"))
                .min(String::compareTo);
    }

    /** Fails if a directory has backups of a bucket. A restore would miss them, and they may be the latest. */
    public static void requireNoBucketObjects(Path folder) throws IOException {
        for (String name : names(folder)) {
            if (BackupName.millisOf(name) >= 0 && !BackupName.isPlain(name)) {
                throw new IOException(folder.resolve(name) + " is an object of a bucket, which cannot be restored from"
                        + " a directory: copy the whole directory to a bucket, and name the URL of that");
            }
        }
    }

    private static List<String> names(Path folder) throws IOException {
        if (Files.notExists(folder, LinkOption.NOFOLLOW_LINKS)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        } catch (UncheckedIOException e) {
            throw new IOException("cannot list " + folder, e);
        }
    }

    @Override
    public InputStream get(String name) throws IOException {
        return Files.newInputStream(folder.resolve(name));
    }

    @Override
    public Optional<byte[]> getRecord(String name) throws IOException {
        try (InputStream in = get(name)) {
            return Optional.of(in.readNBytes(RECORD_BYTES_MAX));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UnreadableException(FailureText.of(e));
        }
    }

    @Override
    public void putRecord(String name, Bytes record) throws IOException {
        delete(name);
        put(List.of(name).iterator(), record::writeTo);
    }

    @Override
    public void verify(String backup, Bytes checksum, LongConsumer progress) throws IOException {
        try (SnapshotFile file = VerifiedSnapshots.open(format, folder.resolve(backup))) {
            if (!checksum.equals(checksumOf(backup, file))) {
                throw new DamagedException("it is not the file that its record describes");
            }
        } catch (SnapshotException e) {
            get(backup).close(); // throws if the file is missing, or this process may not read it
            throw new DamagedException(FailureText.of(e));
        }
    }

    @Override
    public SnapshotFile open(String backup, Bytes checksum, SnapshotFormat reader, Path scratch, LongConsumer progress)
            throws IOException {
        verify(backup, checksum, progress);
        return reader.openUnverified(folder.resolve(backup));
    }

    @Override
    public Optional<SnapshotFile> openWithoutRecord(String backup, boolean verified) {
        Path file = folder.resolve(backup);
        return Optional.of(verified ? VerifiedSnapshots.open(format, file) : format.openUnverified(file));
    }

    /** The remedy for a damaged backup has always been to move it away without its record. */
    @Override
    public boolean requiresRecords() {
        return false;
    }

    @Override
    public void checkKey(String backup) {}

    /** Each machine may have a directory of its own at this path. */
    @Override
    public boolean isSeenByAllMembers() {
        return false;
    }

    @Override
    public boolean isSameAs(BackupStore other) {
        return other.locate("").equals(locate(""));
    }

    @Override
    public Duration listingPause() {
        return Duration.ZERO;
    }

    @Override
    public String describeUnusable() {
        return "it cannot write to its backup directory";
    }

    @Override
    public String put(Iterator<String> names, Content content) throws IOException {
        prepare();
        String name = names.next();
        boolean segment = name.startsWith(SegmentName.FOLDER) || BackupName.timelineOf(name) != null;
        removeParts(segment ? "\\.segment\\..*" : "\\.?backup-[-0-9T]+Z\\.db\\..*|\\.outvoted-.*");
        if (name.startsWith(SegmentName.FOLDER)) {
            DurableFiles.createPrivateDirectories(folder.resolve(SegmentName.FOLDER));
        }
        String random = Long.toHexString(new SecureRandom().nextLong()); // a clone has the same member id
        Path part = folder.resolve((segment ? ".segment" : name) + "." + random + partSuffix);
        try {
            try (FileChannel file =
                    DurableFiles.openPrivate(part, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                content.writeTo(new SyncedOutput(file));
                file.force(true);
            }
            if (BackupName.millisOf(name) >= 0) {
                verify(part);
            }
            while (!DurableFiles.renameIfAbsent(part, folder.resolve(name))) {
                if (!names.hasNext()) {
                    throw new FileAlreadyExistsException(locate(name));
                }
                name = names.next();
            }
            return name;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    /** Removes the files that this member has left behind when it was killed. */
    private void removeParts(String pattern) throws IOException {
        for (String name : names(folder)) {
            if (name.endsWith(partSuffix) && name.matches(pattern)) {
                delete(name);
            }
        }
    }

    /** Checks the space at each sync, because the store grows while a backup is written. */
    private final class SyncedOutput extends FilterOutputStream {
        private final FileChannel file;
        private long unsyncedBytes;

        SyncedOutput(FileChannel file) {
            super(Channels.newOutputStream(file));
            this.file = file;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            unsyncedBytes += length;
            if (unsyncedBytes >= UNSYNCED_BYTES_MAX) {
                file.force(false);
                unsyncedBytes = 0;
                requireSpace(0);
            }
        }
    }

    private void verify(Path file) throws IOException {
        try (SnapshotFile content = VerifiedSnapshots.open(format, file)) {
            if (!content.hasHash()) {
                throw new IOException("the written backup has no hash");
            }
        } catch (SnapshotException e) {
            throw new IOException("the written backup is damaged: " + FailureText.of(e), e);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(folder.resolve(name));
    }

    @Override
    public void requireSpace(long bytes) throws IOException {
        long free = DurableFiles.freeBytes(folder);
        long kept = FREE_BYTES_MIN + reserveBytes.getAsLong();
        if (free < bytes + kept) {
            throw new FullException("not enough space in " + folder + ": " + free + " bytes are free, the backup "
                    + (bytes == 0 ? "" : "needs " + bytes + " and ") + "leaves " + kept + " free");
        }
    }

    @Override
    public String locate(String name) {
        return folder.resolve(name).toString();
    }

    @Override
    public void markLatest(long clusterId, String name, boolean shared) throws IOException {
        Path link = folder.resolve(".latest-" + Long.toHexString(clusterId));
        if (shared || Files.isSymbolicLink(link)) {
            Path part = link.resolveSibling(link.getFileName() + partSuffix);
            Files.deleteIfExists(part);
            Files.createSymbolicLink(part, folder.relativize(folder.resolve(name)));
            DurableFiles.replace(part, link);
        }
    }
}
