/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.core.quorum.Joint;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.List;

/**
 * Handles read index requests on the leader. The answer is the commit index at the arrival of the request. It is sent
 * once a quorum has confirmed that this member was still the leader then.
 *
 * <p>Source: Ongaro thesis, section 6.4; etcd-io/raft v3.7.0, {@code raft.go}.
 */
final class ReadRequests {
    private final NodeState state;
    private final OutgoingMessages outbox;
    private final Replicator replicator;
    private List<Message> pending = new ArrayList<>(); // arrived before an entry of the term was committed

    ReadRequests(NodeState state, OutgoingMessages outbox, Replicator replicator) {
        this.state = state;
        this.outbox = outbox;
        this.replicator = replicator;
    }

    /** Handles a request. */
    void handleReadIndex(Message request) {
        if (!state.hasCommittedInTerm()) {
            pending.add(request);
        } else if (state.isOnlyVoter()) {
            respond(request, state.log().committed());
        } else {
            confirm(request);
        }
    }

    /** Handles the requests that had to wait until an entry of the term is committed. */
    void releasePending() {
        if (pending.isEmpty() || !state.hasCommittedInTerm()) {
            return;
        }
        List<Message> requests = pending;
        pending = new ArrayList<>();
        requests.forEach(this::handleReadIndex);
    }

    private void confirm(Message request) {
        if (state.settings().leaseReads() || (state.settings().pairReads() && isQuorumWith(request.from()))) {
            respond(request, state.log().committed());
            return;
        }
        state.reads().add(request, state.log().committed());
        state.reads().acknowledgeBySelf(state.id());
        replicator.broadcastHeartbeat();
    }

    /**
     * Returns whether this leader and a requester are a quorum. The answer then does the work of a heartbeat: it
     * carries the term, and the requester ignores it if it has entered a later one. If it accepts the answer, neither
     * of the two had voted in a later term when the request was made, so no later leader existed.
     */
    private boolean isQuorumWith(long requester) {
        Joint voters = state.tracker().configuration().voters();
        return voters.committedIndex(id -> id == state.id() || id == requester ? 1 : 0) > 0;
    }

    /** Handles a heartbeat response, and answers the requests that it confirms. */
    void acknowledge(Message heartbeatResponse) {
        if (state.settings().leaseReads() || heartbeatResponse.context().isEmpty()) {
            return;
        }
        ReadQueue reads = state.reads();
        reads.acknowledge(heartbeatResponse.from(), heartbeatResponse.context());
        for (ReadQueue.Read read :
                reads.takeConfirmed(state.tracker().configuration().voters())) {
            respond(read.request(), read.index());
        }
    }

    private void respond(Message request, long index) {
        if (request.from() == Message.NOBODY || request.from() == state.id()) {
            outbox.read(new Ready.ReadState(index, request.entries().get(0).data()));
        } else {
            outbox.send(outbox.message(MessageType.READ_INDEX_RESPONSE, request.from())
                    .index(index)
                    .entries(request.entries()));
        }
    }
}
