/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.server.backup.BackupCatalog.Entry;
import dev.quorate.server.backup.BackupStore.Item;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import dev.quorate.server.transfer.VerifiedSnapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Reads the files that decide a bootstrap with {@code initial-snapshot} on one seed. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class InitialSnapshots {
    private static final Logger LOG = Logs.of(InitialSnapshots.class);
    private static final String MOVE_AWAY = ". Move it away to restore an older backup, which loses the later writes";

    private final Path setting;
    private final @Nullable Path backupFolder;
    private final SnapshotFormat format;
    private final BackupOwner seeds;
    private final Map<Version, Optional<KnownSnapshot>> cache = new HashMap<>(); // empty for a file that is skipped
    private final Set<Entry> verified = new HashSet<>();

    private record Version(Item file, Kind kind) {}

    public InitialSnapshots(Path setting, @Nullable Path backupFolder, SnapshotFormat format, BackupOwner seeds) {
        this.setting = setting.toAbsolutePath().normalize();
        this.backupFolder =
                backupFolder == null ? null : backupFolder.toAbsolutePath().normalize();
        this.format = format;
        this.seeds = seeds;
    }

    /** Returns the name that a backup of a time has. */
    public static String backupName(long millis) {
        return BackupName.of(millis);
    }

    /**
     * Returns the latest files of each history. Verifies each file that may be restored, unless it is unchanged since
     * the last call.
     *
     * @throws SnapshotException if the named file, a directory, a record or the latest backup cannot be read
     */
    public List<KnownSnapshot> find() {
        List<KnownSnapshot> found = new ArrayList<>();
        try {
            if (Files.notExists(setting)) {
                found.add(KnownSnapshot.withoutContent(setting.toString(), Kind.MISSING));
            } else if (Files.isDirectory(setting)) {
                addBackups(setting, Kind.BACKUP, found);
                if (found.isEmpty()) {
                    addAnyFile(found);
                }
            } else {
                found.add(readNamed());
            }
            if (backupFolder != null && !backupFolder.equals(setting)) {
                addBackups(backupFolder, Kind.PROTECTED, found);
            }
            return found;
        } catch (IOException e) {
            throw new SnapshotException("cannot look for the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    private KnownSnapshot readNamed() throws IOException {
        Item item = new Item(
                "", Files.size(setting), Files.getLastModifiedTime(setting).toMillis());
        Version version = new Version(item, Kind.NAMED);
        if (!cache.containsKey(version)) {
            logVerification(setting.toString());
            try (SnapshotFile file = VerifiedSnapshots.open(format, setting)) {
                cache.put(version, Optional.of(BackupCatalog.describe(setting, file, format, Kind.NAMED)));
            } catch (RuntimeException e) { // the decoding of its rows may fail too
                throw notIntact(setting.toString(), e, ". Correct initial-snapshot");
            }
        }
        return cache.getOrDefault(version, Optional.empty()).orElseThrow();
    }

    private void addBackups(Path folder, Kind kind, List<KnownSnapshot> found) throws IOException {
        BackupCatalog catalog = new BackupCatalog(new BackupFolder(folder, format));
        List<Entry> backups = catalog.list();
        boolean latest = true;
        for (Entry backup : backups) {
            KnownSnapshot read = read(catalog, backup, kind, latest).orElse(null);
            if (read != null) {
                KnownSnapshot next =
                        read.content().corrupt() ? KnownSnapshot.withoutContent(read.path(), Kind.PROTECTED) : read;
                latest &= next.revision() == 0;
                if (found.stream().noneMatch(known -> replaces(known, next))) {
                    found.removeIf(known -> replaces(next, known));
                    found.add(next);
                }
            }
        }
        for (Entry backup : backups) {
            KnownSnapshot known = backup.known();
            if (known != null
                    && found.contains(known) // and so is of the kind BACKUP
                    && found.stream().noneMatch(other -> other.supersedes(known) && !known.supersedes(other))) {
                verify(catalog, backup, known.path());
            }
        }
    }

    /** Which of two histories is later depends on the files of the other seeds, and on the token. */
    private static boolean replaces(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other)
                && (one.historyId() == other.historyId() || other.revision() == 0)
                && one.kind() != Kind.MISSING
                && other.kind() != Kind.MISSING
                && (one.isRestorable() || !other.isRestorable());
    }

    /** The operator may have meant a file that is no backup of these seeds, so the cluster must not start empty. */
    private void addAnyFile(List<KnownSnapshot> found) throws IOException {
        try (Stream<Path> files = Files.list(setting)) {
            files.filter(file -> !String.valueOf(file.getFileName()).matches("\\..*|lost\\+found"))
                    .map(Path::toString)
                    .sorted()
                    .limit(1)
                    .forEach(name -> found.add(KnownSnapshot.withoutContent(name, Kind.PROTECTED)));
        }
    }

    /** Returns a backup of these seeds. A file without a record that cannot be read has only its name for an order. */
    private Optional<KnownSnapshot> read(BackupCatalog catalog, Entry backup, Kind kind, boolean latestName)
            throws IOException {
        String path = catalog.store.locate(backup.name());
        KnownSnapshot record = backup.known();
        if (record != null) {
            return Optional.of(record.at(path, kind)).filter(any -> ExistingBackups.belongs(catalog, backup, seeds));
        }
        boolean required = latestName || !backup.lacksRecord();
        Version version = new Version(backup.item(), kind);
        Optional<KnownSnapshot> known = cache.get(version);
        try {
            if (known == null || (required && known.isEmpty())) {
                known = ExistingBackups.belongs(catalog, backup, seeds)
                        ? Optional.of(readRows(catalog, backup, kind))
                        : Optional.empty();
            }
        } catch (RuntimeException e) { // any file may have such a name, so the decoding of its rows may fail too
            if (required) {
                throw notIntact(path, e, MOVE_AWAY);
            }
            LOG.atWarn()
                    .addKeyValue("path", path)
                    .addKeyValue("error", FailureText.of(e))
                    .log("ignoring an old backup that cannot be read");
            known = Optional.empty();
        }
        cache.put(version, known);
        if (known.isPresent() && !backup.lacksRecord()) {
            throw new SnapshotException(
                    "no cluster is bootstrapped, since " + path + " may be the latest backup, but this seed "
                            + backup.error() + ". Make the record readable, or delete it to rank the backup by its"
                            + " revision",
                    null);
        }
        return known;
    }

    private KnownSnapshot readRows(BackupCatalog catalog, Entry backup, Kind kind) throws IOException {
        logVerification(catalog.store.locate(backup.name()));
        try (SnapshotFile file = catalog.store.open(backup.name(), true)) {
            return catalog.read(backup.name(), file, kind);
        }
    }

    private void verify(BackupCatalog catalog, Entry backup, String path) throws IOException {
        try {
            if (!verified.contains(backup)) {
                logVerification(path);
                catalog.verify(backup);
                verified.add(backup);
            }
        } catch (RuntimeException e) {
            throw notIntact(path, e, MOVE_AWAY);
        }
    }

    private static void logVerification(String path) {
        LOG.atInfo().addKeyValue("path", path).log("verifying a snapshot for the bootstrap");
    }

    private static SnapshotException notIntact(String path, RuntimeException cause, String remedy) {
        return new SnapshotException(
                "no cluster is bootstrapped, since " + path + " is no intact snapshot: " + FailureText.of(cause)
                        + remedy,
                cause);
    }
}
