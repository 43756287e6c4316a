/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.memory.MemoryShare;
import dev.quorate.raft.spi.Consensus.DropListener;
import dev.quorate.raft.spi.Consensus.DropReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** The proposals that wait, and the one batch that is sent until the fold has counted it. Any thread may add. */
final class Outbox {
    private static final int BATCH_BYTES = 1 << 20;
    private static final int PROPOSAL_BYTES = 128;

    private record Proposal(Batch.Item item, DropListener listener, long nanos) {
        long bytes() {
            return (long) PROPOSAL_BYTES + item.data().length();
        }
    }

    private final Queue<Proposal> waiting = new ConcurrentLinkedQueue<>();
    private final List<Proposal> sent = new ArrayList<>();
    private final MemoryShare memory;
    private final long timeoutNanos;
    private @Nullable List<Batch.Item> items; // of the open batch: first those of the sent proposals
    private long sequence = Batch.FIRST_SEQUENCE;
    private long openedNanos;

    Outbox(MemoryShare memory, long timeoutNanos) {
        this.memory = memory;
        this.timeoutNanos = timeoutNanos;
    }

    void add(Batch.Item item, DropListener listener, long now) {
        Proposal proposal = new Proposal(item, listener, now);
        if (memory.tryTake(proposal.bytes(), Math.max(proposal.bytes(), memory.limitBytes()))) {
            waiting.add(proposal);
        } else {
            listener.dropped(DropReason.OVERLOADED);
        }
    }

    boolean hasProposals() {
        return !waiting.isEmpty();
    }

    boolean isOpen() {
        return items != null;
    }

    long sequence() {
        return sequence;
    }

    /** Begins the next batch, with waiting proposals and then the items of the instance itself. */
    void open(List<Batch.Item> own, long now) {
        List<Batch.Item> all = new ArrayList<>();
        long bytes = 0;
        for (Proposal next = waiting.poll(); next != null; next = bytes < BATCH_BYTES ? waiting.poll() : null) {
            sent.add(next);
            all.add(next.item);
            bytes += next.bytes();
        }
        all.addAll(own);
        items = all;
        sequence++;
        openedNanos = now;
    }

    /** Returns the open batch's items. After the request timeout it returns none, so retries send an empty batch. */
    List<Batch.Item> items(long now) {
        return items == null || now - openedNanos > timeoutNanos ? List.of() : items;
    }

    void fenced(int position) {
        if (position < sent.size()) {
            sent.get(position).listener.dropped(DropReason.NOT_LEADER);
        }
    }

    /** Forgets the open batch. */
    void settle() {
        sent.forEach(proposal -> memory.release(proposal.bytes()));
        sent.clear();
        items = null;
    }

    void expire(long now) {
        for (Proposal first = waiting.peek();
                first != null && now - first.nanos > timeoutNanos;
                first = waiting.peek()) {
            dropFirst(DropReason.NO_LEADER);
        }
    }

    /** Drops the proposals that wait now. Thread-safe. */
    void dropWaiting(DropReason reason) {
        for (int left = waiting.size(); left > 0; left--) {
            dropFirst(reason);
        }
    }

    private void dropFirst(DropReason reason) {
        Proposal first = waiting.poll();
        if (first != null) {
            memory.release(first.bytes());
            first.listener.dropped(reason);
        }
    }
}
