/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.core.tracker.Progress;
import dev.quorate.raft.core.tracker.ProgressState;
import dev.quorate.raft.spi.Message;

/**
 * Handles the responses that a leader receives, including those from its own log.
 *
 * <p>Source: Raft paper, section 5.3; Ongaro thesis, section 10.2; etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class LeaderResponses {
    private final NodeState state;
    private final Replicator replicator;
    private final Appender appender;
    private final ReadRequests reads;

    LeaderResponses(NodeState state, Replicator replicator, Appender appender, ReadRequests reads) {
        this.state = state;
        this.replicator = replicator;
        this.appender = appender;
        this.reads = reads;
    }

    void handleAppendResponse(Message response, Progress progress) {
        progress.recentActive(true);
        progress.answered(response.index());
        if (response.reject()) {
            handleRejection(response, progress);
        } else if (progress.maybeUpdate(response.index()) || endsProbing(response, progress)) {
            handleAcknowledgement(response, progress);
        }
    }

    /**
     * The response to a message of an earlier term has the index 0, and says nothing about the follower's log. Unlike
     * etcd, a new leader therefore does not continue from there, which would usually need a snapshot.
     */
    private static boolean endsProbing(Message response, Progress progress) {
        return progress.state() == ProgressState.PROBE && progress.match() == response.index() && response.index() > 0;
    }

    /**
     * Continues probing at a lower index. For example
     *
     * <pre>
     *   index     1 2 3 4 5 6 7 8 9
     *   leader    1 3 3 3 5 5 5 5 5
     *   follower  1 1 1 1 2 2
     * </pre>
     *
     * <p>The follower rejects an append after (9, term 5) with the hint (6, term 2). Terms never decrease within a log,
     * so all entries of the follower up to index 6 have a term of at most 2. The entries 2 to 6 of the leader have
     * higher terms and cannot match, so the next probe is at index 1. Each probe therefore skips a whole term of the
     * leader's log, and each hint a whole term of the follower's log.
     */
    private void handleRejection(Message response, Progress progress) {
        long hint = response.rejectHint();
        if (response.logTerm() > 0) {
            hint = state.log().findConflict(response.logTerm(), hint);
        }
        if (progress.maybeDecreaseTo(response.index(), hint)) {
            if (progress.state() == ProgressState.REPLICATE) {
                progress.becomeProbe();
            }
            replicator.sendAppend(response.from(), progress);
        }
    }

    private void handleAcknowledgement(Message response, Progress progress) {
        long from = response.from();
        switch (progress.state()) {
            case PROBE -> progress.becomeReplicate();
            case REPLICATE -> progress.inflights().freeUpTo(response.index());
            case SNAPSHOT -> {
                // The follower may have installed any snapshot. It only matters that the log reaches back to its last
                // entry again.
                if (progress.match() + 1 >= state.log().firstIndex()) {
                    progress.becomeProbe();
                    progress.becomeReplicate();
                }
            }
        }
        boolean self = from == state.id();
        if (appender.maybeCommit()) {
            reads.releasePending();
            replicator.broadcastAppend();
        } else if (!self && progress.canBumpCommit(state.log().committed())) {
            replicator.sendAppend(from, progress);
        }
        if (self) {
            return;
        }
        replicator.sendAll(from, progress);
        if (from == state.leadTransferee() && progress.match() == state.log().lastIndex()) {
            replicator.sendTimeoutNow(from);
        }
    }

    /** Resumes sending to a member that has responded, if it lacks entries or if its probe may have been lost. */
    void handleHeartbeatResponse(Message response, Progress progress) {
        progress.recentActive(true);
        progress.resume();
        if (progress.match() < state.log().lastIndex() || progress.state() == ProgressState.PROBE) {
            replicator.sendAppend(response.from(), progress);
        }
        reads.acknowledge(response);
    }

    void handleSnapshotStatus(Message status, Progress progress) {
        if (progress.state() != ProgressState.SNAPSHOT) {
            return;
        }
        if (status.reject()) {
            progress.dropPendingSnapshot();
        }
        progress.becomeProbe();
        // If the snapshot has arrived, the follower acknowledges it. If it was lost, the next attempt waits for a
        // heartbeat response.
        progress.pause();
    }

    /** Returns to probing, since appends in flight were probably lost. */
    void handleUnreachable(Progress progress) {
        if (progress.state() == ProgressState.REPLICATE) {
            progress.becomeProbe();
        }
    }
}
