/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Called when the core changes its state. The core calls it while it is being stepped, so the listener must return
 * quickly and must not call the core.
 *
 * <p>Used for logs, for tests and for checking traces against a specification.
 */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface TraceListener {
    /** Type of an event. */
    enum Kind {
        /** The core was created. */
        START,
        /** Became a follower, or entered a new term as one. */
        BECOME_FOLLOWER,
        /** Started to request pre-votes. */
        BECOME_PRE_CANDIDATE,
        /** Started to request votes. */
        BECOME_CANDIDATE,
        /** Was elected. */
        BECOME_LEADER,
        /** Is about to campaign. */
        START_ELECTION,
        /** Requested a vote or a pre-vote. */
        REQUEST_VOTE,
        /** Received the response to a request for a vote or a pre-vote. */
        COUNT_VOTE,
        /** Granted a vote or a pre-vote. */
        GRANT_VOTE,
        /** Rejected a request for a vote or a pre-vote. */
        REJECT_VOTE,
        /** Is about to enter the later term of a message. */
        SEE_LATER_TERM,
        /** The leader is about to step down, since no quorum was active. */
        LOSE_QUORUM,
        /** Ignored a vote request, since the leader is alive. */
        IGNORE_VOTE,
        /** The leader appended entries. */
        REPLICATE,
        /** The commit index has increased. */
        COMMIT,
        /** The configuration has changed. */
        CHANGE_CONFIGURATION,
        /** A configuration change was rejected. */
        REFUSE_CONF_CHANGE,
        /** A message is sent. */
        SEND,
        /** A message was received. */
        RECEIVE
    }

    /**
     * A state change, with the state right after it.
     *
     * <p>Source: etcd-io/raft v3.7.0, {@code state_trace.go}.
     *
     * @param nodeId id of this member
     * @param role current role
     * @param state current term, vote and commit index
     * @param leader current leader, 0 if there is none
     * @param lastTerm term of the last entry
     * @param lastIndex index of the last entry
     * @param confState current configuration
     * @param message the message that was sent or has caused the event, null if there is none
     */
    // More than seven components: fields of the trace events of etcd's Raft
    record Event(
            Kind kind,
            long nodeId,
            Role role,
            HardState state,
            long leader,
            long lastTerm,
            long lastIndex,
            ConfState confState,
            @Nullable Message message) {}

    /** No listener. Events are not created. */
    TraceListener NONE = event -> {};

    /** Called for each event. */
    void on(Event event);

    /** Returns whether events of a type are created. Called for each message, so it must be fast. */
    default boolean wants(Kind kind) {
        return true;
    }
}
