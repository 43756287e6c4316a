/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Snapshot;

/**
 * Handles messages and ticks of a follower. Candidates use it for messages of a leader, after they have become
 * followers.
 *
 * <p>Source: Raft paper, sections 5.2, 5.3 and 7; etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class FollowerSteps implements RoleSteps {
    private final NodeState state;
    private final OutgoingMessages outbox;
    private final Elections elections;
    private final Membership membership;

    FollowerSteps(NodeState state, OutgoingMessages outbox, Elections elections, Membership membership) {
        this.state = state;
        this.outbox = outbox;
        this.elections = elections;
        this.membership = membership;
    }

    @Override
    public void tick() {
        state.timers().tick();
        if (state.isPromotable() && state.timers().isElectionDue()) {
            state.timers().restartElection();
            elections.campaignIfAllowed();
        }
    }

    @Override
    public StepResult step(Message message) {
        switch (message.type()) {
            case PROPOSE -> {
                if (!state.hasLeader()) {
                    return StepResult.PROPOSAL_DROPPED;
                }
                outbox.forward(message);
            }
            case APPEND, HEARTBEAT, SNAPSHOT -> {
                state.timers().restartElection();
                state.leader(message.from());
                handleFromLeader(message);
            }
            case TRANSFER_LEADER, READ_INDEX -> {
                if (state.hasLeader()) {
                    outbox.forward(message);
                }
            }
            case FORGET_LEADER -> forgetLeader();
            // The leader itself has asked for this election, so no pre-vote is needed.
            case TIMEOUT_NOW -> elections.campaignIfAllowed(Elections.Reason.TRANSFER);
            case READ_INDEX_RESPONSE -> {
                if (message.entries().size() == 1) {
                    outbox.read(new Ready.ReadState(
                            message.index(), message.entries().get(0).data()));
                }
            }
            default -> {}
        }
        return StepResult.OK;
    }

    /**
     * Clears the leader, so that this member can grant votes immediately. Ignored with lease reads, because these rely
     * on followers that keep their leader for an election timeout.
     */
    private void forgetLeader() {
        if (!state.settings().leaseReads()) {
            state.leader(Message.NOBODY);
        }
    }

    /** Handles an append, a heartbeat or a snapshot of the leader of this term. */
    void handleFromLeader(Message message) {
        switch (message.type()) {
            case APPEND -> handleAppend(message);
            case HEARTBEAT -> handleHeartbeat(message);
            case SNAPSHOT -> handleSnapshot(message);
            default -> throw new IllegalStateException("unexpected message from the leader: " + message);
        }
    }

    private void handleAppend(Message append) {
        LogView log = state.log();
        requireNoCommittedConflict(append.index(), append.logTerm());
        if (append.index() < log.committed()) {
            append.entries().forEach(entry -> requireNoCommittedConflict(entry.index(), entry.term()));
            // an outdated append: the logs are known to match up to the commit index only
            acknowledge(append.from(), log.committed());
            return;
        }
        long last = log.maybeAppend(append.logTerm(), append.index(), append.entries(), append.commit());
        if (last >= 0) {
            acknowledge(append.from(), last);
            return;
        }
        // The hint skips all entries at the end of this log with a higher term than the leader's entry.
        long hint = log.findConflict(append.logTerm(), Math.min(append.index(), log.lastIndex()));
        outbox.send(outbox.message(MessageType.APPEND_RESPONSE, append.from())
                .at(Math.max(0, log.term(hint)), append.index())
                .reject(true)
                .rejectHint(hint));
    }

    /**
     * Fails if the leader has an entry of a later term at an index that is committed here. Raft itself never causes
     * this, but an offline tool can, by committing entries that only this member has. An acknowledgement would count
     * this member for entries that it lacks.
     */
    private void requireNoCommittedConflict(long index, long term) {
        long committed = state.log().committed();
        if (index == 0 || index > committed) {
            return;
        }
        long own = state.log().term(committed);
        if (own > 0 && term > own) {
            throw new IllegalStateException("this member has committed entry " + committed + " of term " + own
                    + ", but the leader has entry " + index + " of term " + term
                    + ": the data of this member contains writes that the cluster has not accepted."
                    + " Move its data directory aside, as it may have the only copy of them. Then remove the member"
                    + " from the cluster, and add it again");
        }
    }

    private void acknowledge(long leader, long index) {
        outbox.send(outbox.message(MessageType.APPEND_RESPONSE, leader).index(index));
    }

    private void handleHeartbeat(Message heartbeat) {
        state.log().commitTo(heartbeat.commit());
        outbox.send(
                outbox.message(MessageType.HEARTBEAT_RESPONSE, heartbeat.from()).context(heartbeat.context()));
    }

    private void handleSnapshot(Message message) {
        Snapshot snapshot = message.snapshot() == null ? Snapshot.NONE : message.snapshot();
        requireNoCommittedConflict(snapshot.index(), snapshot.term());
        boolean restored = membership.restore(snapshot);
        acknowledge(
                message.from(), restored ? state.log().lastIndex() : state.log().committed());
    }
}
