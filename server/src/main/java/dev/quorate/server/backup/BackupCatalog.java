/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.server.backup.BackupStore.Item;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Reads and writes the records of the backups in a location. All methods block. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class BackupCatalog {
    private static final int HASH_BYTES = 32;
    private static final int RECORD_BYTES_MAX = 16 << 20;

    final BackupStore store;

    /**
     * A backup in a listing.
     *
     * @param known its record; null if it has none, or that cannot be read
     * @param error why its record cannot be read; otherwise empty
     */
    record Entry(Item item, @Nullable KnownSnapshot known, String error) {
        String name() {
            return item.name();
        }

        @Nullable
        BackupOrigin origin() {
            return known == null ? null : known.origin();
        }

        boolean lacksRecord() {
            return known == null && error.isEmpty();
        }
    }

    public BackupCatalog(BackupStore store) {
        this.store = store;
    }

    /** Returns the backups, the latest name first. Reads only their records. */
    List<Entry> list() throws IOException {
        return store.list().stream()
                .filter(item -> BackupName.millisOf(item.name()) >= 0)
                .sorted(Comparator.comparing(Item::name).reversed())
                .map(this::entry)
                .toList();
    }

    static List<KnownSnapshot> records(List<Entry> entries) {
        return entries.stream().map(Entry::known).filter(Objects::nonNull).toList();
    }

    private Entry entry(Item item) {
        String record = BackupName.recordOf(item.name());
        try (InputStream in = store.get(record)) {
            KnownSnapshot known = KnownSnapshot.decode(Checksums.strip(in.readNBytes(RECORD_BYTES_MAX)));
            return new Entry(item, known.at(store.locate(item.name()), Kind.BACKUP), "");
        } catch (NoSuchFileException e) {
            return new Entry(item, null, "");
        } catch (IOException | MalformedProtoException e) {
            return new Entry(item, null, "cannot read its record " + store.locate(record) + ": " + FailureText.of(e));
        }
    }

    /** Reads all keys of a backup, and writes its record. */
    public KnownSnapshot addRecord(String name, BackupOrigin origin) throws IOException {
        KnownSnapshot known;
        try (SnapshotFile file = store.open(name, false)) {
            known = new KnownSnapshot("", Kind.BACKUP, content(name, file), origin);
        }
        String record = BackupName.recordOf(name);
        store.delete(record); // of an earlier backup with this name, which was moved away
        store.put(List.of(record).iterator(), Checksums.append(known.encode())::writeTo);
        return known.at(store.locate(name), Kind.PROTECTED);
    }

    /** Reads all keys of a backup, and ignores its record. */
    KnownSnapshot read(String name, SnapshotFile file, Kind kind) throws IOException {
        return new KnownSnapshot(store.locate(name), kind, content(name, file), null);
    }

    private BackupContent content(String name, SnapshotFile file) throws IOException {
        return BackupContent.of(file, checksum(name, file));
    }

    private Bytes checksum(String name, SnapshotFile file) throws IOException {
        if (!file.hasHash()) {
            return Bytes.EMPTY;
        }
        try (InputStream in = store.get(name)) {
            in.skipNBytes(file.sizeBytes());
            return Bytes.wrap(in.readNBytes(HASH_BYTES));
        }
    }

    /** Throws {@link SnapshotException} unless a backup is intact, and is the file that its record describes. */
    void verify(Entry backup) throws IOException {
        try (SnapshotFile file = store.open(backup.name(), true)) {
            if (backup.known != null && !describes(backup.known, backup.name(), file)) {
                throw new SnapshotException("it is not the file that its record describes", null);
            }
        }
    }

    private boolean describes(KnownSnapshot known, String name, SnapshotFile file) throws IOException {
        return known.content().checksum().equals(checksum(name, file));
    }

    /** Deletes the record last: a backup without one could look like that of another cluster. */
    void delete(String name) throws IOException {
        store.delete(name);
        store.delete(BackupName.recordOf(name));
    }

    /** Deletes the records of a history whose backups a person or an earlier release has removed. */
    void deleteUnusedRecords(long historyId) throws IOException {
        Set<String> names = store.list().stream().map(Item::name).collect(Collectors.toSet());
        for (String name : names) {
            String backup = BackupName.withoutRecord(name);
            KnownSnapshot known = names.contains(backup) ? null : entry(new Item(backup, 0, 0)).known;
            if (known != null && known.historyId() == historyId) {
                store.delete(name);
            }
        }
    }

    /** Returns the record beside an open file that an operator has named; null if it has none that describes it. */
    public static @Nullable KnownSnapshot recordOf(Path path, SnapshotFile file, SnapshotFormat format)
            throws IOException {
        Path real = path.toRealPath();
        String name = String.valueOf(real.getFileName());
        BackupCatalog catalog = beside(real, format);
        Entry entry = catalog.entry(new Item(name, 0, 0));
        if (entry.lacksRecord() || (entry.known != null && catalog.describes(entry.known, name, file))) {
            return entry.known;
        }
        Logs.of(BackupCatalog.class)
                .atWarn()
                .addKeyValue("path", path)
                .addKeyValue("error", entry.known == null ? entry.error : "the record describes another file")
                .log("ignoring the record of a backup");
        return null;
    }

    /** Reads all keys of an open file that an operator has named, or else its record. */
    public static KnownSnapshot describe(Path path, SnapshotFile file, SnapshotFormat format, Kind kind)
            throws IOException {
        KnownSnapshot known = recordOf(path, file, format);
        return (known == null ? beside(path, format).read(String.valueOf(path.getFileName()), file, kind) : known)
                .at(path.toString(), kind);
    }

    /** Returns the catalog of the directory that has a file. */
    public static BackupCatalog beside(Path file, SnapshotFormat format) {
        return new BackupCatalog(
                new BackupFolder(Objects.requireNonNull(file.toAbsolutePath().getParent()), format));
    }
}
