/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.core.tracker.Progress;
import dev.quorate.raft.core.tracker.Tracker;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;

/**
 * Switches to another configuration: at the start, when a configuration change is applied, and when a snapshot is
 * restored.
 *
 * <p>Source: Ongaro thesis, chapter 4; etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class Membership {
    private final NodeState state;
    private final Roles roles;
    private final Appender appender;
    private final Replicator replicator;

    Membership(NodeState state, Roles roles, Appender appender, Replicator replicator) {
        this.state = state;
        this.roles = roles;
        this.appender = appender;
        this.replicator = replicator;
    }

    /** Replaces the current configuration. */
    void restore(ConfState confState) {
        state.tracker().restore(confState, state.log().lastIndex());
        ConfState restored = activate();
        if (!restored.isEquivalent(confState)) {
            throw new IllegalStateException("configuration " + confState + " was restored as " + restored);
        }
    }

    /** Applies a committed configuration change. */
    ConfState apply(ConfChangeV2 change) {
        state.tracker().apply(change, state.log().lastIndex());
        return activate();
    }

    /** Adjusts role and replication to the new configuration, and returns it. */
    private ConfState activate() {
        Tracker tracker = state.tracker();
        state.trace().event(TraceListener.Kind.CHANGE_CONFIGURATION);
        ConfState confState = tracker.configuration().toConfState();
        if (!state.isLeader()) {
            return confState;
        }
        Progress self = tracker.progress().get(state.id());
        if (self == null || self.isLearner()) {
            if (state.settings().stepDownOnRemoval()) {
                roles.becomeFollower(state.term(), Message.NOBODY);
            }
            return confState;
        }
        if (confState.voters().isEmpty()) {
            return confState;
        }
        if (appender.maybeCommit()) {
            replicator.broadcastAppend(); // the new quorum is smaller, or its members have acknowledged more
        } else {
            tracker.progress().forEach((id, progress) -> {
                if (id != state.id()) {
                    replicator.maybeSendAppend(id, progress, false);
                }
            });
        }
        long transferee = state.leadTransferee();
        if (transferee != Message.NOBODY && !tracker.configuration().voters().contains(transferee)) {
            state.leadTransferee(Message.NOBODY);
        }
        return confState;
    }

    /**
     * Restores a snapshot that replaces the log, unless the log already holds all of its entries.
     *
     * @return false if the snapshot was ignored
     */
    boolean restore(Snapshot snapshot) {
        SnapshotMark mark = snapshot.mark();
        LogView log = state.log();
        if (mark.index() <= log.committed()) {
            return false;
        }
        if (state.role() != Role.FOLLOWER) {
            // Cannot happen, since a snapshot of this term makes its receiver a follower first. Starting a new term as
            // a follower is safer than replacing the log of a leader.
            roles.becomeFollower(state.term() + 1, Message.NOBODY);
            return false;
        }
        ConfState confState = mark.confState();
        boolean member = confState.voters().contains(state.id())
                || confState.learners().contains(state.id())
                || confState.votersOutgoing().contains(state.id());
        if (!member) {
            return false;
        }
        if (log.matches(mark.term(), mark.index())) {
            log.commitTo(mark.index());
            return false;
        }
        log.restore(snapshot);
        restore(confState);
        return true;
    }
}
