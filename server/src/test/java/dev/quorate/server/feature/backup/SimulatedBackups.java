/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.member.app.Member;
import dev.quorate.member.digest.Verdict;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.simulation.RowFiles;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.io.TimelineExchange;
import dev.quorate.server.timeline.io.TimelineFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real {@link BackupSchedule} of whole simulated members on one bucket. A task runs on the caller's thread,
 * and lets the simulation proceed where it would block.
 */
public final class SimulatedBackups implements Clock {
    private final MemoryBucket bucket = new MemoryBucket(100);
    private final Map<Long, TimelineFile> timelines = new HashMap<>(); // iteration order must not matter
    private final Random random;
    private final LongSupplier nanos;
    private final Runnable proceed;

    /** @param proceed lets some simulated time pass */
    public SimulatedBackups(long seed, LongSupplier nanos, Runnable proceed) {
        random = new Random(seed);
        this.nanos = nanos;
        this.proceed = proceed;
    }

    /** Starts the schedule of a process, and returns its tick. */
    public Runnable start(Member member, PeerCalls calls, BooleanSupplier dead) {
        View view = new View(member, calls, dead);
        TimelineFile file = timelines.computeIfAbsent(view.memberId(), first -> new TimelineFile(null));
        TimelineExchange exchange = new TimelineExchange(file, view, view, Runnable::run, random::nextLong);
        long electionNanos = TimeUnit.MILLISECONDS.toNanos(member.settings().electionMillis());
        BackupSchedule schedule = new BackupSchedule(
                new BackupHost(MemberConfig.DEFAULTS, view, exchange, this, Metrics.NONE, Runnable::run, electionNanos),
                open(),
                Timelines.logAt(() ->
                        new LogMark(member.applied().index(), member.applied().revision(), wallMillis())));
        return () -> {
            try {
                schedule.tick();
            } catch (Turns.Killed e) {
                // The process has crashed while its task waited.
            }
        };
    }

    private BackupStore open() {
        return new BackupBucket(bucket, null, random::nextLong);
    }

    /** Returns the names of all objects. */
    public List<String> objects() {
        return List.copyOf(bucket.objects.keySet());
    }

    /** Restores the latest state as {@code quoratectl backup fetch} does; empty if the bucket has none. */
    public Optional<SnapshotFile> restore(Path scratch) {
        try {
            Files.deleteIfExists(scratch);
            BackupTimelines found = new BackupTimelines(open());
            return found.spans().isEmpty()
                    ? Optional.empty()
                    : Optional.of(found.latest(chosen(found)).open(new RowFiles(), scratch, bytes -> {}));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A log gets a second ID if all that hold the first are replaced. The operator then names the later one. */
    private static @Nullable TimelineId chosen(BackupTimelines found) {
        TimelineId last = Collections.max(
                        found.spans(),
                        Comparator.comparingLong(span -> span.last().millis()))
                .timeline();
        return found.spans().stream().allMatch(span -> span.timeline().equals(last)) ? null : last;
    }

    @Override
    public long monotonicNanos() {
        return nanos.getAsLong();
    }

    @Override
    public long wallMillis() {
        return BackupModel.START + TimeUnit.NANOSECONDS.toMillis(monotonicNanos());
    }

    private final class View implements BackedUpCluster, PeerCalls {
        private final Member member;
        private final PeerCalls calls;
        private final BooleanSupplier dead;

        View(Member member, PeerCalls calls, BooleanSupplier dead) {
            this.member = member;
            this.calls = calls;
            this.dead = dead;
        }

        private <T> CompletableFuture<T> await(CompletableFuture<T> result) {
            for (long start = monotonicNanos(); !dead.getAsBoolean(); proceed.run()) {
                if (result.isDone()) {
                    return result;
                } else if (monotonicNanos() - start > TimeUnit.MINUTES.toNanos(1)) {
                    throw new AssertionError("a task of the backups hangs");
                }
            }
            throw new Turns.Killed();
        }

        @Override
        public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
            return await(calls.call(memberId, name, request, timeoutNanos).toCompletableFuture());
        }

        @Override
        public void handle(String name, Handler handler) {
            calls.handle(name, handler);
        }

        @Override
        public long memberId() {
            return member.settings().memberId();
        }

        @Override
        public long leaderId() {
            return member.replication().consensus().status().leaderId();
        }

        @Override
        public List<Long> otherMembers() {
            return member.membership().members().stream()
                    .map(row -> row.id())
                    .filter(id -> id != memberId())
                    .toList();
        }

        @Override
        public Position catchUp() {
            await(member.services().cluster().memberList(true)).join();
            ConsensusStatus status = member.replication().consensus().status();
            return new Position(status.term(), status.commitIndex());
        }

        @Override
        public long clusterId() {
            return member.settings().clusterId();
        }

        @Override
        public Set<Long> lifts() {
            return member.quarantine().lifts();
        }

        @Override
        public long snapshotIndex() {
            return member.quarantine().snapshotIndex();
        }

        @Override
        public int removals() {
            return member.membership().removed().size();
        }

        @Override
        public boolean hasCorruptAlarm() {
            return member.state().alarms().isActive(AlarmType.CORRUPT);
        }

        @Override
        public Lineage lineage() {
            return Lineage.of(clusterId());
        }

        @Override
        public BackupOwner owner() {
            return BackupOwner.of(
                    "token",
                    member.membership().members().stream()
                            .filter(row -> !row.learner())
                            .flatMap(row -> row.peerUrls().stream())
                            .toList());
        }

        @Override
        public List<Verdict> verdicts() {
            return member.verdicts();
        }

        @Override
        public SnapshotStream snapshot() {
            return await(member.services().maintenance().snapshot()).join();
        }
    }
}
