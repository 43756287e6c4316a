/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MessageType;
import java.util.List;

/** Appends entries to the leader's own log and advances the commit index. */
final class Appender {
    private final NodeState state;
    private final OutgoingMessages outbox;

    Appender(NodeState state, OutgoingMessages outbox) {
        this.state = state;
        this.outbox = outbox;
    }

    /**
     * Appends entries of the current term to the log. This member acknowledges them to itself with the message that is
     * queued here. The driver delivers that message once the entries are durable, so the leader counts its own log only
     * up to there.
     *
     * @return false if the size of uncommitted entries exceeds the limit; nothing is appended then
     */
    boolean append(List<Entry> entries) {
        if (!state.tryReserve(EntrySizes.payload(entries))) {
            return false;
        }
        long last = state.log().append(entries);
        state.trace().event(TraceListener.Kind.REPLICATE);
        outbox.send(outbox.message(MessageType.APPEND_RESPONSE, state.id()).index(last));
        return true;
    }

    /**
     * Advances the commit index to the last entry that a quorum has acknowledged, if that entry is of the current term.
     * Returns whether the commit index has changed.
     */
    boolean maybeCommit() {
        if (!state.log().maybeCommit(state.term(), state.tracker().committedIndex())) {
            return false;
        }
        state.trace().event(TraceListener.Kind.COMMIT);
        return true;
    }
}
