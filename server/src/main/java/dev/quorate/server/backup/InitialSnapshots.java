/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.server.backup.BackupCatalog.Entry;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import dev.quorate.server.backup.store.BackupFolder;
import dev.quorate.server.backup.store.BackupName;
import dev.quorate.server.backup.store.BackupStore;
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
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Reads the files that decide a bootstrap with {@code initial-snapshot} on one seed. Not thread-safe. */
@API(status = API.Status.INTERNAL)
public final class InitialSnapshots {
    private static final Logger LOG = Logs.of(InitialSnapshots.class);
    private static final String MOVE_AWAY =
            ". Move it away, with its record, to restore an older backup. That loses the later writes, unless the log is archived";

    private final @Nullable Path setting; // null for a bucket
    private final BackupStore location;
    private final @Nullable BackupStore own;
    private final SnapshotFormat format;
    private final BackupOwner seeds;
    private final Map<Version, Optional<KnownSnapshot>> cache = new HashMap<>(); // empty for a file that is skipped
    private final Set<Entry> verified = new HashSet<>();

    private record Version(Item file, Kind kind) {}

    /** Reads a file or a directory. The member's own location, if it has one, may have later backups. */
    public InitialSnapshots(Path setting, @Nullable BackupStore own, SnapshotFormat format, BackupOwner seeds) {
        this(
                setting.toAbsolutePath().normalize(),
                new BackupFolder(setting.toAbsolutePath().normalize(), format),
                own,
                format,
                seeds);
    }

    InitialSnapshots(BackupStore bucket, @Nullable BackupStore own, SnapshotFormat format, BackupOwner seeds) {
        this(null, bucket, own, format, seeds);
    }

    private InitialSnapshots(
            @Nullable Path setting,
            BackupStore location,
            @Nullable BackupStore own,
            SnapshotFormat format,
            BackupOwner seeds) {
        this.setting = setting;
        this.location = location;
        this.own = own;
        this.format = format;
        this.seeds = seeds;
    }

    /** Returns the name that a backup of a time has. */
    public static String backupName(long millis) {
        return BackupName.of(millis);
    }

    /**
     * Returns the latest files of each timeline. Verifies each file that may be restored, unless it is unchanged since
     * the last call.
     *
     * @throws SnapshotException if the named file, a directory, a record or the latest backup cannot be read
     */
    public List<KnownSnapshot> find() {
        List<KnownSnapshot> found = new ArrayList<>();
        try {
            if (setting != null && Files.notExists(setting)) {
                found.add(KnownSnapshot.withoutContent(setting.toString(), Kind.MISSING));
            } else if (setting == null || Files.isDirectory(setting)) {
                if (setting != null) {
                    BackupFolder.requireNoBucketObjects(setting);
                }
                addBackups(location, Kind.BACKUP, found);
                if (found.isEmpty()) {
                    addAnyFile(found);
                }
            } else {
                found.add(readNamed(setting));
            }
            if (own != null && !own.isSameAs(location)) {
                addBackups(own, Kind.PROTECTED, found);
            }
            return found;
        } catch (IOException e) {
            throw new SnapshotException("cannot look for the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    /** Returns how to restore a result of {@link #find}; null if it is a named file, or has no record. */
    public @Nullable RestorePoint pointOf(KnownSnapshot chosen) {
        BackupCatalog catalog = new BackupCatalog(location);
        try {
            for (Entry backup : chosen.kind() == Kind.BACKUP ? catalog.listWithoutLog() : List.<Entry>of()) {
                if (backup.isClean()
                        && backup.latest().path().equals(chosen.path())
                        && backup.latest()
                                .content()
                                .checksum()
                                .equals(chosen.content().checksum())) {
                    return pointOf(catalog, backup, chosen);
                }
            }
            return null;
        } catch (IOException e) {
            throw new SnapshotException("cannot read the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    private static RestorePoint pointOf(BackupCatalog catalog, Entry backup, KnownSnapshot state) throws IOException {
        return RestorePoint.atIndex(
                catalog,
                backup,
                catalog.log(state.timelineId(), backup.index()),
                state.position().index());
    }

    private KnownSnapshot readNamed(Path setting) throws IOException {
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

    private void addBackups(BackupStore store, Kind kind, List<KnownSnapshot> found) throws IOException {
        BackupCatalog catalog = new BackupCatalog(store);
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
        for (KnownSnapshot missing : store.requiresRecords() ? catalog.listMissing() : List.<KnownSnapshot>of()) {
            BackupOrigin origin = missing.origin();
            if (origin != null
                    && seeds.sharesAddress(origin.owner().peerUrls())
                    && found.stream().noneMatch(known -> known.supersedes(missing))) {
                found.add(missing.at(missing.path(), Kind.PROTECTED));
            }
        }
        for (Entry backup : backups) {
            KnownSnapshot known = backup.known() == null ? null : backup.latest();
            if (known != null
                    && found.contains(known) // and so is of the kind BACKUP
                    && found.stream().noneMatch(other -> other.supersedes(known) && !known.supersedes(other))) {
                verify(catalog, backup, known.path());
            }
        }
    }

    /** Which of two timelines is later depends on the files of the other seeds, and on the token. */
    private static boolean replaces(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other)
                && (one.sharesTimelineWith(other) || other.revision() == 0)
                && one.kind() != Kind.MISSING
                && other.kind() != Kind.MISSING
                && (one.isRestorable() || !other.isRestorable());
    }

    /** The operator may have meant a file that is no backup of these seeds, so the cluster must not start empty. */
    private void addAnyFile(List<KnownSnapshot> found) throws IOException {
        location.findAny()
                .ifPresent(name -> found.add(KnownSnapshot.withoutContent(location.locate(name), Kind.PROTECTED)));
    }

    /** Returns a backup of these seeds. A file without a record that cannot be read has only its name for an order. */
    private Optional<KnownSnapshot> read(BackupCatalog catalog, Entry backup, Kind kind, boolean latestName)
            throws IOException {
        String path = catalog.store.locate(backup.name());
        if (backup.known() != null) {
            return Optional.of(backup.latest().at(path, kind))
                    .filter(any -> ExistingBackups.belongs(catalog, backup, seeds));
        } else if (catalog.store.requiresRecords()) {
            if (backup.lacksRecord()) {
                return Optional.empty();
            }
            throw new SnapshotException(
                    "no cluster is bootstrapped, since " + path + " may be the latest backup, but this seed "
                            + backup.error() + MOVE_AWAY,
                    null);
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
        try (SnapshotFile file =
                catalog.store.openWithoutRecord(backup.name(), true).orElseThrow()) {
            return catalog.read(backup.name(), file, kind);
        }
    }

    private void verify(BackupCatalog catalog, Entry backup, String path) throws IOException {
        if (verified.contains(backup)) {
            return;
        }
        logVerification(path);
        try {
            catalog.verify(backup);
        } catch (RuntimeException e) {
            throw notIntact(path, e, MOVE_AWAY);
        } catch (IOException e) {
            throw new SnapshotException(
                    "no cluster is bootstrapped, since " + path + " cannot be read: " + FailureText.of(e)
                            + RestorePoint.IF_DAMAGED,
                    e);
        }
        if (backup.tip() != null) {
            pointOf(catalog, backup, backup.latest()).verifyLog();
        }
        verified.add(backup);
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
