/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.SeenBackups;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of member 1 with a clock that the test controls. The worker runs its tasks at once. */
class BackupScheduleTest {
    private static final String OTHER = "backup-2026-05-01T05-30-00Z.db";
    private static final String ROWS = TextSnapshots.rows(List.of(1L, 2L, 3L), List.of(), 5, false, false);
    private static final Duration INTERVAL = Duration.ofHours(6);

    private static final BackupOwner OWNER = BackupOwner.of("token", List.of(TextSnapshots.peerUrl(1)));
    private static final Timeline HISTORY = Timelines.of(7);

    @TempDir
    Path work;

    private Instant now = Instant.parse("2026-05-01T06:00:00Z");
    private boolean recovered;
    private boolean leader;
    private long applied;
    private Executor worker = Runnable::run;
    private List<Long> others = List.of(2L, 3L);
    private List<Long> removed = List.of();
    private final List<Long> called = new ArrayList<>();
    private final Map<Long, Bytes> offers = new HashMap<>();
    private Runnable duringWrite = () -> {};
    private Runnable duringCatchUp = () -> {};
    private List<Verdict> verdicts = List.of();
    private Set<Long> lifts = Set.of();
    private boolean alarm;
    private long clockErrorMillis;
    private int retention = 2;
    private String rows = ROWS;
    private String content = "good";
    private final CountedMetrics metrics = new CountedMetrics();
    private final Map<Long, TimelineStatus> peers = new HashMap<>();
    private final Map<String, PeerCalls.Handler> handlers = new HashMap<>();
    private final TimelineFile history = new TimelineFile(null);
    private @Nullable BackupSchedule schedule;

    private final class Cluster implements BackedUpCluster {
        @Override
        public long memberId() {
            return 1;
        }

        @Override
        public long clusterId() {
            return 9;
        }

        @Override
        public List<Verdict> verdicts() {
            return verdicts;
        }

        @Override
        public Set<Long> lifts() {
            return lifts;
        }

        @Override
        public long snapshotIndex() {
            return 0;
        }

        @Override
        public int removals() {
            return removed.size();
        }

        @Override
        public boolean hasCorruptAlarm() {
            return alarm;
        }

        @Override
        public Lineage lineage() {
            return new Lineage(9, recovered ? List.of(Timelines.skipping(0, 100)) : List.of(), null, 0);
        }

        @Override
        public long leaderId() {
            return leader ? 1 : 2;
        }

        @Override
        public Position catchUp() {
            duringCatchUp.run();
            return new Position(1, 5);
        }

        @Override
        public BackupOwner owner() {
            return OWNER;
        }

        @Override
        public List<Long> otherMembers() {
            return others;
        }

        @Override
        public SnapshotStream snapshot() {
            Iterator<SnapshotResponse> chunks = List.of(
                            new SnapshotResponse(4, Bytes.utf8(rows), ""),
                            new SnapshotResponse(0, Bytes.utf8(content), ""))
                    .iterator();
            return new SnapshotStream() {
                @Override
                public @Nullable SnapshotResponse next() {
                    duringWrite.run();
                    return chunks.hasNext() ? chunks.next() : null;
                }

                @Override
                public void close() {}
            };
        }
    }

    private final class Calls implements PeerCalls {
        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            called.add(memberId);
            offers.put(memberId, request);
            TimelineStatus status = peers.get(memberId);
            return status != null && name.equals(TimelineExchange.CALL)
                    ? CompletableFuture.completedFuture(status.encode())
                    : CompletableFuture.failedFuture(
                            new PeerCallException(PeerCallException.Reason.NOT_HANDLED, "404 page not found"));
        }

        @Override
        public void handle(String name, Handler handler) {
            handlers.put(name, handler);
        }
    }

    @BeforeEach
    void create() {
        createWith(new BackupFolder(work.resolve("backups"), new TextSnapshots(), 1, () -> 0));
    }

    private void createWith(BackupStore store) {
        Clock clock = new Clock() {
            @Override
            public long monotonicNanos() {
                return TimeUnit.MILLISECONDS.toNanos(now.toEpochMilli());
            }

            @Override
            public long wallMillis() {
                return now.toEpochMilli() + clockErrorMillis;
            }
        };
        history.set(HISTORY.withSerial(Timelines.serialOf(history.get())));
        MemberConfig config =
                MemberConfig.DEFAULTS.with(Flags.BACKUP_INTERVAL, INTERVAL).with(Flags.BACKUP_RETENTION, retention);
        TimelineExchange exchange = new TimelineExchange(history, new Cluster(), new Calls(), Runnable::run, () -> 9);
        schedule = new BackupSchedule(
                new BackupHost(config, new Cluster(), exchange, clock, metrics, worker, TimeUnit.SECONDS.toNanos(1)),
                store,
                Timelines.logAt(() -> new LogMark(applied, applied, now.toEpochMilli())));
    }

    private BackupSchedule schedule() {
        return Objects.requireNonNull(schedule);
    }

    /** Advances the clock, then runs five ticks. */
    private void pass(Duration time) {
        now = now.plus(time);
        for (int i = 0; i < 5; i++) {
            now = now.plusSeconds(1);
            schedule().tick();
        }
    }

    private List<String> files() {
        if (!Files.exists(work.resolve("backups"))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(work.resolve("backups"))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> !name.startsWith("."))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static TimelineStatus status(long lastMillis, boolean running) {
        return new TimelineStatus(HISTORY, running, lastMillis, 0, SeenBackups.NONE, 0, 0, TimelineStatus.Base.NONE);
    }

    private void addBackup(String name, @Nullable Timeline writer) throws IOException {
        Path file = Files.writeString(
                Files.createDirectories(work.resolve("backups")).resolve(name), ROWS + "good");
        if (writer != null) {
            BackupCatalog.beside(file, new TextSnapshots())
                    .addRecord(name, new BackupOrigin(writer, OWNER, BackupName.millisOf(name), true));
        }
    }

    private double count(String result) {
        return metrics.value("quorate_backup_total " + result);
    }

    @Test
    void onlyTheLeaderWritesBackups() throws IOException {
        pass(INTERVAL);
        assertThat(files()).isEmpty();
        leader = true;
        schedule().tick();
        assertThat(files()).isEmpty(); // the previous leader may not have stepped down yet
        pass(Duration.ZERO);
        assertThat(files()).containsExactly("backup-2026-05-01T12-00-08Z.db");
        assertThat(work.resolve("backups").resolve(files().get(0))).hasContent(ROWS + "good");
        assertThat(count("success")).isEqualTo(1);
        assertThat(metrics.value("quorate_backup_last_size_bytes")).isEqualTo(ROWS.length() + 4);

        clockErrorMillis = Duration.ofDays(3).toMillis(); // as after a sleep, which makes a backup overdue
        pass(Duration.ofSeconds(10));
        assertThat(files()).hasSize(2);
    }

    @Test
    void aLeaderThatIsDeposedWhileItAsksItsPeersBeginsNoTimeline() {
        history.set(Ancestry.NONE);
        leader = true;
        duringCatchUp = () -> leader = false;

        pass(INTERVAL);

        assertThat(leader).isFalse();
        assertThat(history.get()).isEqualTo(Ancestry.NONE);
        assertThat(files()).isEmpty();
    }

    @Test
    void aFollowerReportsThatItsKeysDoNotFitTheLatestBackupOfItsHistory() throws IOException {
        MemoryBucket bucket = new MemoryBucket(10);
        createWith(withKeys(bucket, 2));
        upload(withKeys(bucket, 1), Timelines.of(8));
        pass(Duration.ofMinutes(1));
        assertThat(schedule().problems())
                .as("another cluster may have another key")
                .isEmpty();

        upload(withKeys(bucket, 1), HISTORY);
        pass(Duration.ofMinutes(1));
        assertThat(schedule().problems()).singleElement().asString().contains("no key fits");

        createWith(new BackupBucket(bucket, null, new SecureRandom()::nextLong));
        pass(Duration.ZERO);
        assertThat(schedule().problems()).singleElement().asString().contains("is encrypted");

        createWith(withKeys(bucket, 2, 1));
        pass(Duration.ZERO);
        assertThat(schedule().problems()).isEmpty();
    }

    @Test
    void aLeaderWithoutTheKeyOfTheLatestBackupWritesNothing() throws IOException {
        MemoryBucket bucket = new MemoryBucket(10);
        upload(withKeys(bucket, 1), HISTORY);
        leader = true;
        for (BackupStore store :
                List.of(withKeys(bucket, 2), new BackupBucket(bucket, null, new SecureRandom()::nextLong))) {
            createWith(store);
            pass(Duration.ofMinutes(10));
            assertThat(Timelines.serialOf(history.get()))
                    .as("backups that were begun")
                    .isZero();
            assertThat(schedule().problems()).singleElement().asString().contains("a new prefix");
        }

        createWith(withKeys(bucket, 2, 1));
        pass(Duration.ofMinutes(1));
        assertThat(Timelines.serialOf(history.get())).isPositive();
    }

    @Test
    void aFailedReadDoesNotEndTheRefusalOfAWrongKey() throws IOException {
        MemoryBucket bucket = new MemoryBucket(10);
        upload(withKeys(bucket, 1), HISTORY);
        leader = true;
        createWith(withKeys(bucket, 2));
        pass(Duration.ofMinutes(10));
        bucket.objects.replaceAll((name, bytes) -> name.endsWith(".age") ? new byte[0] : bytes);
        pass(Duration.ofMinutes(10));
        assertThat(Timelines.serialOf(history.get()))
                .as("backups that were begun")
                .isZero();
    }

    @Test
    void aRecoveredLeaderNeedsTheKeyOfItsAncestor() throws IOException {
        MemoryBucket bucket = new MemoryBucket(10);
        upload(withKeys(bucket, 1), HISTORY);
        leader = true;
        createWith(new BackupBucket(bucket, null, new SecureRandom()::nextLong));
        history.set(history.get().forkAt(Position.START));
        pass(Duration.ofMinutes(10));
        assertThat(Timelines.idOf(history.get())).isNotEqualTo(HISTORY.id().value());
        assertThat(schedule().problems()).singleElement().asString().contains("a new prefix");
    }

    @Test
    void aNewLeaderWhoseLocationHangsIsOverdue() {
        worker = task -> {};
        create();
        leader = true;
        pass(Duration.ZERO);
        pass(INTERVAL.multipliedBy(3));
        assertThat(schedule().problems()).singleElement().matches(ProblemCode.BACKUP_OVERDUE::is);
    }

    private static BackupStore withKeys(MemoryBucket bucket, Integer... keys) {
        return new BackupBucket(bucket, new MemoryBucket.Keys(List.of(keys)), new SecureRandom()::nextLong);
    }

    private static void upload(BackupStore store, Timeline writer) throws IOException {
        String name = store.put(List.of(OTHER).iterator(), out -> {});
        new BackupCatalog(store).addRecord(name, BackupContent.NONE, new BackupOrigin(writer, OWNER, 1, true));
    }

    @Test
    void aBackupIsOverdueAfterAFailureOrAfterTwoIntervals() {
        String metric = "quorate_backup_overdue";
        leader = true;
        pass(Duration.ZERO);
        List<Double> whileWriting = new ArrayList<>();
        duringWrite = () -> whileWriting.add(metrics.value(metric));
        pass(INTERVAL);
        assertThat(whileWriting).containsOnly(0.0);

        whileWriting.clear();
        create(); // a restart, which finds an old backup
        pass(INTERVAL.multipliedBy(2).plusMinutes(2));
        assertThat(whileWriting).containsOnly(1.0);
        assertThat(metrics.value(metric)).isZero();

        duringWrite = () -> {
            throw new IllegalStateException("the store cannot be read");
        };
        pass(INTERVAL);
        assertThat(metrics.value(metric)).isEqualTo(1);
        leader = false;
        pass(Duration.ZERO);
        leader = true;
        assertThat(metrics.value(metric)).as("before a new leader has looked").isZero();
    }

    @Test
    void theLeaderReportsABackupThatItHasNotWrittenSinceItsStart() {
        String metric = "quorate_backup_last_success_timestamp_seconds";
        leader = true;
        pass(Duration.ZERO);
        double written = metrics.value(metric);
        assertThat(written).isPositive();

        create();
        pass(Duration.ZERO);
        assertThat(metrics.value(metric)).as("from its directory").isEqualTo(written);

        create();
        peers.put(2L, status(now.toEpochMilli(), false));
        double ofPeer = now.toEpochMilli() / 1e3;
        pass(Duration.ZERO);
        assertThat(metrics.value(metric)).as("from another member").isEqualTo(ofPeer);
        assertThat(files()).hasSize(1);
    }

    @Test
    void aFollowerReportsADirectoryThatItCannotWrite() throws IOException {
        Path obstacle = Files.createFile(work.resolve("backups"));
        pass(Duration.ZERO);
        assertThat(metrics.value("quorate_backup_directory_unusable")).isOne();

        Files.delete(obstacle);
        pass(Duration.ofMinutes(1));
        assertThat(metrics.value("quorate_backup_directory_unusable")).isZero();
    }

    @Test
    void onlyTheOwnerCanReadABackup() throws IOException {
        leader = true;
        pass(Duration.ZERO);
        Path folder = work.resolve("backups");
        assertThat(Files.getPosixFilePermissions(folder)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThat(Files.getPosixFilePermissions(folder.resolve(files().get(0))))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void keepsTheLastBackups() {
        leader = true;
        for (int i = 0; i < 4; i++) {
            pass(INTERVAL);
        }
        assertThat(count("success")).isEqualTo(4);
        assertThat(files()).hasSize(2).allMatch(name -> name.startsWith("backup-2026-05-02T0"));
    }

    @Test
    void keepsFilesWithoutARecordWhoseWritesARecoveryHasLost() throws IOException {
        addBackup(OTHER, null);
        leader = true;
        recovered = true;
        for (int i = 0; i < 4; i++) {
            pass(INTERVAL);
        }
        assertThat(files()).hasSize(3).contains(OTHER);
    }

    @Test
    void aNewLeaderContinuesTheScheduleOfThePreviousOne() throws IOException {
        peers.put(2L, status(now.minus(Duration.ofHours(5)).toEpochMilli(), false));
        leader = true;
        pass(Duration.ZERO);
        assertThat(files()).isEmpty();
        pass(Duration.ofHours(1));
        assertThat(files()).hasSize(1);

        leader = false;
        pass(INTERVAL);
        addBackup("backup-2026-05-01T13-00-00Z.db", HISTORY); // a shared directory
        leader = true;
        pass(Duration.ZERO);
        assertThat(files()).hasSize(2);
    }

    @Test
    void waitsWhileAnotherMemberStillWrites() {
        peers.put(3L, status(0, true));
        leader = true;
        pass(Duration.ofMinutes(1));
        assertThat(files()).isEmpty();
        peers.put(3L, status(0, false));
        pass(Duration.ofMinutes(1));
        assertThat(files()).hasSize(1);
    }

    @Test
    void discardsTheBackupWhenItIsNoLongerTheLeader() {
        leader = true;
        duringWrite = () -> leader = false;
        pass(Duration.ZERO);
        assertThat(files()).isEmpty();
        assertThat(count("failure")).isEqualTo(1);
    }

    @Test
    void discardsADamagedBackupAndRetries() {
        leader = true;
        content = "evil";
        pass(Duration.ZERO);
        assertThat(files()).isEmpty();
        assertThat(count("failure")).isEqualTo(1);
        content = "good";
        pass(Duration.ofMinutes(5));
        assertThat(files()).hasSize(1);
    }

    @Test
    void removesTheTemporaryFileOfAKilledProcess() throws IOException {
        Path folder = Files.createDirectories(work.resolve("backups"));
        Files.createFile(folder.resolve(OTHER + ".1.part"));
        Files.createFile(folder.resolve(OTHER + ".2.part")); // of another member
        leader = true;
        pass(Duration.ZERO);
        assertThat(files()).hasSize(2).contains(OTHER + ".2.part");
    }

    @Test
    void reportsItsLastBackupToOtherMembers() throws IOException {
        addBackup(OTHER, HISTORY);
        TimelineStatus status = TimelineStatus.decode(Objects.requireNonNull(handlers.get(TimelineExchange.CALL))
                .answer(Bytes.EMPTY)
                .toCompletableFuture()
                .join());
        assertThat(status.lastMillis())
                .isEqualTo(Instant.parse("2026-05-01T05:30:00Z").toEpochMilli());
        assertThat(status.writing()).isFalse();
    }

    @Test
    void offersItsHistoryToANewMemberWithinSeconds() {
        leader = true;
        pass(Duration.ZERO);
        pass(Duration.ofMinutes(2));
        others = List.of(2L, 3L, 4L);
        pass(Duration.ZERO); // it may not run yet
        called.clear();
        pass(Duration.ZERO);
        assertThat(called).contains(4L);
    }

    @Test
    void offersItsTimelineToANewMemberWhileTheLocationFails() throws IOException {
        Files.createFile(work.resolve("backups"));
        assertNewMemberIsOfferedTheTimeline();
    }

    @Test
    void offersItsTimelineToANewMemberWhileTheLocationHangs() {
        List<Runnable> hung = new ArrayList<>();
        worker = task -> {
            if (hung.isEmpty()) {
                hung.add(task);
            } else {
                task.run();
            }
        };
        create();
        pass(Duration.ZERO); // the check of a follower begins, and never ends
        assertNewMemberIsOfferedTheTimeline();
    }

    private void assertNewMemberIsOfferedTheTimeline() {
        leader = true;
        pass(Duration.ofMinutes(2));
        others = List.of(2L, 3L, 4L);
        pass(Duration.ZERO);
        assertThat(offers).containsEntry(4L, TimelineExchangeTest.offer(1, HISTORY));
    }

    @Test
    void reportsAnotherLiveClusterWithItsTokenAndAddresses() throws IOException {
        leader = true;
        addBackup(OTHER, Timelines.of(8));
        pass(Duration.ZERO);
        assertThat(files()).hasSize(2);
        assertThat(schedule().problems()).singleElement().matches(ProblemCode.BACKUP_CONFLICT::is);
        pass(INTERVAL.multipliedBy(2));
        assertThat(schedule().problems()).isEmpty();
        pass(Duration.ofMinutes(1));
        addBackup("backup-2016-05-01T11-30-00Z.db", Timelines.of(8)); // a new one counts whatever its date
        pass(Duration.ofMinutes(1));
        assertThat(schedule().problems()).singleElement().matches(ProblemCode.BACKUP_CONFLICT::is);
    }

    @Test
    void deletesTheRecordOfABackupThatWasMovedAway() throws IOException {
        leader = true;
        addBackup(OTHER, HISTORY);
        Files.delete(work.resolve("backups").resolve(OTHER));
        pass(Duration.ZERO);
        assertThat(work.resolve("backups").resolve(BackupName.recordOf(OTHER))).doesNotExist();
    }

    @Test
    void aLeaderWithoutAnArchiveReportsItsLagAgainstTheInterval() {
        leader = true;
        pass(Duration.ZERO);
        applied = 9;
        pass(INTERVAL.minusMinutes(1));
        assertThat(metrics.value("quorate_backup_lag_seconds")).isBetween(21_000.0, 21_600.0);
        assertThat(schedule().problems()).isEmpty();

        peers.put(3L, status(0, true)); // a former leader whose backup never ends
        create();
        pass(Duration.ofMinutes(3));

        assertThat(schedule().problems())
                .singleElement()
                .matches(ProblemCode.BACKUP_OVERDUE::is)
                .asString()
                .contains("the writes since 2026-05-01T06:00");
    }

    @Test
    void reportsAndReplacesABackupThatIsDeleted() throws IOException {
        leader = true;
        pass(Duration.ZERO);
        List<Problem> whileWriting = new ArrayList<>();
        duringWrite = () -> whileWriting.addAll(schedule().problems());
        String lost = files().get(0);
        Files.delete(work.resolve("backups").resolve(lost));

        pass(Duration.ofMinutes(1));

        assertThat(whileWriting)
                .isNotEmpty()
                .allMatch(problem -> problem.cause().contains("has lost the backup " + lost));
        assertThat(files()).hasSize(1);
        pass(Duration.ofMinutes(2));
        assertThat(schedule().problems())
                .as("for an alert")
                .singleElement()
                .asString()
                .contains(lost);
        pass(Duration.ofMinutes(1));
        assertThat(schedule().problems()).isEmpty();
    }

    @Test
    void aPeriodicCheckReadsNoRecordTwice() throws IOException {
        List<String> read = new ArrayList<>();
        MemoryBucket bucket = new MemoryBucket(10) {
            @Override
            public InputStream get(String name) throws IOException {
                read.add(name);
                return super.get(name);
            }
        };
        upload(withKeys(bucket, 1), HISTORY);
        createWith(withKeys(bucket, 1));
        pass(Duration.ofMinutes(1));
        assertThat(read).isNotEmpty();
        read.clear();

        pass(Duration.ofMinutes(1));

        assertThat(read).isEmpty();
    }

    @Test
    void keepsTheOldestTimelineThroughALoopOfRecoveries() {
        leader = true;
        pass(Duration.ZERO);
        String first = files().get(0);
        for (int i = 0; i < 10; i++) {
            history.set(new Timeline(
                    new TimelineId(100 + i),
                    0,
                    history.get().forkAt(new Position(1, 5)).seeing(new SeenBackups(Map.of(), now.toEpochMilli()))));
            leader = false;
            pass(Duration.ofMinutes(1));
            leader = true;
            pass(Duration.ZERO);
        }
        assertThat(count("success")).isEqualTo(11);
        assertThat(files()).hasSize(6).contains(first);

        pass(INTERVAL);
        pass(INTERVAL);
        assertThat(files()).hasSize(2);
    }

    @Test
    void writesNothingAfterItIsClosed() {
        leader = true;
        schedule().close();
        pass(INTERVAL);
        assertThat(files()).isEmpty();
    }

    @Test
    void deletesNoBackupWhileTheLastOneOfAGoodMemberIsDamaged() throws IOException {
        retention = 3;
        create();
        leader = true;
        for (int i = 0; i < retention; i++) {
            pass(INTERVAL);
        }
        List<String> before = files();
        Path damaged = Files.writeString(work.resolve("backups/" + before.get(1)), ROWS + "bad");
        Files.createFile(damaged.resolveSibling(".outvoted-" + before.get(2)));
        BackupCatalog catalog = BackupCatalog.beside(damaged, new TextSnapshots());
        BackupRetention two =
                new BackupRetention(2, 2, INTERVAL, history.get(), OWNER, now.toEpochMilli(), new Cluster().lineage());

        assertThatThrownBy(() -> new BackupPruner(catalog, new Cluster()).prune(two, catalog.list(), ""))
                .hasMessageContaining(damaged + " is corrupt");
        assertThat(files()).isEqualTo(before);
    }

    @Test
    void namesTheAlarmThatKeepsABackupFromFollowingAVerdict() {
        leader = true;
        pass(INTERVAL);
        rows = TextSnapshots.rows(List.of(1L, 2L, 3L), List.of(), 5, false, true);
        alarm = true;
        verdicts = List.of(new Verdict(2, 3, 4, Long.MAX_VALUE));
        pass(Duration.ofMinutes(5));
        assertThat(schedule().problems().toString()).contains("backup.outvoted", "alarm CORRUPT", "disarm");
        List<String> before = files();
        pass(Duration.ofMinutes(6));
        assertThat(files()).isEqualTo(before);

        rows = ROWS;
        alarm = false;
        pass(Duration.ofSeconds(10));
        assertThat(schedule().problems()).isEmpty();
    }

    @Test
    void writesOneBackupAfterEachRemovalOfAMemberThatHasWrittenNone() {
        leader = true;
        pass(Duration.ofSeconds(10));
        String first = files().get(0);
        setRemoved(3L);
        assertThat(schedule().problems().toString()).contains("backup.untrusted", "a member has left");
        pass(Duration.ofMinutes(1));
        assertThat(count("success")).isEqualTo(2);

        setRemoved(3L, 4L); // it has joined after the latest backup
        pass(Duration.ofMinutes(1));
        pass(Duration.ofMinutes(10));
        assertThat(count("success")).isEqualTo(3);
        assertThat(schedule().problems()).isEmpty();
        assertThat(files()).as("extra backups do not shorten the past").contains(first);
    }

    @Test
    void aLeaderThatHasStartedAfterARemovalWritesTheBackupOnce() {
        leader = true;
        pass(Duration.ofSeconds(10));
        setRemoved(3L);
        for (int start = 0; start < 2; start++) {
            create();
            pass(Duration.ofMinutes(1));
            pass(Duration.ofMinutes(1));
            assertThat(count("success")).isEqualTo(2);
        }
    }

    private void setRemoved(Long... ids) {
        others = List.of(2L);
        removed = List.of(ids);
        rows = TextSnapshots.rows(List.of(1L, 2L), removed, 5, false, false);
    }

    @Test
    void writesOneBackupForEachLiftedVerdictEvenIfIdleAndTheClockStepsBack() {
        leader = true;
        pass(Duration.ofSeconds(10));
        for (long lift : List.of(7L, 3L)) {
            List<String> before = files();
            clockErrorMillis -= 40_000;
            lifts = Set.of(lift);
            assertThat(schedule().problems().toString()).contains("backup.untrusted", "a verdict was lifted");

            pass(Duration.ofSeconds(25));
            assertThat(files()).filteredOn(name -> !before.contains(name)).hasSize(1);
            assertThat(schedule().problems()).isEmpty();
        }
    }
}
