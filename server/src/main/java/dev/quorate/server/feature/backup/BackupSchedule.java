/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.BackupRetention.Plan;
import dev.quorate.server.feature.backup.BackupTimer.Work;
import dev.quorate.server.feature.backup.BackupWriter.Written;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineState;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.io.TimelineExchange.Agreed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes a backup when the last one of its timeline is older than the interval, or the {@link LogArchiver}, the
 * {@link OutvotedBackups} or the {@link WriterTrust} need one.
 *
 * <p>At most one member writes a backup at a time: only the leader writes, and it aborts when it loses leadership. A
 * new leader waits for three election timeouts, by which time the previous one has stepped down. It then asks the other
 * members whether they still write a backup, and how old their last one is. So a leader change causes no extra backup.
 *
 * <p>{@link #tick} does not block, and starts one task for the location at a time on the worker. All state is in the
 * {@link BackupTimer}.
 */
final class BackupSchedule implements AutoCloseable {
    /** The interval at which {@link #tick} must be called. */
    static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long OUTVOTED_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final Logger LOG = Logs.of(BackupSchedule.class);

    private final BackupHost host;
    private final BackedUpCluster cluster;
    private final Clock clock;
    private final BackupCatalog catalog;
    private final BackupPruner pruner;
    private final BackupTimer timer;
    private final LocationCheck check;
    private final BackupWriter writer;
    private final ArchiveCheck log;
    private final BackupLag lag;
    private final OutvotedBackups outvoted;
    private final WriterTrust trust;
    private final @Nullable LogArchiver archiver;
    private final Metrics.Counter successes;
    private final Metrics.Counter failures;
    private final Metrics.Histogram durations;
    private final AtomicLong lastBytes = new AtomicLong();

    /** @param source is archived if the settings have an interval for it */
    BackupSchedule(BackupHost host, BackupStore store, LogSource source) {
        this.host = host;
        cluster = host.cluster();
        clock = host.clock();
        catalog = new BackupCatalog(store, RestoreContext.DIRECT, host::isOutvoted);
        outvoted = new OutvotedBackups(host, catalog);
        trust = new WriterTrust(host);
        pruner = new BackupPruner(catalog, cluster);
        timer = new BackupTimer(
                host.config().get(Flags.BACKUP_INTERVAL), 3 * host.electionNanos(), clock.monotonicNanos());
        check = new LocationCheck(host, catalog, pruner);
        log = new ArchiveCheck(catalog, cluster, source);
        lag = new BackupLag(host.config(), clock);
        archiver =
                host.config().get(Flags.BACKUP_LOG_INTERVAL).isZero() ? null : new LogArchiver(host, log, lag, trust);
        writer = new BackupWriter(host, catalog, pruner, archiver == null ? index -> 0 : log::hashOf);
        Metrics metrics = host.metrics();
        successes = outcomes(metrics, "success");
        failures = outcomes(metrics, "failure");
        durations = metrics.histogram(
                "quorate_backup_duration_seconds",
                "The time to write and verify a backup.",
                Metrics.exponentialBuckets(0.1, 2, 15));
        metrics.gauge(
                "quorate_backup_last_success_timestamp_seconds",
                "The unix time of the last backup that this member has written or, as the leader, found. 0 if none.",
                () -> timer.lastMillis() / 1e3);
        metrics.gauge(
                "quorate_backup_last_size_bytes",
                "The size of the last backup that this member has written.",
                lastBytes::doubleValue);
        metrics.gauge(
                "quorate_backup_directory_unusable",
                "1 if this member cannot write to its backup directory. 0 otherwise.",
                () -> timer.isUnusable() ? 1 : 0);
        metrics.gauge(
                "quorate_backup_overdue",
                "1 on a leader whose last attempt has failed, or whose last backup is older than two intervals.",
                () -> cluster.isLeader() && timer.isOverdue(clock.wallMillis()) ? 1 : 0);
        String help =
                "The age of the oldest write that cannot be restored from the backup location yet. 0 on followers.";
        metrics.gauge("quorate_backup_lag_seconds", help, () -> lag.nanos() / 1e9);
        if (archiver != null) {
            metrics.gauge("quorate_backup_log_unarchived_seconds", help, () -> lag.nanos() / 1e9);
        }
        host.exchange().reportWith(this::statusForLeader);
    }

    private static Metrics.Counter outcomes(Metrics metrics, String result) {
        return metrics.counter(
                "quorate_backup_total", "The total number of backups, by their result.", "result", result);
    }

    List<Problem> problems() {
        Optional<Problem> backups = timer.problem(catalog.store.describeUnusable(), clock.wallMillis());
        boolean explained = archiver == null
                && backups.filter(ProblemCode.BACKUP_OVERDUE::is).isPresent();
        return Stream.of(
                        backups,
                        lagProblem().filter(any -> !explained),
                        outvoted.problem(timer.failure()).or(this::trustProblem))
                .flatMap(Optional::stream)
                .filter(problem -> !cluster.isOutvoted() || !ProblemCode.BACKUP_OVERDUE.is(problem)) // its remedy fails
                .toList();
    }

    private Optional<Problem> trustProblem() {
        String doubt = trust.doubt();
        return !doubt.isEmpty() && host.exchange().held() instanceof Timeline timeline
                ? Optional.of(ProblemCode.BACKUP_UNTRUSTED.of(
                        timeline.id().toString(),
                        doubt + ", so " + catalog.store.locate("") + " may restore discarded data until the next one"))
                : Optional.empty();
    }

    private Optional<Problem> lagProblem() {
        ProblemCode code = archiver == null ? ProblemCode.BACKUP_OVERDUE : ProblemCode.BACKUP_LOG;
        String location = catalog.store.locate("");
        boolean needsBackup =
                archiver == null || archiver.needsBackup() || !timer.loss().isEmpty();
        String error =
                archiver == null || (needsBackup && !timer.failure().isEmpty()) ? timer.failure() : archiver.failure();
        String cause = ": "
                + (!error.isEmpty()
                        ? error
                        : needsBackup ? "it waits for a full backup" : "the uploads hang, or are too slow");
        String remedy =
                "find out what deletes the objects, such as a lifecycle rule; the leader writes a new full backup by itself";
        if (!timer.loss().isEmpty()) {
            return Optional.of(
                    code.of(location + " has lost " + timer.loss() + cause).withRemedy(remedy));
        }
        return lag.describe(location, !error.isEmpty())
                .map(text -> code.of(text + cause))
                .or(() -> Optional.of(timer.repairedLoss(clock.wallMillis()))
                        .filter(loss -> !loss.isEmpty())
                        .map(loss -> code.of(location + " has lost " + loss
                                        + ": a new full backup has the latest state, but earlier ones may be gone")
                                .withRemedy(remedy)));
    }

    /** Starts the task that is due, if there is one. */
    void tick() {
        boolean leader = cluster.isLeader();
        if (leader) {
            timer.lead(cluster.otherMembers(), clock.monotonicNanos(), clock.wallMillis());
        } else {
            timer.follow();
            outvoted.follow();
            trust.follow();
        }
        lag.tick(leader, host.exchange().held(), log.source().mark().index());
        timer.checkWithin(outvoted.nanosUntilMarkers(), clock.monotonicNanos());
        if (archiver != null) {
            archiver.tick(leader);
        }
        if (timer.beginSharing(clock.monotonicNanos())) {
            host.worker().execute(this::shareTimeline);
        }
        Work task = timer.begin(needsExtraBackup(), clock.monotonicNanos(), clock.wallMillis());
        if (task != Work.IDLE) {
            host.worker().execute(() -> {
                try {
                    outvoted.writeMarkers();
                    if (task == Work.CHECKING) {
                        checkLocation();
                    } else {
                        saveIfDue();
                    }
                } finally {
                    timer.moveTo(Work.IDLE);
                }
            });
        }
    }

    private void shareTimeline() {
        try {
            host.exchange().share();
        } catch (UncheckedIOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot store the timeline of backups");
        } finally {
            timer.endSharing();
        }
    }

    private boolean needsExtraBackup() {
        boolean suspect = outvoted.needsBackup() || !trust.doubt().isEmpty();
        return (archiver != null && archiver.needsBackup())
                || (suspect && !cluster.isOutvoted() && !outvoted.awaitsDisarm());
    }

    private void checkLocation() {
        try {
            List<Entry> backups = check.prepare();
            if (cluster.isLeader() && host.exchange().held() instanceof Timeline timeline) {
                measure(timeline, backups, host.exchange().offer());
                timer.foundRival(check.findRival(timeline.id(), backups));
            }
            check.checkKey(backups);
            timer.checked("");
        } catch (IOException | RuntimeException e) {
            timer.checked(FailureText.of(e));
        }
    }

    /** Reads from the names in the location what can be restored. Each member may have a directory of its own. */
    private void measure(Timeline timeline, List<Entry> backups, List<TimelineStatus> members) throws IOException {
        outvoted.found(timeline.id(), backups);
        trust.found(timeline, backups, members);
        long expected = archiver == null ? 0 : archiver.expectedIndex(timeline.id());
        Optional<LogMark> own = catalog.restorable(timeline.id(), backups);
        Stream<LogMark> others = members.stream()
                .filter(member -> member.held().is(timeline.id()) && member.lastMillis() != 0)
                .map(member -> new LogMark(
                        Math.max(1, member.restorableIndex()),
                        0,
                        Math.max(member.restorableMillis(), member.lastMillis())));
        LogMark latest = log.forLag(
                timeline,
                Stream.concat(own.stream(), others)
                        .max(Comparator.comparingLong(LogMark::index).thenComparingLong(LogMark::millis)));
        String loss = check.findLoss(timeline.id(), backups, own, expected);
        if (loss.isEmpty()) {
            lag.reach(timeline.id(), latest);
            return;
        }
        lag.fallBackTo(timeline.id(), latest);
        if (timer.loss().isEmpty()) {
            LOG.atError()
                    .addKeyValue("location", catalog.store.locate(""))
                    .addKeyValue("missing", loss)
                    .log("the backup location has lost an object; writing a full backup");
            timer.lost(loss);
        }
    }

    private void saveIfDue() {
        long extraPause = 0;
        try {
            long now = clock.wallMillis();
            Agreed agreed = host.exchange().agree(this::status, now);
            long due = timer.nanosUntilDue(agreed, now);
            List<Entry> backups = catalog.listWithoutLog();
            measure(agreed.timeline(), backups, agreed.members());
            check.checkKey(backups);
            if (archiver != null) {
                archiver.resume(agreed.timeline().id(), backups);
            }
            if (cluster.isOutvoted()) {
                due = Math.max(due, OUTVOTED_PAUSE_NANOS);
            } else if (!agreed.isWriting() && (!timer.loss().isEmpty() || needsExtraBackup())) {
                extraPause = timer.nextExtraPause(clock.monotonicNanos());
                due = 0;
            }
            if (due <= 0) {
                long start = clock.monotonicNanos();
                save();
                due = timer.pauseAfterBackup(clock.monotonicNanos() - start);
            }
            timer.surveyed(due, extraPause, clock.monotonicNanos(), clock.wallMillis());
        } catch (IOException | RuntimeException e) {
            failures.add(1);
            if (timer.failed(FailureText.of(e), extraPause, clock.monotonicNanos())) {
                LOG.atError().addKeyValue("error", FailureText.of(e)).log("failed to save a backup");
            }
        }
    }

    private void save() throws IOException {
        long start = clock.monotonicNanos();
        Timeline timeline = host.exchange().beginBackup();
        host.exchange().writing(timeline.serial());
        timer.beginWriting(clock.wallMillis());
        Written backup = writer.write(timeline);
        timer.written(backup.millis());
        long nanos = clock.monotonicNanos() - start;
        lastBytes.set(backup.bytes());
        durations.observe(nanos / 1e9);
        successes.add(1);
        LOG.atInfo()
                .addKeyValue("path", catalog.store.locate(backup.name()))
                .addKeyValue("bytes", backup.bytes())
                .addKeyValue("took", DurationText.format(nanos))
                .log("saved a backup");
        List<Entry> backups = catalog.listAfresh();
        if (archiver != null) {
            archiver.resume(timeline.id(), backups);
        }
        measure(timeline, backups, List.of());
        timer.foundRival(check.findRival(timeline.id(), backups));
        Plan plan = pruner.prune(host.retention(), backups, backup.name());
        try {
            String latest =
                    plan.own().isEmpty() ? backup.name() : plan.own().get(0).name();
            catalog.store.markLatest(cluster.clusterId(), latest, !plan.kept().isEmpty());
        } catch (IOException | UnsupportedOperationException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot create the link to the latest backup");
        }
    }

    private TimelineStatus statusForLeader(TimelineState held) {
        try {
            return status(held);
        } catch (UncheckedIOException e) { // the check of the location reports it
            return TimelineStatus.withoutBackups(held, timer.isWriting());
        }
    }

    private TimelineStatus status(TimelineState held) {
        try {
            boolean leaderSeesLog = catalog.store.isSeenByAllMembers() && !cluster.isLeader();
            List<Entry> backups = leaderSeesLog ? catalog.listWithoutLog() : catalog.list();
            long last = BackupCatalog.origins(backups, held)
                    .filter(origin -> origin.scheduled() && !BackupName.isFuture(origin.millis(), clock.wallMillis()))
                    .mapToLong(BackupOrigin::millis)
                    .max()
                    .orElse(0);
            List<KnownSnapshot> states = new ArrayList<>(BackupCatalog.records(backups));
            LogMark restorable = new LogMark(0, 0, 0);
            if (!leaderSeesLog && held instanceof Timeline timeline) {
                restorable = catalog.restorable(timeline.id(), backups).orElse(restorable);
            } else if (!leaderSeesLog) { // the new timeline follows those that an operator has passed over
                states.addAll(0, catalog.withoutBackup(backups));
            }
            return new TimelineStatus(
                    held,
                    timer.isWriting(),
                    last,
                    catalog.lastSerial(backups, held),
                    BackupCatalog.summary(states),
                    restorable.index(),
                    restorable.millis(),
                    held instanceof Timeline own ? trust.describe(own.id(), backups) : TimelineStatus.Base.NONE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Cancels a backup in progress. When this method returns, the storage of the member is no longer read. */
    @Override
    public void close() {
        timer.moveTo(Work.STOPPED);
        writer.close();
        if (archiver != null) {
            archiver.close();
        }
    }
}
