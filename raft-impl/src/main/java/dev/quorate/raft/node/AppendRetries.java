/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.HashMap;
import java.util.Map;

/**
 * Backs off when a leader sends a follower the same entries again.
 *
 * <p>Until a lagging follower acknowledges its first append, the core repeats that append after each heartbeat
 * response, and linearizable reads cause hundreds of heartbeats per second. The copies would fill the send queue, where
 * they delay new entries by seconds. Dropping a copy is safe, since a later heartbeat response causes the next one.
 *
 * <p>Confined to the thread that runs the mailbox.
 */
final class AppendRetries {
    /** Less than the shortest election timeout. */
    private static final int DELAY_TICKS_MAX = 4;

    /** A follower that gets no entries for this long is forgotten, since it may have been removed. */
    private static final int IDLE_TICKS_MAX = 100;

    private record Attempt(long term, long previousIndex, long tick, int delayTicks) {}

    private final Map<Long, Attempt> latest = new HashMap<>(); // by follower
    private long now; // ticks since the startup

    void tick() {
        now++;
        latest.values().removeIf(last -> now - last.tick > IDLE_TICKS_MAX);
    }

    /** Called for each outgoing message. Returns false for a retry that is too early. The first retry never is. */
    boolean admit(Message message) {
        if (message.type() != MessageType.APPEND || message.entries().isEmpty()) {
            return true;
        }
        Attempt last = latest.get(message.to());
        int delayTicks = 0;
        if (last != null && last.term == message.term() && last.previousIndex == message.index()) {
            if (now - last.tick < last.delayTicks) {
                return false;
            }
            delayTicks = Math.clamp(2L * last.delayTicks, 1, DELAY_TICKS_MAX);
        }
        latest.put(message.to(), new Attempt(message.term(), message.index(), now, delayTicks));
        return true;
    }
}
