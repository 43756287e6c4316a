/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.MemberProgress;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Transfers leadership to another member. Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/server.go},
 * {@code MoveLeader}, {@code TryTransferLeadershipOnShutdown}.
 */
@API(status = API.Status.INTERNAL)
public final class LeaderTransfers {
    private static final Logger LOG = Logs.of(LeaderTransfers.class);

    /** Election timeouts between two attempts of an outvoted leader. A failed one holds up writes for one timeout. */
    private static final int RETRY_TIMEOUTS = 10;

    private final Consensus consensus;
    private final Membership membership;
    private final Connections connections;
    private final Quarantine quarantine;
    private final AsyncDelays delays;
    private final Clock clock;
    private final long memberId;
    private final long timeoutNanos;
    private final AtomicBoolean yielding = new AtomicBoolean();

    public LeaderTransfers(
            Membership membership, Replication replication, AsyncDelays delays, Clock clock, MemberSettings settings) {
        this.membership = membership;
        this.consensus = replication.consensus();
        this.connections = replication.connections();
        this.quarantine = replication.quarantine();
        this.delays = delays;
        this.clock = clock;
        this.memberId = settings.memberId();
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.electionMillis());
    }

    /**
     * Transfers leadership to a voter and waits until it is the leader. Fails after one election timeout, at which Raft
     * aborts the transfer too.
     */
    public CompletableFuture<Void> move(long target) {
        return consensus.status().isLeader() && quarantine.isOutvoted(target)
                ? CompletableFuture.failedFuture(
                        new EtcdException(
                                StatusCode.FAILED_PRECONDITION,
                                "a majority has outvoted the data of that member, so it must not lead; run \"quoratectl doctor\""))
                : transfer(target);
    }

    /** If this member leads and is outvoted, transfers leadership to a good voter that has caught up. */
    public void yieldIfOutvoted() {
        if (!quarantine.isOutvoted(memberId) || !consensus.status().isLeader() || yielding.getAndSet(true)) {
            return;
        }
        long committed = consensus.status().commitIndex();
        consensus
                .progress()
                .thenCompose(members -> members.stream()
                        .filter(one -> !one.learner() && one.active() && one.matchIndex() >= committed)
                        .map(MemberProgress::memberId)
                        .filter(id -> quarantine.mayTakeOver(id) && connections.isConnected(id))
                        .max(Comparator.comparing(quarantine::isOutvotedBy))
                        .map(this::transfer)
                        .orElseGet(() -> CompletableFuture.completedFuture(null)))
                .exceptionallyCompose(failure -> {
                    logFailure(failure);
                    return delays.afterMillis(RETRY_TIMEOUTS * TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
                })
                .whenComplete((done, failure) -> yielding.set(false));
    }

    private CompletableFuture<Void> transfer(long target) {
        if (!consensus.status().isLeader()) {
            return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
        }
        Member member = membership.member(target);
        if (member == null || member.learner()) {
            return CompletableFuture.failedFuture(EtcdError.BAD_LEADER_TRANSFEREE.exception());
        }
        long start = clock.monotonicNanos();
        LOG.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(memberId))
                .addKeyValue("current-leader-member-id", Long.toHexString(memberId))
                .addKeyValue("transferee-member-id", Long.toHexString(target))
                .log("leadership transfer starting");
        consensus.transferLeadership(target);
        return delays.until(() -> isLeader(target) || clock.monotonicNanos() - start > timeoutNanos)
                .thenCompose(over -> isLeader(target) ? finished(target, start) : timeout());
    }

    private boolean isLeader(long member) {
        return consensus.status().leaderId() == member;
    }

    private static CompletableFuture<Void> timeout() {
        return CompletableFuture.failedFuture(EtcdError.TIMEOUT_LEADER_TRANSFER.exception());
    }

    private CompletableFuture<Void> finished(long target, long start) {
        LOG.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(memberId))
                .addKeyValue("old-leader-member-id", Long.toHexString(memberId))
                .addKeyValue("new-leader-member-id", Long.toHexString(target))
                .addKeyValue("took_ms", (clock.monotonicNanos() - start) / 1_000_000)
                .log("leadership transfer finished");
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Transfers leadership to the voter with the longest active connection, before this member shuts down. Never fails.
     */
    public CompletableFuture<Void> transferOnShutdown() {
        List<Member> voters = membership.voters();
        if (!consensus.status().isLeader()) {
            return skip("skipped leadership transfer; local server is not leader");
        } else if (voters.size() < 2) {
            return skip("skipped leadership transfer for single voting member cluster");
        }
        OptionalLong good = connections.longestConnected(
                voters.stream().filter(one -> !quarantine.isOutvoted(one.id())).toList());
        OptionalLong target = good.isPresent() ? good : connections.longestConnected(voters);
        CompletableFuture<Void> moved = target.isPresent()
                ? transfer(target.getAsLong())
                : CompletableFuture.failedFuture(EtcdError.UNHEALTHY.exception());
        return moved.exceptionally(failure -> {
            logFailure(failure);
            return null;
        });
    }

    private void logFailure(Throwable failure) {
        LOG.atWarn()
                .addKeyValue("local-member-id", Long.toHexString(memberId))
                .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                .log("leadership transfer failed");
    }

    private CompletableFuture<Void> skip(String message) {
        LOG.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(memberId))
                .addKeyValue(
                        "current-leader-member-id",
                        Long.toHexString(consensus.status().leaderId()))
                .log(message);
        return CompletableFuture.completedFuture(null);
    }
}
