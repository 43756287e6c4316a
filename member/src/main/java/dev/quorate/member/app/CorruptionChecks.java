/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.corruption.CompactionCheck;
import dev.quorate.member.corruption.HashJudge;
import dev.quorate.member.corruption.MemberHashes;
import dev.quorate.member.corruption.PeerHash;
import dev.quorate.member.corruption.PeriodicCheck;
import dev.quorate.member.digest.HashVotes;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.Schedule;
import dev.quorate.member.service.MaintenanceService;
import dev.quorate.membership.Membership;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.HashRecord;
import dev.quorate.server.config.Flags;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the checks for corruption while this member is the leader, and raises the alarm {@code CORRUPT} for the members
 * that they find. Thread-safe.
 */
final class CorruptionChecks implements MemberHashes {
    private static final Logger LOG = Logs.of(CorruptionChecks.class);

    private final Membership membership;
    private final MvccStore store;
    private final MaintenanceService maintenance;
    private final LeaderTracker leaders;
    private final PeerCalls calls;
    private final MemberSettings settings;
    private final HashVotes votes;
    private final FaultHandler faults;
    private final PeriodicCheck periodicCheck;
    private final CompactionCheck compactionCheck;

    CorruptionChecks(
            MemberState state,
            Replication replication,
            MaintenanceService maintenance,
            MemberSettings settings,
            HashVotes votes,
            FaultHandler faults) {
        this.votes = votes;
        this.membership = state.membership();
        this.store = state.store();
        this.maintenance = maintenance;
        this.leaders = replication.leaders();
        this.calls = replication.calls();
        this.settings = settings;
        this.faults = faults;
        this.periodicCheck = new PeriodicCheck(this, replication.reads()::confirm);
        this.compactionCheck = new CompactionCheck(this, this::compactionHashes);
    }

    /** Schedules the checks that the configuration enables. */
    void schedule(Schedule schedule) {
        Duration interval = settings.config().get(Flags.CORRUPT_CHECK_TIME);
        if (!interval.isZero()) {
            LOG.atInfo()
                    .addKeyValue("local-member-id", Long.toHexString(memberId()))
                    .addKeyValue("interval", DurationText.format(interval))
                    .log("enabled corruption checking");
            schedule.every(interval.toNanos(), TimeUnit.NANOSECONDS, onLeader(periodicCheck::run));
        }
        Duration hashInterval = settings.config().compactHashCheckInterval();
        if (!hashInterval.isZero()) {
            schedule.every(hashInterval.toNanos(), TimeUnit.NANOSECONDS, onLeader(compactionCheck::run));
        }
    }

    /** Returns a task that runs a check if this member is the leader and the last run has finished. */
    private Runnable onLeader(Function<HashJudge, CompletableFuture<Void>> check) {
        AtomicBoolean running = new AtomicBoolean();
        return () -> {
            if (leaders.leaderId() == memberId() && running.compareAndSet(false, true)) {
                votes.witnesses(store::revision)
                        .thenCompose(before -> check.apply(
                                (hashes, suspect) -> votes.judge(before, hashes, suspect, this::raiseAlarm)))
                        .whenComplete((done, failure) -> {
                            running.set(false);
                            report(failure);
                        });
            }
        };
    }

    private void report(@Nullable Throwable failure) {
        if (failure == null) {
            return;
        }
        Throwable cause = EtcdException.causeOf(failure);
        if (cause instanceof EtcdException) {
            LOG.atWarn().addKeyValue("error", FailureText.of(cause)).log("failed to check hash KV");
        } else {
            faults.fail(cause);
        }
    }

    private List<HashRecord> compactionHashes() {
        return store.compactionHashes().stream().map(HashRecord::of).toList();
    }

    private void raiseAlarm(long corrupted) {
        if (corrupted == 0) {
            LOG.atError()
                    .addKeyValue("remedy", ProblemCode.HASHES_DIFFER.remedy())
                    .log(
                            "Detected hash mismatch but cannot identify the corrupted members, so intentionally set the memberID as 0");
        }
        maintenance
                .alarm(new AlarmRequest(AlarmAction.ACTIVATE, corrupted, AlarmType.CORRUPT))
                .whenComplete((raised, failure) -> report(failure));
    }

    @Override
    public long memberId() {
        return settings.memberId();
    }

    @Override
    public CompletableFuture<HashRecord> own() {
        return maintenance.hashKv(0).thenApply(HashRecord::of);
    }

    @Override
    public boolean hasKeysAt(long revision) {
        return store.hasKeysAt(revision);
    }

    @Override
    public CompletableFuture<List<PeerHash>> ofPeers(long revision) {
        Bytes request = HashRecord.encodeRequest(revision);
        List<CompletableFuture<PeerHash>> asked = membership.members().stream()
                .filter(member -> member.id() != memberId())
                .map(member -> ask(member, request))
                .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(all -> asked.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<PeerHash> ask(Member member, Bytes request) {
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.requestTimeoutMillis());
        return calls.call(member.id(), PeerCallNames.HASH_KV, request, timeoutNanos)
                .toCompletableFuture()
                .thenApply(answer -> PeerHash.decode(member.id(), member.peerUrls(), answer))
                .exceptionally(failure -> {
                    String reason = FailureText.of(EtcdException.causeOf(failure));
                    LOG.atWarn()
                            .addKeyValue("local-member-id", Long.toHexString(memberId()))
                            .addKeyValue("request", request.toUtf8())
                            .addKeyValue("remote-peer-endpoint", member.peerUrls())
                            .addKeyValue("error", reason)
                            .log("failed hash kv request");
                    return PeerHash.failed(member.id(), member.peerUrls(), reason);
                });
    }
}
