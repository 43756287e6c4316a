/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Finds the backups of this cluster in a directory, and deletes those that a new one has replaced.
 *
 * <p>Other files neither delay a backup nor count for the retention, and are never deleted: backups of other clusters,
 * files that cannot be read, and files with a time in the future. All methods block. Not thread-safe, except
 * {@link #lastMillis}.
 */
final class BackupRetention {
    private static final Logger LOG = Logs.of(BackupRetention.class);

    private final Path folder;
    private final SnapshotFormat format;

    /** Content of the backups that were kept for their value, so that each new backup does not read them again. */
    private final Map<Path, BackupContent> kept = new HashMap<>();

    BackupRetention(Path folder, SnapshotFormat format) {
        this.folder = folder;
        this.format = format;
    }

    /** Returns the time of the last backup of a member's cluster, in milliseconds since 1970. */
    OptionalLong lastMillis(long memberId, long nowMillis) throws IOException {
        for (Path file : newestFirst(folder)) {
            if (!BackupName.isFuture(millisOf(file), nowMillis)
                    && memberIds(file).contains(memberId)) {
                return OptionalLong.of(millisOf(file));
            }
        }
        return OptionalLong.empty();
    }

    /**
     * Deletes the backups of this cluster beyond a number, unless they are more valuable than the new one.
     *
     * @param fresh the backup that was just written; it is one of those to keep
     * @param lost tests whether a backup of a revision has writes that a recovery has lost
     * @return whether the directory also has backups of another cluster
     */
    boolean retain(Path fresh, int count, long nowMillis, LongPredicate lost) throws IOException {
        Set<Long> cluster;
        BackupContent content;
        try (SnapshotFile file = format.openUnverified(fresh)) {
            cluster = BackupContent.memberIds(file);
            content = BackupContent.of(file);
        }
        List<Path> future = new ArrayList<>();
        List<Path> foreign = new ArrayList<>();
        List<Path> valuable = new ArrayList<>();
        boolean shared = false;
        int own = 1;
        for (Path file : newestFirst(folder)) {
            if (file.equals(fresh)) {
                continue;
            }
            Set<Long> ids = memberIds(file);
            if (ids.isEmpty() || !cluster.containsAll(ids)) {
                foreign.add(file);
                shared |= !ids.isEmpty();
            } else if (BackupName.isFuture(millisOf(file), nowMillis)) {
                future.add(file);
            } else if (++own > count) {
                if (isSuperseded(file, old -> content.supersedes(old) && !lost.test(old.revision()))) {
                    Files.deleteIfExists(file);
                } else {
                    valuable.add(file);
                }
            }
        }
        kept.keySet().retainAll(valuable);
        warn(foreign, "ignoring backups that belong to another cluster or cannot be read");
        warn(future, "ignoring backups with a time in the future; check the clocks");
        warn(
                valuable,
                "keeping old backups: the new one has a lower revision or the alarm CORRUPT, or a recovery has lost writes of these");
        return shared;
    }

    private static void warn(List<Path> files, String message) {
        if (!files.isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("count", files.size())
                    .addKeyValue("newest", files.get(0))
                    .log(message);
        }
    }

    /** Returns the files that are named like backups. */
    static List<Path> newestFirst(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> millisOf(file) >= 0 && Files.isRegularFile(file))
                    .sorted(Comparator.comparingLong(BackupRetention::millisOf).reversed())
                    .toList();
        }
    }

    private static long millisOf(Path file) {
        return BackupName.millisOf(String.valueOf(file.getFileName()));
    }

    /** Returns the members in a backup; none if it cannot be read. */
    private Set<Long> memberIds(Path backup) {
        try (SnapshotFile file = format.openUnverified(backup)) {
            return BackupContent.memberIds(file);
        } catch (RuntimeException e) { // any file may have such a name, so the decoding of its rows may fail too
            return Set.of();
        }
    }

    private boolean isSuperseded(Path backup, Predicate<BackupContent> test) {
        BackupContent known = kept.get(backup);
        if (known != null && !test.test(known)) {
            return false;
        }
        try (SnapshotFile file = format.openUnverified(backup)) {
            BackupContent content = BackupContent.of(file);
            kept.put(backup, content);
            return test.test(content);
        } catch (RuntimeException e) {
            LOG.atWarn()
                    .addKeyValue("path", backup)
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot read a backup");
            return false;
        }
    }
}
