/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Ready;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Random;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Pending reads that need a read index. One read index request to the leader serves all reads that are queued at that
 * time. Reads that arrive while it is in flight wait for the next one. A request without an answer is retried:
 * immediately after a leader change, otherwise every {@value #RETRY_TICKS} ticks. Each read has its own timeout.
 *
 * <p>Confined to the thread that runs the mailbox. Source: etcd v3.7.1, {@code server/etcdserver/read/read.go}.
 */
final class PendingReads {
    private static final int RETRY_TICKS = 5;

    /** Reads that arrived in the same tick. */
    private record ReadBatch(long tick, List<ReadIndexListener> reads) {}

    private final RaftCore core;
    private final long memberId;
    private final int waitTicksMax;
    private Deque<ReadBatch> queued = new ArrayDeque<>(); // oldest first; not covered by the request in flight
    private Deque<ReadBatch> requested = new ArrayDeque<>(); // oldest first; covered by the request in flight
    private long requestId; // id of the last request
    private long firstRequestId; // first request that was made after the arrival of all reads in requested
    private boolean stale; // the request in flight has gone to an earlier leader
    private long now; // ticks since the start
    private long requestTick; // tick of firstRequestId

    PendingReads(RaftCore core, long memberId, int waitTicksMax, Random random) {
        this.core = core;
        // The leader may still hold requests of this member from before a restart. With random ids, answers to those
        // requests cannot be mistaken for answers to new ones.
        requestId = (long) random.nextInt(Integer.MAX_VALUE) << Integer.SIZE;
        this.memberId = memberId;
        this.waitTicksMax = waitTicksMax;
    }

    void add(ReadIndexListener read) {
        ReadBatch last = queued.peekLast();
        if (last == null || last.tick() != now) {
            last = new ReadBatch(now, new ArrayList<>());
            queued.add(last);
        }
        last.reads().add(read);
    }

    /** Requests a read index for all queued reads, unless a request is in flight. */
    void requestIndex() {
        if (stale && canRequest()) {
            sendRequest();
        }
        if (!requested.isEmpty() || queued.isEmpty() || !canRequest()) {
            return;
        }
        Deque<ReadBatch> empty = requested;
        requested = queued;
        queued = empty;
        requestTick = now;
        firstRequestId = requestId + 1;
        sendRequest();
    }

    /**
     * Returns whether the leader can answer a request now. If this member is the leader, an entry of its term must be
     * committed.
     */
    private boolean canRequest() {
        return core.leaderId() != Message.NOBODY && (core.role() != Role.LEADER || core.hasCommittedInTerm());
    }

    private void sendRequest() {
        stale = false;
        requestId++;
        core.readIndex(Bytes.wrap(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(memberId)
                .putLong(requestId)
                .array()));
    }

    /** Sends the request to the new leader, as soon as it can answer, since the previous one may never answer. */
    void leaderChanged() {
        stale = !requested.isEmpty();
        requestIndex();
    }

    void tick() {
        now++;
        failOverdue(requested);
        failOverdue(queued);
        if (!requested.isEmpty() && (now - requestTick) % RETRY_TICKS == 0 && canRequest()) {
            sendRequest();
        }
    }

    private void failOverdue(Deque<ReadBatch> reads) {
        for (ReadBatch first = reads.peek();
                first != null && now - first.tick() >= waitTicksMax;
                first = reads.peek()) {
            reads.remove().reads().forEach(read -> read.failed(DropReason.TIMEOUT));
        }
    }

    /**
     * Confirms the reads covered by the request in flight. The answer to any request that was made after their arrival
     * is valid.
     */
    void confirmed(List<Ready.ReadState> states) {
        for (Ready.ReadState state : states) {
            ByteBuffer context = ByteBuffer.wrap(state.context().toArray());
            if (context.remaining() == 2 * Long.BYTES && context.getLong() == memberId) {
                long answeredId = context.getLong();
                if (answeredId >= firstRequestId && answeredId <= requestId) {
                    confirm(requested, state.index());
                }
            }
        }
    }

    /**
     * Confirms all reads. Called while this member is the leader of a group without other members, which answers writes
     * only after they are applied.
     */
    void confirmAll(long index) {
        if (!requested.isEmpty() || !queued.isEmpty()) {
            confirm(requested, index);
            confirm(queued, index);
        }
    }

    private static void confirm(Deque<ReadBatch> reads, long index) {
        for (ReadBatch next = reads.poll(); next != null; next = reads.poll()) {
            next.reads().forEach(read -> read.confirmed(index));
        }
    }

    void failAll(DropReason reason) {
        requested.forEach(batch -> batch.reads().forEach(read -> read.failed(reason)));
        queued.forEach(batch -> batch.reads().forEach(read -> read.failed(reason)));
        requested.clear();
        queued.clear();
    }
}
