/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.auth.Identity;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.config.FeatureGate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands, and matches committed entries with their pending proposals.
 *
 * <p>A pending proposal only receives the outcome: each member applies the command that it decodes from the entry.
 * Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Proposals {
    /**
     * New requests are rejected while more committed entries than this are not applied. Source: etcd v3.7.1,
     * {@code maxGapBetweenApplyAndCommitIndex}.
     */
    private static final long APPLY_LAG_MAX = 5000;

    /** Higher limit for lease revocations, if they have priority. They reduce the load by deleting keys. */
    private static final long PRIORITY_APPLY_LAG_MAX = 2 * APPLY_LAG_MAX;

    /** Commands of the leader itself need the role {@code root}, but no auth revision. */
    private static final Identity LEADER = new Identity("root", 0);

    private final Consensus consensus;
    private final WriteOrder order;
    private final RequestIds ids;
    private final Clock clock;
    private final int requestBytesMax;
    private final boolean priorityRevoke;
    private final long timeoutNanos;
    private final LongFunction<EtcdException> timeoutCause;
    private final RequestTimes times;
    private final Metrics.Counter failed;
    private final ConcurrentHashMap<Long, Proposal<?>> pending = new ConcurrentHashMap<>();
    private volatile boolean stopped;
    private volatile boolean timedOut; // a proposal has timed out, and none was applied since

    /** @param timeoutCause returns the error of a proposal that timed out, by the time at which it was made */
    public Proposals(
            Consensus consensus,
            RequestIds ids,
            MemberSettings settings,
            LongFunction<EtcdException> timeoutCause,
            RequestTimes times,
            Environment environment) {
        this.consensus = consensus;
        this.order = new WriteOrder(consensus, environment.memory().share(MemoryBudget.Use.ENTRIES));
        this.ids = ids;
        this.clock = environment.clock();
        this.requestBytesMax = settings.requestBytesMax();
        this.priorityRevoke = settings.config().isEnabled(FeatureGate.PRIORITY_REQUEST);
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(settings.requestTimeoutMillis());
        this.timeoutCause = timeoutCause;
        this.times = times;
        this.failed = environment
                .metrics()
                .counter("etcd_server_proposals_failed_total", "The total number of failed proposals seen.");
    }

    /**
     * Proposes a command.
     *
     * @return the response, once the command is applied
     */
    public <R> CompletableFuture<R> propose(Command<R> command) {
        return propose(command, Identity.NONE);
    }

    /**
     * Proposes a command of a user.
     *
     * @param caller user whose permissions are checked when the command is applied
     * @return the response, once the command is applied
     */
    public <R> CompletableFuture<R> propose(Command<R> command, Identity caller) {
        return propose(command, caller, ResponseMemory.UNLIMITED, null);
    }

    /**
     * Proposes a command of a user, and counts its response in a reservation.
     *
     * @param turn from {@link #order}; null for a command that need not wait for earlier ones
     */
    public <R> CompletableFuture<R> propose(
            Command<R> command, Identity caller, ResponseMemory response, WriteOrder.@Nullable Turn turn) {
        return submit(command, caller, response, turn == null ? consensus::propose : turn::propose);
    }

    public WriteOrder order() {
        return order;
    }

    /**
     * Proposes a command of the member itself. Only the leader of the term may issue it, and no permissions are
     * checked.
     *
     * @param term term in which this member was the leader when it created the command
     * @return the response, once the command is applied; fails with {@code NOT_LEADER} if leadership was lost before
     *     the command was appended to the log
     */
    public <R> CompletableFuture<R> proposeInTerm(Command<R> command, long term) {
        return submit(
                command,
                LEADER,
                ResponseMemory.UNLIMITED,
                (encoded, listener) -> consensus.proposeInTerm(encoded, term, listener));
    }

    private <R> CompletableFuture<R> submit(
            Command<R> command,
            Identity caller,
            ResponseMemory response,
            BiConsumer<Bytes, Consensus.DropListener> log) {
        if (stopped) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        }
        ConsensusStatus status = consensus.status();
        if (status.commitIndex() > status.appliedIndex() + applyLagMax(command) && !isOfTheStart(command)) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        }
        long id = ids.next();
        CommandHeader header = new CommandHeader(id, caller.user(), caller.revision());
        Bytes encoded = Commands.encode(header, command, clock.wallMillis());
        // The limit is etcd's, so the time does not count.
        if (encoded.length() > requestBytesMax
                && Commands.encode(header, command).length() > requestBytesMax
                && !isOfTheStart(command)) {
            return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_LARGE.exception());
        }
        Proposal<R> proposal = new CommandProposal<>(id, encoded, command.kind(), clock.monotonicNanos(), response);
        pending.put(id, proposal);
        log.accept(encoded, reason -> drop(proposal, reason));
        return proposal;
    }

    /** The limits are for clients. Without these commands, the member would never become ready. */
    private static boolean isOfTheStart(Command<?> command) {
        return command instanceof Command.ClusterMemberAttrSet || command instanceof Command.ClusterVersionSet;
    }

    private long applyLagMax(Command<?> command) {
        return priorityRevoke && command instanceof Command.LeaseRevoke ? PRIORITY_APPLY_LAG_MAX : APPLY_LAG_MAX;
    }

    /**
     * Proposes a configuration change.
     *
     * @param memberId member that is added, updated or removed
     * @param context encoded attributes of the member
     * @param checkedIndex see {@link Consensus#changeCheckedMembership}
     * @param term see {@link Consensus#changeCheckedMembership}
     * @return the outcome, once the change is applied or superseded
     */
    public CompletableFuture<MembershipProposal.Outcome> proposeConfChange(
            ConfChange.Type type, long memberId, Bytes context, long checkedIndex, long term) {
        if (stopped) {
            return CompletableFuture.failedFuture(EtcdError.STOPPED.exception());
        }
        ConfChange change = new ConfChange(ids.next(), type, memberId, context);
        MembershipProposal proposal = new MembershipProposal(change.id(), change.encode(), clock.monotonicNanos());
        pending.put(change.id(), proposal);
        consensus.changeCheckedMembership(change, checkedIndex, term, reason -> {
            if (reason == DropReason.TIMEOUT) {
                proposal.complete(new MembershipProposal.Outcome(0, List.of(), EtcdError.TIMEOUT.exception()));
            }
            drop(proposal, reason);
        });
        return proposal;
    }

    private void drop(Proposal<?> proposal, DropReason reason) {
        pending.remove(proposal.id);
        countFailure(proposal);
        // The proposal has waited for a leader for the whole request timeout.
        proposal.completeExceptionally(
                reason == DropReason.NO_LEADER ? timeoutCause.apply(proposal.startNanos) : failureOf(reason));
    }

    private void countFailure(Proposal<?> proposal) {
        failed.add(1);
        if (proposal instanceof CommandProposal<?> command) {
            times.dropped(command);
        }
    }

    static RuntimeException failureOf(DropReason reason) {
        return switch (reason) {
            case NO_LEADER -> EtcdError.PROPOSAL_DROPPED.exception();
            case NOT_LEADER -> EtcdError.NOT_LEADER.exception();
            case OVERLOADED -> EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
            case TIMEOUT -> EtcdError.TIMEOUT.exception();
            case STOPPED -> EtcdError.STOPPED.exception();
        };
    }

    /** Returns a new positive ID from {@link RequestIds}. */
    public long nextId() {
        return ids.next();
    }

    /**
     * Removes and returns the pending proposal of a committed entry. Returns null if another member proposed the entry,
     * also with the same request ID, or if the proposal expired.
     */
    public @Nullable Proposal<?> remove(long id, Bytes data) {
        Proposal<?> proposal = pending.get(id);
        if (proposal == null || !proposal.data.equals(data) || !pending.remove(id, proposal)) {
            return null;
        }
        if (timedOut) {
            timedOut = false;
        }
        return proposal;
    }

    /** Returns whether the leader may have committed entries that this member has not seen for a request timeout. */
    public boolean mayLag() {
        return timedOut && consensus.status().leaderId() != 0;
    }

    /** Returns the number of pending proposals. */
    public int size() {
        return pending.size();
    }

    /** Fails the proposals that exceeded the request timeout. Their entries may still be committed and applied. */
    public void expire() {
        long now = clock.monotonicNanos();
        pending.forEach((id, proposal) -> {
            if (now - proposal.startNanos > timeoutNanos && pending.remove(id, proposal)) {
                timedOut = true;
                countFailure(proposal);
                proposal.completeExceptionally(timeoutCause.apply(proposal.startNanos));
            }
        });
    }

    public boolean isStopped() {
        return stopped;
    }

    /** Fails all pending and all future proposals. */
    public void stop() {
        stopped = true;
        failAll(EtcdError.STOPPED);
    }

    /** Fails all pending proposals with an unknown outcome. */
    public void abandon() {
        failAll(EtcdError.TIMEOUT_DUE_TO_CONNECTION_LOST);
    }

    private void failAll(EtcdError error) {
        pending.forEach((id, proposal) -> {
            if (pending.remove(id, proposal)) {
                proposal.completeExceptionally(error.exception());
            }
        });
    }
}
