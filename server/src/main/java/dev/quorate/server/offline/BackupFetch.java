/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.runtime.Threads;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.feature.backup.BackupCatalog;
import dev.quorate.server.feature.backup.BackupTimelines;
import dev.quorate.server.feature.backup.RestorePoint;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Writes a state of a backup location as an ordinary snapshot file. Blocks. */
@API(status = API.Status.INTERNAL)
public final class BackupFetch {
    private BackupFetch() {}

    /** The long parts of a fetch, in their order. Without entries to replay, there is only the first. */
    public enum Step {
        /** Counts bytes; the total is not known. */
        DOWNLOAD,
        /** Counts bytes. */
        LOAD,
        /** Builds the key index, and counts nothing. */
        INDEX,
        /** Counts entries. */
        REPLAY,
        /** Counts bytes. */
        WRITE
    }

    /** Receives the progress on the calling thread. A total is an upper bound, or 0 if it is not known. */
    @FunctionalInterface
    public interface Progress {
        void report(Step step, long done, long total);
    }

    /** Opens a directory or the URL of a bucket. Throws {@link IllegalArgumentException} for an invalid argument. */
    public static BackupStore open(String location, @Nullable Path keyFile) throws IOException {
        if (location.contains("#timelines=")) {
            throw new IllegalArgumentException(
                    "only --initial-snapshot takes #timelines; remove it, and use --timeline");
        } else if (ConfigRules.isUrl(location)) {
            ConfigRules.checkBucket("the location", location);
            return BackupBucket.open(location, keyFile, Adapters.INSTALLED);
        } else if (location.isEmpty() || !Files.isDirectory(Path.of(location))) {
            String shown =
                    location.matches("(?s)|.*[@?].*") ? "the location" : location; // a mistyped URL with a secret
            throw new IllegalArgumentException(shown + " is neither a directory nor a URL like s3://BUCKET/PREFIX");
        }
        BackupFolder.requireNoBucketObjects(Path.of(location));
        if (keyFile != null) {
            throw new IllegalArgumentException("--backup-key-file needs a bucket: a directory is not encrypted");
        }
        return new BackupFolder(Path.of(location), SnapshotFormats.find());
    }

    /** Returns a warning if an existing file is a backup that an outvoted member may have written. */
    public static Optional<String> warningFor(Path file) {
        try {
            return BackupCatalog.isMarked(file)
                    ? Optional.of(
                            file + " may have the wrong data of an outvoted member; see \"quoratectl backup list\"")
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    "cannot check whether an outvoted member has written " + file + ": " + FailureText.of(e));
        }
    }

    /** Throws {@link IllegalArgumentException} if a file is a backup that an outvoted member may have written. */
    static void requireNotSuspect(Path file) {
        try {
            if (Files.exists(file) && BackupCatalog.isMarked(file)) {
                Path real = file.toRealPath();
                var folder = new BackupFolder(Objects.requireNonNull(real.getParent()), SnapshotFormats.find());
                throw new IllegalArgumentException(new BackupTimelines(folder)
                                .refusalOf(real.toString())
                                .orElse(file + " may have the wrong data of an outvoted member")
                        + ". To restore the suspect data anyway, delete "
                        + real.resolveSibling(BackupName.markerOf(String.valueOf(real.getFileName()))));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot check whether an outvoted member has written " + file, e);
        }
    }

    /**
     * Writes a new file, which appears complete and verified. A replay needs room for two copies of the store there.
     *
     * @param scratch an empty directory on the file system of the file; the caller deletes it
     * @param engine the storage engine for the replay
     * @return the state that the file has
     * @throws dev.quorate.api.snapshot.SnapshotException if an object is missing or damaged
     */
    public static LogMark write(RestorePoint point, Path file, Path scratch, String engine, Progress progress)
            throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        SnapshotFormat format = SnapshotFormats.find();
        Path part = scratch.resolve("snapshot.db");
        LogMark reached = point.start();
        if (point.entriesMax() == 0) {
            point.download(part, bytes -> progress.report(Step.DOWNLOAD, bytes, 0));
        } else {
            Path folder = Files.createDirectory(scratch.resolve("store"));
            try (StorageEngine store = StorageEngines.named(engine).open(folder, Buckets.ALL)) {
                try (SnapshotFile base = point.open(format, part, bytes -> progress.report(Step.DOWNLOAD, bytes, 0))) {
                    SnapshotMark start = new SnapshotMark(reached.index(), 1, ConfState.EMPTY);
                    StoreReplacement.install(
                            store, start, base, bytes -> progress.report(Step.LOAD, bytes, base.sizeBytes()));
                }
                Files.deleteIfExists(part);
                reached = replay(point, store, progress);
                try (StorageSnapshot rows = store.snapshot()) {
                    var image = format.image(rows, Buckets.ALL);
                    VerifiedSnapshots.write(
                            image, part, bytes -> progress.report(Step.WRITE, bytes, image.sizeBytes()));
                }
            }
        }
        VerifiedSnapshots.open(format, part).close();
        if (!DurableFiles.renameIfAbsent(part, file)) {
            throw new FileAlreadyExistsException(file.toString());
        }
        return reached;
    }

    private static LogMark replay(RestorePoint point, StorageEngine store, Progress progress) {
        long total = point.entriesMax();
        progress.report(Step.INDEX, 0, 0);
        LogMark reached;
        try (Threads threads = new Threads(LogReplay.FAULTS);
                LogReplay log = new LogReplay(
                        store, MemberConfig.DEFAULTS, LogReplay.environment(new SystemClock(), threads.timer()))) {
            reached = point.replay(entries -> {
                long revision = log.applyAndCompact(entries);
                progress.report(
                        Step.REPLAY, entries.getLast().index() - point.start().index(), total);
                return revision;
            });
        }
        Map<Boolean, List<Long>> ids = Membership.restore(store).members().stream()
                .collect(Collectors.partitioningBy(
                        Member::learner, Collectors.mapping(Member::id, Collectors.toList())));
        ConfStateRecord members =
                ConfStateRecord.of(ids.getOrDefault(false, List.of()), ids.getOrDefault(true, List.of()));
        store.write(new WriteBatch().put(Buckets.META, Buckets.CONF_STATE, members.encode()), reached.index());
        return reached;
    }
}
