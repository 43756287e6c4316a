/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.raft.spi.MessageType;
import java.util.ArrayDeque;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Bounded queue of messages to one peer. The bound limits the memory that a slow peer can occupy. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class PeerQueue {
    /** As in etcd. More than a follower may have in flight. */
    static final int MESSAGES_MAX = 4096;

    /** Limit for the sum of all messages. A single larger message is accepted if the queue is empty. */
    static final long BYTES_MAX = 64 << 20;

    private final ArrayDeque<OutboundMessage> queue = new ArrayDeque<>();
    private long bytes;

    /** Creates an empty queue. */
    public PeerQueue() {}

    /**
     * Appends a message.
     *
     * @return false if the queue is full and the message was dropped
     */
    public synchronized boolean offer(OutboundMessage message) {
        long size = message.size();
        if (queue.size() >= MESSAGES_MAX || (!queue.isEmpty() && bytes + size > BYTES_MAX)) {
            return false;
        }
        bytes += size;
        queue.add(message);
        return true;
    }

    /**
     * Removes the first message.
     *
     * @return the message; null if the queue is empty
     */
    public synchronized @Nullable OutboundMessage poll() {
        OutboundMessage first = queue.poll();
        if (first != null) {
            bytes -= first.size();
        }
        return first;
    }

    /** Returns whether there are no messages. */
    public synchronized boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Drops all messages. */
    public synchronized void clear() {
        queue.clear();
        bytes = 0;
    }

    /** Drops the appends, and keeps all other messages. */
    synchronized void dropAppends() {
        queue.removeIf(queued -> queued.message().type() == MessageType.APPEND);
        bytes = queue.stream().mapToLong(OutboundMessage::size).sum();
    }
}
