/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/**
 * Replicated log: totally ordered, durable, with opaque commands as entries.
 *
 * <p>Implemented by raft-impl, called by the server. Committed entries are passed to the {@link StateMachine} with
 * which the log was opened. All methods are thread-safe and do not block.
 */
@API(status = API.Status.INTERNAL)
public interface Consensus extends AutoCloseable {
    /** Notified when a proposal was dropped and will never be committed. Called on any thread; must not block. */
    @FunctionalInterface
    interface DropListener {
        /** Called when the proposal was dropped. Not called if its outcome is unknown. */
        void dropped(DropReason reason);
    }

    /** Reason for dropping a proposal or failing a read. */
    enum DropReason {
        /** There is no leader. */
        NO_LEADER,
        /** This member is not the leader in the required term. */
        NOT_LEADER,
        /** The limit for uncommitted bytes is reached. */
        OVERLOADED,
        /** No leader has answered a read in time, or a configuration change may compete with another one. */
        TIMEOUT,
        /** The log was closed or has failed. */
        STOPPED
    }

    /** Receives the result of {@link #readIndex}. Called on any thread; must not block. */
    interface ReadIndexListener {
        /**
         * Called when the leader has confirmed the read.
         *
         * @param index the read is linearizable once this index is applied
         */
        void confirmed(long index);

        /** Called when the read could not be confirmed. */
        void failed(DropReason reason);
    }

    /**
     * Proposes a command. Once committed, it is passed to the state machine of each member, where the proposer can
     * recognize it.
     *
     * @param command data of the entry, not empty
     * @param listener called if the command is dropped
     */
    void propose(Bytes command, DropListener listener);

    /**
     * Proposes a command that only the leader of a given term may issue. It is dropped unless this member leads in that
     * term, and is never forwarded to another leader. The default checks the {@link #status} and then proposes, which
     * leaves a short time in which the leader may change.
     *
     * @param command data of the entry, not empty
     * @param term the term in which this member has decided as the leader
     * @param listener called if the command is dropped
     */
    default void proposeInTerm(Bytes command, long term, DropListener listener) {
        ConsensusStatus now = status();
        if (now.isLeader() && now.term() == term) {
            propose(command, listener);
        } else {
            listener.dropped(DropReason.NOT_LEADER);
        }
    }

    /**
     * Requests the index at which a linearizable read can be executed. The leader confirms it only after an entry of
     * its term is committed.
     *
     * @param listener receives the result
     */
    void readIndex(ReadIndexListener listener);

    /**
     * Returns whether {@link #readIndex} currently confirms at once, so that callers gain nothing by sharing a call.
     * Only a hint. Inexpensive.
     *
     * @return true for the only member of a cluster; by default false
     */
    default boolean confirmsReadsAlone() {
        return false;
    }

    /**
     * Proposes a configuration change. Once committed, it is passed to the state machine of each member, which may
     * still reject it. If Raft cannot apply the change at present, the state machine receives an entry without data
     * instead.
     *
     * @param listener called if the change is dropped
     */
    void changeMembership(ConfChange change, DropListener listener);

    /** Proposes a configuration change that only the leader of a term may issue, like {@link #proposeInTerm}. */
    default void changeMembershipInTerm(ConfChange change, long term, DropListener listener) {
        ConsensusStatus now = status();
        if (now.isLeader() && now.term() == term) {
            changeMembership(change, listener);
        } else {
            listener.dropped(DropReason.NOT_LEADER);
        }
    }

    /**
     * Proposes a configuration change that the caller has checked against the configuration at an applied index. The
     * change is not appended if the log has another change after that index, since both together could cost the quorum.
     * It is then dropped with {@link DropReason#TIMEOUT} if this member learns of it, and the caller may check again.
     *
     * <p>The default ignores the index, and so does a leader that runs etcd or a release up to 0.0.6.
     *
     * @param checkedIndex an index that the state machine had applied before the check; 0 for a change without a check
     * @param term as for {@link #changeMembershipInTerm}; 0 for any leader
     * @param listener called if the change is dropped
     */
    default void changeCheckedMembership(ConfChange change, long checkedIndex, long term, DropListener listener) {
        if (term == 0) {
            changeMembership(change, listener);
        } else {
            changeMembershipInTerm(change, term, listener);
        }
    }

    /**
     * Transfers leadership, or asks the leader to do so. The attempt ends after an election timeout; {@link #status}
     * shows whether it has succeeded.
     */
    void transferLeadership(long memberId);

    /**
     * Returns the replication progress of all members.
     *
     * @return one element per member, including this one; empty if this member is not the leader
     */
    CompletionStage<List<MemberProgress>> progress();

    /**
     * Returns the current status. Inexpensive, so that it can be called for each request.
     *
     * @return a consistent snapshot of all values
     */
    ConsensusStatus status();

    /**
     * Returns the term of the last entry in the log. Does not block.
     *
     * @return the term; by default the current one, which is an upper bound
     */
    default long lastTerm() {
        return status().term();
    }

    /** Returns the last term whose election began with a leadership transfer; 0 if none is known. Does not block. */
    default long transferTerm() {
        return 0;
    }

    /**
     * Returns the workers that have pending work but make no progress, because the disk or the state machine hangs. The
     * limit is an election timeout for the log, and a request timeout for the state machine. Inexpensive.
     *
     * @return names for the health checks, such as {@code raft_log} and {@code apply}; usually empty
     */
    default List<String> stalledWorkers() {
        return List.of();
    }

    /** Rejects new proposals, persists accepted ones, and stops all threads. */
    @Override
    void close();
}
