/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import dev.quorate.server.transfer.VerifiedSnapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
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

    private final Path setting;
    private final @Nullable Path backupFolder;
    private final SnapshotFormat format;
    private final Collection<String> peerUrls;
    private final Map<Version, Optional<KnownSnapshot>> cache = new HashMap<>(); // empty for a file that is skipped

    private record Version(Path file, long bytes, long modifiedMillis, Kind kind) {}

    /** Creates a reader. The peer URLs are those of all seeds. */
    public InitialSnapshots(
            Path setting, @Nullable Path backupFolder, SnapshotFormat format, Collection<String> peerUrls) {
        this.setting = setting.toAbsolutePath().normalize();
        this.backupFolder =
                backupFolder == null ? null : backupFolder.toAbsolutePath().normalize();
        this.format = format;
        this.peerUrls = peerUrls;
    }

    /** Returns the name that a backup of a time has. */
    public static String backupName(long millis) {
        return BackupName.of(millis);
    }

    /**
     * Returns the files that no other one supersedes. Reads and verifies each file that has changed since the last
     * call.
     *
     * @throws SnapshotException if the named file, a directory or its latest backup cannot be read
     */
    public List<KnownSnapshot> find() {
        List<KnownSnapshot> found = new ArrayList<>();
        try {
            if (Files.notExists(setting)) {
                found.add(new KnownSnapshot(setting.toString(), Kind.MISSING, 0, Set.of()));
            } else if (Files.isDirectory(setting)) {
                addBackups(setting, Kind.BACKUP, found);
                if (found.isEmpty()) {
                    addAnyFile(found);
                }
            } else {
                read(setting, Kind.NAMED, true).ifPresent(found::add);
            }
            if (backupFolder != null && !backupFolder.equals(setting)) {
                addBackups(backupFolder, Kind.PROTECTED, found);
            }
            return found;
        } catch (IOException e) {
            throw new SnapshotException("cannot look for the initial-snapshot: " + FailureText.of(e), e);
        }
    }

    private void addBackups(Path folder, Kind kind, List<KnownSnapshot> found) throws IOException {
        ExistingBackups.checkReadable(folder);
        boolean latest = true;
        for (Path file : BackupRetention.newestFirst(folder)) {
            KnownSnapshot next = read(file, kind, latest).orElse(null);
            if (next != null) {
                latest &= next.revision() == 0;
                if (found.stream().noneMatch(known -> replaces(known, next))) {
                    found.removeIf(known -> replaces(next, known));
                    found.add(next);
                }
            }
        }
    }

    private static boolean replaces(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other)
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
                    .forEach(name -> found.add(new KnownSnapshot(name, Kind.PROTECTED, 0, Set.of())));
        }
    }

    private Optional<KnownSnapshot> read(Path file, Kind kind, boolean required) throws IOException {
        Version version = new Version(
                file, Files.size(file), Files.getLastModifiedTime(file).toMillis(), kind);
        Optional<KnownSnapshot> known = cache.get(version);
        try {
            if (known == null || (required && known.isEmpty())) {
                known = read(file, kind);
            }
        } catch (RuntimeException e) { // any file may have such a name, so the decoding of its rows may fail too
            if (required) {
                throw new SnapshotException(
                        "no cluster is bootstrapped, since " + file + " is no intact snapshot: " + FailureText.of(e)
                                + (kind == Kind.NAMED
                                        ? ". Correct initial-snapshot"
                                        : ". Move it away to restore an older backup, which loses the later writes"),
                        e);
            }
            LOG.atWarn()
                    .addKeyValue("path", file)
                    .addKeyValue("error", FailureText.of(e))
                    .log("ignoring an old backup that cannot be read");
            known = Optional.empty();
        }
        cache.put(version, known);
        return known;
    }

    private Optional<KnownSnapshot> read(Path file, Kind kind) {
        if (kind != Kind.NAMED && !ExistingBackups.belongs(file, format, peerUrls)) {
            return Optional.empty();
        }
        LOG.atInfo().addKeyValue("path", file).log("verifying a snapshot for the bootstrap");
        try (SnapshotFile content = VerifiedSnapshots.open(format, file)) {
            BackupContent facts = BackupContent.of(content);
            Set<Long> ids = BackupContent.memberIds(content);
            return Optional.of(
                    facts.corrupt() && kind != Kind.NAMED
                            ? new KnownSnapshot(file.toString(), Kind.PROTECTED, 0, ids)
                            : new KnownSnapshot(file.toString(), kind, facts.revision(), ids));
        }
    }
}
