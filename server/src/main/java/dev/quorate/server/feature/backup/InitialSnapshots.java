/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.server.datadir.MemberCheck;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.BackupRanking;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.feature.backup.store.BackupStore.DamagedException;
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

    private final @Nullable Path setting; // null for a bucket
    private final BackupCatalog location;
    private final @Nullable BackupCatalog own;
    private final SnapshotFormat format;
    private final BackupOwner seeds;
    private final TimelineSelection selection;
    private final ProgressLog progress;
    private final Map<Version, Optional<KnownSnapshot>> cache = new HashMap<>(); // empty for a file that is skipped
    private final Set<Entry> verified = new HashSet<>();
    private final Set<Entry> skipped = new HashSet<>();
    private final boolean isOwnLocation;
    private boolean wasEmpty;
    private boolean hasExcluded; // whether the selection hid a file of the last search

    private record Version(Item file, Kind kind) {}

    /** What the seeds look for, and how they read it. */
    public record Search(
            SnapshotFormat format,
            BackupOwner seeds,
            TimelineSelection selection,
            RestoreContext context,
            ProgressLog progress) {}

    /** Reads a file or a directory. The member's own location, if it has one, may have later backups. */
    public InitialSnapshots(Path setting, @Nullable BackupStore own, Search search) {
        this(
                setting.toAbsolutePath().normalize(),
                new BackupFolder(setting.toAbsolutePath().normalize(), search.format),
                own,
                search);
    }

    InitialSnapshots(@Nullable Path setting, BackupStore location, @Nullable BackupStore own, Search search) {
        this.setting = setting;
        this.location = new BackupCatalog(location, search.context);
        isOwnLocation = own != null && own.isSameAs(location);
        this.own = own == null || isOwnLocation ? null : new BackupCatalog(own, search.context);
        format = search.format;
        seeds = search.seeds;
        selection = search.selection;
        progress = search.progress;
    }

    public TimelineSelection selection() {
        return selection;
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
            boolean isEmpty = found.isEmpty();
            if (isEmpty && !wasEmpty) {
                LOG.atInfo().addKeyValue("location", location.store.locate("")).log("initial-snapshot has no backup");
            }
            wasEmpty = isEmpty;
            if (own != null) {
                addBackups(own, Kind.PROTECTED, found);
            }
            hasExcluded = found.stream().anyMatch(selection::hides);
            // Without a state to restore, other clusters that write to the same location do not matter. One with the
            // seeds' token may be this cluster before a move.
            BackupRanking ranking = ranking(found);
            return isEmpty
                    ? found.stream()
                            .filter(file ->
                                    (ranking.isNear(file) || !ranking.hasOtherToken(file)) && !selection.hides(file))
                            .toList()
                    : found;
        } catch (IOException e) {
            throw new SnapshotException("cannot look for the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    /** Like {@link #find}, but reports an empty location that a first startup does not explain. */
    public List<KnownSnapshot> report() {
        List<KnownSnapshot> found = find();
        return found.isEmpty() && !isOwnLocation && !hasExcluded
                ? List.of(KnownSnapshot.withoutContent(location.store.locate(""), Kind.EMPTY))
                : found;
    }

    private BackupRanking ranking(List<KnownSnapshot> files) {
        return new BackupRanking(files, seeds, selection);
    }

    /** Returns how to restore a result of {@link #find}; null if it is a named file, or has no record. */
    public @Nullable RestorePoint pointOf(KnownSnapshot chosen) {
        try {
            List<Entry> backups = chosen.kind() == Kind.BACKUP ? location.listWithoutLog() : List.of();
            for (Entry backup : backups) {
                if (backup.isClean()
                        && backup.latest().path().equals(chosen.path())
                        && backup.latest()
                                .content()
                                .checksum()
                                .equals(chosen.content().checksum())) {
                    List<SegmentName> log = logFor(location, backup);
                    RestorePoint point = RestorePoint.atIndex(
                                    location, backup, log, chosen.position().index())
                            .avoidingOutvoted(backups, log);
                    point.warning().ifPresent(InitialSnapshots::warnOfOutvoted);
                    return point;
                }
            }
            return null;
        } catch (IOException e) {
            throw new SnapshotException("cannot read the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    private static List<SegmentName> logFor(BackupCatalog catalog, Entry backup) throws IOException {
        return catalog.log(backup.timelineId(), backup.isOutvoted() ? 0 : backup.index());
    }

    private static void warnOfOutvoted(String detail) {
        LOG.atWarn().addKeyValue("detail", detail).log("the backup to restore is of an outvoted member");
    }

    private KnownSnapshot readNamed(Path setting) throws IOException {
        Item item = new Item(
                "", Files.size(setting), Files.getLastModifiedTime(setting).toMillis());
        Version version = new Version(item, Kind.NAMED);
        if (!cache.containsKey(version)) {
            logVerification(setting.toString());
            MemberCheck.laterWrites(setting, format).ifPresent(LOG::warn);
            try (SnapshotFile file = VerifiedSnapshots.open(format, setting)) {
                cache.put(version, Optional.of(BackupCatalog.describe(setting, file, format, Kind.NAMED)));
            } catch (RuntimeException e) { // the decoding of its rows may fail too
                throw notIntact(setting.toString(), e, ". Correct initial-snapshot");
            }
        }
        return cache.getOrDefault(version, Optional.empty()).orElseThrow();
    }

    private void addBackups(BackupCatalog catalog, Kind kind, List<KnownSnapshot> found) throws IOException {
        List<Entry> backups = catalog.list();
        boolean latestName = true; // no backup that these seeds could restore has a later name
        boolean latestRecord = true; // nor has one with a record
        for (Entry backup : backups) {
            KnownSnapshot read = backup.error().isEmpty() || latestRecord
                    ? read(catalog, backup, backups, kind, latestName).orElse(null)
                    : skip(catalog, backup);
            if (read != null) {
                KnownSnapshot next =
                        read.content().corrupt() ? KnownSnapshot.withoutContent(read.path(), Kind.PROTECTED) : read;
                boolean restorable = next.revision() != 0 && ranking(found).isNear(next) && !selection.hides(next);
                latestName &= !restorable;
                latestRecord &= !restorable || next.origin() == null;
                add(next, found);
            }
        }
        for (KnownSnapshot log : catalog.withoutBackup(backups)) {
            add(log, found);
        }
        for (KnownSnapshot missing : catalog.listMissing()) {
            // In a directory, a record without its backup counts as a loss only if archived segments lack a backup.
            boolean needed = catalog.store.requiresRecords()
                    || found.stream().anyMatch(known -> known.kind() == Kind.LOG && known.sharesTimelineWith(missing));
            if (needed
                    && missing.origin() != null
                    && found.stream().noneMatch(known -> known.kind() != Kind.LOG && known.supersedes(missing))) {
                found.add(missing.at(missing.path(), Kind.LOST));
            }
        }
        BackupRanking ranking = ranking(found);
        for (KnownSnapshot candidate : kind == Kind.BACKUP ? ranking.candidates() : List.<KnownSnapshot>of()) {
            for (Entry backup : backups) {
                if (backup.known() != null && backup.latest().path().equals(candidate.path())) {
                    verify(catalog, backup, backups);
                }
            }
        }
    }

    private static void add(KnownSnapshot next, List<KnownSnapshot> found) {
        if (found.stream().noneMatch(known -> replaces(known, next))) {
            found.removeIf(known -> replaces(next, known));
            found.add(next);
        }
    }

    /** An old backup is not needed. If its timeline has later writes, its segments show that. */
    private @Nullable KnownSnapshot skip(BackupCatalog catalog, Entry backup) {
        if (skipped.add(backup)) {
            warnOfOldBackup(catalog.store.locate(backup.name()), backup.error());
        }
        return null;
    }

    private static void warnOfOldBackup(String path, String error) {
        LOG.atWarn()
                .addKeyValue("path", path)
                .addKeyValue("error", error)
                .log("ignoring an old backup that cannot be read");
    }

    /** Which of two timelines is later depends on the files of the other seeds, and on the token. */
    private static boolean replaces(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other)
                && (one.sharesTimelineWith(other) || other.revision() == 0)
                && one.kind() != Kind.MISSING
                && other.kind() != Kind.MISSING
                && (one.isOffered() || !other.isOffered());
    }

    /** The operator may have meant a file that is no backup of these seeds, so the cluster must not start empty. */
    private void addAnyFile(List<KnownSnapshot> found) throws IOException {
        location.context
                .retry(location.store::findAny)
                .ifPresent(
                        name -> found.add(KnownSnapshot.withoutContent(location.store.locate(name), Kind.PROTECTED)));
    }

    /** Returns empty for a file without a record that is not of these seeds. If it cannot be read, its name decides. */
    private Optional<KnownSnapshot> read(
            BackupCatalog catalog, Entry backup, List<Entry> backups, Kind kind, boolean latestName)
            throws IOException {
        String path = catalog.store.locate(backup.name());
        if (backup.known() != null) {
            boolean foreign = kind == Kind.BACKUP && !ExistingBackups.belongs(catalog, backup, seeds);
            KnownSnapshot state = backup.latest().at(path, foreign ? Kind.FOREIGN : kind);
            boolean replayed = kind == Kind.BACKUP
                    && backup.isOutvoted()
                    && !BackupCatalog.sourceOf(backup, backups, logFor(catalog, backup))
                            .isOutvoted();
            return Optional.of(replayed ? state.asReplayed() : state);
        } else if (catalog.store.requiresRecords()) {
            if (backup.lacksRecord()) {
                return Optional.empty();
            }
            throw new SnapshotException(
                    "no cluster is bootstrapped, since " + path + " may be the latest backup, but this seed "
                            + backup.error()
                            + ". Make the record readable. Only if it is lost for good, move it away with its backup",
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
                throw notIntact(path, e, RestorePoint.IF_DAMAGED);
            }
            warnOfOldBackup(path, FailureText.of(e));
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

    private void verify(BackupCatalog catalog, Entry backup, List<Entry> backups) throws IOException {
        if (verified.contains(backup)) {
            return;
        }
        List<SegmentName> log = backup.isBase() ? logFor(catalog, backup) : List.of();
        Entry source = BackupCatalog.sourceOf(backup, backups, log);
        String path = source.latest().path();
        if (source.isOutvoted()) {
            warnOfOutvoted(catalog.refusalOf(source.latest(), backups));
        } else if (backup.isOutvoted()) { // before any failure of the objects that replace it
            RestorePoint.atIndex(catalog, backup, log, backup.index())
                    .avoidingOutvoted(backups, log)
                    .warning()
                    .ifPresent(InitialSnapshots::warnOfOutvoted);
        }
        logVerification(path);
        try {
            catalog.verify(source, bytes -> progress.report("verifying the backup", "bytes", bytes, 0));
        } catch (DamagedException e) {
            throw notIntact(path, e, RestorePoint.IF_DAMAGED);
        } catch (IOException e) {
            throw new SnapshotException(
                    "no cluster is bootstrapped, since " + path + " cannot be read: "
                            + RestoreContext.explain(e, RestorePoint.IF_DAMAGED),
                    e);
        }
        if (backup.tip() != null || !source.equals(backup)) {
            RestorePoint point = RestorePoint.atIndex(
                            catalog, backup, log, backup.latest().position().index())
                    .avoidingOutvoted(backups, log);
            long total = point.entriesMax();
            point.verifyLog(entries -> progress.report("verifying the log archive", "entries", entries, total));
        }
        verified.add(backup);
    }

    private static void logVerification(String path) {
        LOG.atInfo().addKeyValue("path", path).log("verifying a snapshot for the bootstrap");
    }

    private static SnapshotException notIntact(String path, Exception cause, String remedy) {
        return new SnapshotException(
                "no cluster is bootstrapped, since " + path + " is no intact snapshot: " + FailureText.of(cause)
                        + remedy,
                cause);
    }
}
