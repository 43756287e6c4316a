/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.lease.Lessor;
import dev.quorate.raft.spi.ConsensusStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the leader, and promotes and demotes the lessor.
 *
 * <p>A member that loses leadership demotes its lessor at once, so that it renews no lease. A new leader promotes its
 * lessor after it has applied the first entry of its term: only then has it applied all entries that were committed by
 * earlier leaders.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/server.go} ({@code updateLeadership},
 * {@code applyEntryNormal}), {@code server/etcdserver/api/v3rpc/interceptor.go} ({@code monitorLeader}).
 */
@API(status = API.Status.INTERNAL)
public final class LeaderTracker {
    /**
     * Streams are cancelled after this many consecutive ticks without a leader. There is one tick per election timeout.
     */
    private static final int TICKS_WITHOUT_LEADER = 3;

    private final @Nullable Lessor lessor; // null if the leases have timers on every member
    private final Clock clock;
    private final long electionNanos;
    private final Metrics.Counter changes;
    private final FaultHandler faults;
    private final List<Runnable> newLeaderCallbacks = new CopyOnWriteArrayList<>();
    private final Set<LossCallback> lossCallbacks = ConcurrentHashMap.newKeySet();
    private final Object lock = new Object();

    // Guarded by lock.
    private long leadingTerm; // term in which this member is the leader; 0 if it is not
    private long firstEntryTerm; // term whose first entry was applied last
    private long primaryTerm; // term in which the lessor was promoted; 0 if it is demoted
    private int ticksWithoutLeader;
    private long leaderKnownNanos;

    private volatile long leaderId;
    private volatile long electedNanos;
    private volatile boolean everElected;

    /** Registered callback. Uses identity for equality, so that the same {@code Runnable} can be registered twice. */
    private static final class LossCallback {
        final Runnable callback;

        LossCallback(Runnable callback) {
            this.callback = callback;
        }
    }

    public LeaderTracker(
            @Nullable Lessor lessor, Clock clock, long electionNanos, Metrics metrics, FaultHandler faults) {
        this.lessor = lessor;
        this.clock = clock;
        this.electionNanos = electionNanos;
        this.faults = faults;
        this.changes = metrics.counter("etcd_server_leader_changes_seen_total", "The number of leader changes seen.");
    }

    /** Returns the time since the current leader became known; empty without a leader. */
    public Optional<Duration> leaderUptime() {
        synchronized (lock) {
            return leaderId == 0
                    ? Optional.empty()
                    : Optional.of(Duration.ofNanos(clock.monotonicNanos() - leaderKnownNanos));
        }
    }

    /** Called when the leader or the term changes; never concurrently. */
    public void update(ConsensusStatus status) {
        refresh(() -> status);
    }

    /** Reads the current status. Covers a status change whose notification has not arrived yet. */
    public void refresh(Supplier<ConsensusStatus> log) {
        boolean newLeader;
        synchronized (lock) {
            ConsensusStatus status = log.get();
            newLeader = status.leaderId() != 0 && status.leaderId() != leaderId;
            if (newLeader) {
                changes.add(1);
                leaderKnownNanos = clock.monotonicNanos();
            }
            leaderId = status.leaderId();
            if (status.isLeader()) {
                if (leadingTerm != status.term()) {
                    electedNanos = clock.monotonicNanos();
                    everElected = true;
                    leadingTerm = status.term();
                }
                promote();
            } else if (leadingTerm != 0) {
                leadingTerm = 0;
                primaryTerm = 0;
                if (lessor != null) {
                    lessor.demote();
                }
            }
        }
        if (newLeader) {
            newLeaderCallbacks.forEach(Runnable::run);
        }
    }

    /** Called by the apply thread when the first entry of a term was applied. */
    public void firstEntryApplied(long term) {
        synchronized (lock) {
            firstEntryTerm = term;
            promote();
        }
    }

    private void promote() {
        if (leadingTerm != 0 && leadingTerm == firstEntryTerm && primaryTerm != leadingTerm) {
            primaryTerm = leadingTerm;
            if (lessor != null) {
                lessor.promote(clock.monotonicNanos(), electionNanos);
            }
        }
    }

    /** Returns the term in which this member is the primary lessor, or 0 if it is not. */
    public long primaryTerm() {
        synchronized (lock) {
            return primaryTerm;
        }
    }

    /** Extends every lease to its full TTL, as after an election. Called when a snapshot has replaced the leases. */
    public void extendLeases() {
        synchronized (lock) {
            primaryTerm = 0;
            promote();
        }
    }

    /** Returns the member id of the leader, or 0 if no leader is known. */
    public long leaderId() {
        return leaderId;
    }

    /**
     * Returns whether a request may have been lost in the leader change after which this member became the leader.
     *
     * @param startNanos time at which the request started
     */
    boolean wasElectedAfter(long startNanos) {
        long elected = electedNanos;
        return everElected && startNanos - elected < 0 && startNanos - (elected - 2 * electionNanos) > 0;
    }

    /** Registers a callback for each new leader. */
    public void whenNewLeader(Runnable callback) {
        newLeaderCallbacks.add(callback);
    }

    /**
     * Registers a callback that runs once per tick after three election timeouts without a leader. It is removed when
     * the returned handle runs or when the callback throws.
     */
    public Runnable whenLost(Runnable callback) {
        LossCallback own = new LossCallback(callback);
        lossCallbacks.add(own);
        return () -> lossCallbacks.remove(own);
    }

    /** Checks for a leader. Called once per election timeout. */
    public void tick() {
        synchronized (lock) {
            ticksWithoutLeader = leaderId == 0 ? ticksWithoutLeader + 1 : 0;
            if (ticksWithoutLeader < TICKS_WITHOUT_LEADER) {
                return;
            }
        }
        lossCallbacks.forEach(lost -> faults.call(lost.callback, failure -> lossCallbacks.remove(lost)));
    }
}
