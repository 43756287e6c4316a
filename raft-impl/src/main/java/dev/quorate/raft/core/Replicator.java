/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.tracker.Progress;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Snapshot;
import java.util.List;

/**
 * Sends appends, snapshots and heartbeats to the other members. A member gets a snapshot if the log does not reach back
 * to its next entry, not even on disk.
 *
 * <p>Source: Raft paper, sections 5.3 and 7; Ongaro thesis, section 10.2; etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class Replicator {
    private final NodeState state;
    private final OutgoingMessages outbox;

    Replicator(NodeState state, OutgoingMessages outbox) {
        this.state = state;
        this.outbox = outbox;
    }

    /**
     * Sends an append to a member, unless its progress is paused. An append without entries still conveys the commit
     * index.
     */
    void sendAppend(long to, Progress progress) {
        maybeSendAppend(to, progress, true);
    }

    /**
     * Sends an append and returns whether one was sent. An append without entries is sent only if {@code evenIfEmpty}.
     */
    boolean maybeSendAppend(long to, Progress progress, boolean evenIfEmpty) {
        if (progress.isPaused()) {
            return false;
        }
        LogView log = state.log();
        long prevIndex = progress.next() - 1;
        boolean hasRoom = progress.hasRoom();
        List<Entry> entries = List.of();
        if (log.term(prevIndex) < 0) {
            List<Entry> dropped = log.droppedEntries(to, progress.next());
            if (dropped == null || dropped.isEmpty()) {
                return dropped == null && maybeSendSnapshot(to, progress);
            }
            entries = hasRoom ? dropped : entries;
        } else if (hasRoom) {
            List<Entry> found =
                    log.entriesFrom(progress.next(), state.settings().messageBytesMax());
            if (found == null) {
                return evenIfEmpty && maybeSendSnapshot(to, progress);
            }
            entries = found;
        }
        if (entries.isEmpty() && !evenIfEmpty) {
            return false;
        }
        outbox.send(outbox.message(MessageType.APPEND, to)
                .at(log.termEvenIfDropped(prevIndex), prevIndex)
                .entries(entries)
                .commit(log.committed()));
        progress.sentEntries(entries.size(), EntrySizes.payload(entries));
        progress.sentCommit(log.committed());
        return true;
    }

    private boolean maybeSendSnapshot(long to, Progress progress) {
        if (!progress.isRecentActive()) {
            return false;
        }
        Snapshot snapshot = state.log().snapshot();
        if (snapshot == null) {
            return false;
        }
        if (snapshot.isEmpty()) {
            throw new IllegalStateException(
                    "entry " + progress.next() + " was dropped from the log, but there is no snapshot");
        }
        progress.becomeSnapshot(snapshot.index());
        outbox.send(outbox.message(MessageType.SNAPSHOT, to).snapshot(snapshot));
        return true;
    }

    /** Sends a member all entries that its progress allows. */
    void sendAll(long to, Progress progress) {
        boolean sent = true;
        while (sent) {
            sent = maybeSendAppend(to, progress, false);
        }
    }

    /** Sends an append to each other member. */
    void broadcastAppend() {
        state.tracker().progress().forEach((id, progress) -> {
            if (id != state.id()) {
                sendAppend(id, progress);
            }
        });
    }

    /** Sends a heartbeat to each other member. Its context confirms pending read index requests. */
    void broadcastHeartbeat() {
        Bytes context = state.reads().heartbeatContext();
        state.tracker().progress().forEach((id, progress) -> {
            if (id != state.id()) {
                sendHeartbeat(id, progress, context);
            }
        });
    }

    /**
     * The commit index is limited to the matching part of the follower's log, since the follower commits without
     * comparing entries.
     */
    private void sendHeartbeat(long to, Progress progress, Bytes context) {
        long commit = Math.min(progress.match(), state.log().committed());
        outbox.send(outbox.message(MessageType.HEARTBEAT, to).commit(commit).context(context));
        progress.sentCommit(commit);
    }

    void sendTimeoutNow(long to) {
        outbox.send(outbox.message(MessageType.TIMEOUT_NOW, to));
    }
}
