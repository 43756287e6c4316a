/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;

/**
 * Compares the term of each message with the term of this member. A higher term makes this member a follower, and
 * messages of a lower term are ignored (Raft paper, section 5.1).
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class TermCheck {
    private final NodeState state;
    private final OutgoingMessages outbox;
    private final Roles roles;
    private final Elections elections;
    private final StorageSteps storage;

    TermCheck(NodeState state, OutgoingMessages outbox, Roles roles, Elections elections, StorageSteps storage) {
        this.state = state;
        this.outbox = outbox;
        this.roles = roles;
        this.elections = elections;
        this.storage = storage;
    }

    /** Returns whether a message is to be handled in the current term. Messages without a term always are. */
    boolean accept(Message message) {
        if (message.term() == 0 || message.term() == state.term()) {
            return true;
        }
        if (message.term() > state.term()) {
            return acceptLaterTerm(message);
        }
        handleEarlierTerm(message);
        return false;
    }

    private boolean acceptLaterTerm(Message message) {
        boolean isVoteRequest = message.type() == MessageType.VOTE || message.type() == MessageType.PRE_VOTE;
        if (isVoteRequest && elections.ignoresVoteRequest(message)) {
            state.trace().message(TraceListener.Kind.IGNORE_VOTE, message);
            return false;
        }
        switch (message.type()) {
            case PRE_VOTE -> {} // does not begin a new term
            case APPEND, HEARTBEAT, SNAPSHOT -> enterTerm(message, message.from());
            case PRE_VOTE_RESPONSE -> {
                if (message.reject()) { // a granted pre-vote has the requested term, which has not begun
                    enterTerm(message, Message.NOBODY);
                }
            }
            default -> enterTerm(message, Message.NOBODY);
        }
        return true;
    }

    private void enterTerm(Message message, long leader) {
        state.trace().message(TraceListener.Kind.SEE_LATER_TERM, message);
        roles.becomeFollower(message.term(), leader);
    }

    private void handleEarlierTerm(Message message) {
        switch (message.type()) {
            case HEARTBEAT, APPEND -> {
                // This member was partitioned and has a higher term than the leader. With check-quorum, members with a
                // live leader ignore its vote requests, so these cannot end the old term. This response makes the
                // leader step down, and the next election includes this member.
                if (state.settings().checkQuorum() || state.settings().preVote()) {
                    outbox.send(outbox.message(MessageType.APPEND_RESPONSE, message.from()));
                }
            }
            case PRE_VOTE -> elections.refuseStalePreVote(message);
            case STORAGE_APPEND_RESPONSE -> storage.handleAppendedInEarlierTerm(message);
            default -> {} // sent before the sender knew the current term
        }
    }
}
