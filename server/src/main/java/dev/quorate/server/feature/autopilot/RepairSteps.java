/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.membership.Membership;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.ClockRevisions;
import dev.quorate.schema.ConfStateRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.RevisionKeys;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.feature.Actions;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.backup.BackupCatalog;
import dev.quorate.server.feature.backup.InitialSnapshots;
import dev.quorate.server.feature.backup.ProgressLog;
import dev.quorate.server.feature.backup.RestorePoint;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Carries out the repair that the record asks for, before Raft starts. Blocks.
 *
 * <p>No write is lost if the process ends at any point. The record names the repair before the store changes, and each
 * step can be repeated. The WAL is replaced last, when the store has all of its entries durably. A restore overwrites
 * only the store that its own earlier attempt has created, since older data was set aside at the bootstrap.
 */
final class RepairSteps {
    private static final Logger LOG = Logs.of(RepairSteps.class);

    private final LocalInstance self;
    private final Steps steps;
    private final Autopilot.Ports ports;
    private final InstanceStore store;
    private final @Nullable SnapshotFormat format;
    private final @Nullable InitialSnapshots initial;
    private final ProgressLog progress;

    RepairSteps(LocalInstance self, Steps steps, Autopilot.Ports ports, Autopilot.SnapshotFiles files) {
        this.self = self;
        this.steps = steps;
        this.ports = ports;
        this.format = files.format();
        this.initial = files.initial();
        store = ports.store();
        progress = new ProgressLog(ports.clock());
    }

    /** Returns whether {@link #run} has work to do. A restore waits until the founders have confirmed the cluster. */
    boolean isDue() {
        Instance own = self.stored();
        return own != null
                && switch (own.repair().step()) {
                    case BUMP, EXPORT -> true;
                    case RESTORE -> own.stage() == Stage.MEMBER;
                    case NONE, CORRUPT, EXPORTED -> false;
                };
    }

    void run() {
        if (isDue()) {
            switch (self.now().repair().step()) {
                case BUMP -> bump();
                case EXPORT -> export();
                default -> restore();
            }
        }
    }

    private void respond(State state, String text) {
        store.requests().respond(Request.RECOVER, state, text);
    }

    private void bump() {
        steps.restartLog(store.withStore((engine, log) -> {
            SurvivorLog whole = Objects.requireNonNull(log);
            List<Lineage.Fork> forks = self.now().lineage().forks();
            long certain = Math.max(whole.applied(), forks.getLast().commitIndex());
            apply(engine, whole, whole.applied(), certain);
            // The entries after the commit index may be uncommitted. The old cluster may have given their revisions to
            // other writes, so those revisions are recorded as skipped.
            steps.skipRevisions(revisionOf(engine), nextRevision(engine));
            apply(engine, whole, certain, whole.lastIndex());
            // Responding deletes the request. That happens while the record still names the repair, so the request
            // cannot start a second recovery.
            respond(State.WORKING, "raising the revision");
            return raiseRevision(
                    engine,
                    whole.lastIndex(),
                    whole.termOf(whole.lastIndex()),
                    whole.log().state());
        }));
        respond(State.WORKING, "starting the member");
    }

    /** Completes the response to a recovery, which may have begun before a restart. Thread-safe. */
    void announceReady() {
        if (store.requests().isWorking() && !self.now().lineage().forks().isEmpty()) {
            respond(
                    State.DONE,
                    "Recovered, as cluster " + Long.toHexString(self.now().clusterId())
                            + ". The other instances join by themselves; start those that are stopped.");
        }
    }

    private void export() {
        long millis = ports.clock().wallMillis();
        String name = InitialSnapshots.backupName(millis);
        Path path = store.withStore((engine, log) -> {
            SurvivorLog whole = Objects.requireNonNull(log);
            apply(engine, whole, whole.applied(), whole.lastIndex());
            respond(State.WORKING, "writing the snapshot");
            try (StorageSnapshot rows = engine.snapshot()) {
                return store.saveSnapshot(name, Objects.requireNonNull(format).image(rows, Buckets.ALL));
            }
        });
        try (SnapshotFile file = VerifiedSnapshots.open(Objects.requireNonNull(format), path)) {
            steps.endExport(
                    store.timeline().get() instanceof Timeline timeline
                            ? BackupCatalog.beside(path, format)
                                    .addRecord(
                                            name,
                                            new BackupOrigin(
                                                    timeline, BackupOwner.ofSeeds(self.config()), millis, false))
                            : BackupCatalog.describe(path, file, format, KnownSnapshot.Kind.PROTECTED));
        } catch (IOException e) {
            throw new AutopilotException("cannot write the record of " + path + ": " + FailureText.of(e));
        }
        respond(State.DONE, Sentences.exported(path, self.isSeed()));
    }

    /** Restores the snapshot on the only voter. The other founders are learners, and later get the data from it. */
    private void restore() {
        Instance own = self.now();
        KnownSnapshot known = own.repair().file();
        LOG.atInfo().addKeyValue("path", known.path()).log("restoring the initial snapshot");
        long index = own.members().size(); // as if the log had one entry for each founder
        store.timeline().set(known.restoredAncestry());
        steps.restartLog(store.withStore((engine, log) -> {
            install(engine, known, index);
            Set<Long> formerIds = new TreeSet<>(known.content().memberIds());
            Membership.restore(engine).members().forEach(row -> formerIds.add(row.id()));
            WriteBatch batch = new WriteBatch();
            // Mark the members of the snapshot as removed. Their ids show which later backups descend from this
            // snapshot.
            for (long former : formerIds) {
                batch.delete(Buckets.MEMBERS, MemberRecords.key(former));
                batch.put(Buckets.MEMBERS_REMOVED, MemberRecords.key(former), MemberRecords.REMOVED);
            }
            // A founder's id may be in the snapshot: the old cluster may have added an empty seed that never learned of
            // its addition, and so still has that id. Such a founder must not stay marked as removed.
            for (Member founder : own.members()) {
                batch.delete(Buckets.MEMBERS_REMOVED, MemberRecords.key(founder.id()));
                batch.put(Buckets.MEMBERS, MemberRecords.key(founder.id()), MemberRecords.encode(founder));
            }
            engine.write(batch, index);
            return raiseRevision(engine, index, 1, new HardState(1, 0, index));
        }));
        ports.actions()
                .report(Actions.Kind.RESTORE, known.path(), "all seeds are empty, and this is the latest snapshot");
    }

    /** A later attempt begins again, since the record of the instance names this step until the new log exists. */
    private void install(StorageEngine engine, KnownSnapshot known, long index) {
        RestorePoint point = initial == null ? null : initial.pointOf(known);
        Path download = self.config().get(Flags.DATA_DIR).resolve("initial-snapshot.part");
        try (SnapshotFile file = point == null
                ? openChosen(known)
                : point.open(
                        Objects.requireNonNull(format),
                        download,
                        bytes -> progress.report("reading the backup", "bytes", bytes, 0))) {
            StoreReplacement.install(
                    engine,
                    new SnapshotMark(index, 1, ConfState.EMPTY),
                    file,
                    bytes -> progress.report("loading the backup", "bytes", bytes, file.sizeBytes()));
        } finally {
            if (point != null) {
                deleteDownload(download);
            }
        }
        if (point != null && point.entriesMax() == 0) {
            logRestored(point.start(), 0);
        } else if (point != null) {
            long total = point.entriesMax();
            progress.report("building the key index", "bytes", engine.sizeInUse(), 0);
            try (LogReplay log =
                    new LogReplay(engine, self.config(), LogReplay.environment(ports.clock(), ports.timer()))) {
                LogMark reached = point.replay(entries -> {
                    progress.report(
                            "replaying the log",
                            "entries",
                            entries.get(0).index() - point.start().index(),
                            total);
                    // The applied index of a store never decreases, and the new log begins at this one.
                    return log.applyAndCompact(entries.stream()
                            .map(entry -> new Entry(1, index, entry.type(), entry.data()))
                            .toList());
                });
                logRestored(reached, total);
            }
        }
    }

    private static void logRestored(LogMark reached, long entries) {
        LOG.atInfo()
                .addKeyValue("revision", reached.revision())
                .addKeyValue("time", Instant.ofEpochMilli(reached.millis()))
                .addKeyValue("replayed-entries", entries)
                .log("restored the latest archived state");
    }

    private static void deleteDownload(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot delete the download of the initial snapshot");
        }
    }

    private SnapshotFile openChosen(KnownSnapshot known) {
        String cause = "the file has other content now";
        Path path = Path.of(known.path());
        SnapshotFile file = null;
        try {
            file = VerifiedSnapshots.open(Objects.requireNonNull(format), path);
            BackupContent found =
                    BackupCatalog.describe(path, file, format, known.kind()).content();
            if (found.isSameFileAs(known.content())) {
                return file;
            }
        } catch (SnapshotException | IOException e) {
            cause = FailureText.of(e);
        }
        if (file != null) {
            file.close();
        }
        throw new AutopilotException("the seeds have chosen the snapshot " + known.path()
                + ": put it back. To choose again, stop all seeds and move their data dirs away. Cause: " + cause);
    }

    private void apply(StorageEngine engine, SurvivorLog log, long afterIndex, long lastIndex) {
        List<Entry> entries = log.entries(afterIndex, lastIndex);
        if (entries.isEmpty()) {
            return;
        }
        respond(State.WORKING, "applying the log up to index " + lastIndex);
        Environment environment = LogReplay.environment(ports.clock(), ports.timer());
        LogReplay.apply(engine, entries, self.config(), environment);
    }

    /**
     * Raises the revision, marks all earlier ones as compacted, and returns a log that begins at the store. No log
     * entry makes this change, so all other members have to receive a snapshot.
     */
    private SurvivorLog raiseRevision(StorageEngine engine, long index, long term, HardState state) {
        Membership rows = Membership.restore(engine);
        ConfState members = ConfState.of(idsOf(rows, false), idsOf(rows, true));
        long next = nextRevision(engine);
        LOG.atInfo()
                .addKeyValue("from", revisionOf(engine))
                .addKeyValue("to", next)
                .log("raising the revision");
        Bytes revision = RevisionKeys.of(next, 0);
        engine.writeStamp(Bytes.EMPTY); // invalidates the saved key index
        engine.write(
                new WriteBatch()
                        .put(Buckets.KEY, revision, Bytes.EMPTY)
                        .put(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION, revision)
                        .put(
                                Buckets.META,
                                Buckets.CONF_STATE,
                                ConfStateRecord.of(members.voters(), members.learners())
                                        .encode()),
                index);
        engine.flush();
        StoredLog log = new StoredLog(state, new SnapshotMark(index, term, members), List.of());
        return new SurvivorLog(self.now().id(), self.now().clusterId(), log, index, rows);
    }

    private static List<Long> idsOf(Membership rows, boolean learners) {
        return rows.members().stream()
                .filter(row -> row.learner() == learners)
                .map(Member::id)
                .toList();
    }

    private long nextRevision(StorageEngine engine) {
        long current = revisionOf(engine);
        long millis = ports.clock().wallMillis();
        if (ClockRevisions.isClockBehind(current, millis)) {
            LOG.warn(ClockRevisions.CLOCK_IS_BEHIND);
        }
        return ClockRevisions.next(current, millis);
    }

    private static long revisionOf(StorageEngine engine) {
        Bytes compacted = engine.get(Buckets.META, Buckets.SCHEDULED_COMPACT_REVISION);
        long revision = compacted == null ? 1 : RevisionKeys.main(compacted);
        try (Cursor last = engine.scan(Buckets.KEY, Bytes.EMPTY, null, true)) {
            return last.next() ? Math.max(revision, RevisionKeys.main(last.key())) : revision;
        }
    }
}
