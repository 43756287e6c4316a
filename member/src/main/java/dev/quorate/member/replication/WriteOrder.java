/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropReason;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Passes the writes of each caller to the log in the order of their calls.
 *
 * <p>Some writes wait before they are proposed, for a read index or for an estimate of their memory. Later writes of
 * the same caller run their own checks meanwhile, so that the waits and their timeouts overlap. Their encoded commands
 * are then held until all earlier writes were proposed or have failed. While none of its writes waits, a caller takes
 * no lock. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class WriteOrder {
    /** Memory of a held write, beside its command. */
    private static final int TURN_BYTES = 256;

    private final Consensus consensus;
    private final MemoryShare share;

    /** Only of callers with a waiting write. Changed under the lock of this object, which also guards the contents. */
    private final Map<String, Backlog> backlogs = new ConcurrentHashMap<>();

    /** @param share counts the held commands; one without room is dropped as {@code OVERLOADED} */
    WriteOrder(Consensus consensus, MemoryShare share) {
        this.consensus = consensus;
        this.share = share;
    }

    /**
     * Starts a write.
     *
     * @param write proposes at most one command with its turn, now or later and on any thread
     */
    public <R> CompletableFuture<R> submit(String caller, Function<Turn, CompletableFuture<R>> write) {
        Turn turn = new Turn(caller);
        turn.directThread = backlogs.containsKey(caller) ? null : Thread.currentThread();
        CompletableFuture<R> result = write.apply(turn);
        turn.directThread = null;
        if (turn.proposedDirectly || (result.isDone() && turn.end(null))) { // the latter was refused
            return result;
        }
        synchronized (this) {
            backlogs.computeIfAbsent(caller, none -> new Backlog()).turns.add(turn);
        }
        var _ = result.whenComplete((response, failure) -> turn.end(null));
        drain(caller);
        return result;
    }

    /** Proposes the held commands up to the first write that still waits. One thread at a time does so. */
    private void drain(String caller) {
        Backlog backlog;
        synchronized (this) {
            backlog = backlogs.get(caller);
            if (backlog == null || backlog.draining) {
                return;
            }
            backlog.draining = true;
        }
        while (true) {
            Held held;
            synchronized (this) {
                Turn next = backlog.turns.peek();
                if (next == null || !next.ended) {
                    backlog.draining = false;
                    if (next == null) {
                        backlogs.remove(caller);
                    }
                    return;
                }
                backlog.turns.remove();
                held = next.held;
                next.held = null;
            }
            if (held != null) {
                share.release(held.bytes());
                consensus.propose(held.command(), held.listener());
            }
        }
    }

    private static final class Backlog {
        final Queue<Turn> turns = new ArrayDeque<>();
        boolean draining;
    }

    private record Held(Bytes command, Consensus.DropListener listener) {
        long bytes() {
            return (long) TURN_BYTES + command.length();
        }
    }

    /** Position of one write among those of its caller. */
    public final class Turn {
        private final String caller;

        // Written only by the thread in submit. Other threads only compare the first with themselves.
        private @Nullable Thread directThread;
        private boolean proposedDirectly;

        private boolean ended;
        private @Nullable Held held;

        private Turn(String caller) {
            this.caller = caller;
        }

        void propose(Bytes command, Consensus.DropListener listener) {
            if (Thread.currentThread().equals(directThread)) {
                proposedDirectly = true;
                consensus.propose(command, listener);
                return;
            }
            Held proposal = new Held(command, listener);
            if (!share.tryTake(proposal.bytes())) {
                listener.dropped(DropReason.OVERLOADED);
            } else if (!end(proposal)) { // the caller has cancelled the write, and later ones may be in the log
                share.release(proposal.bytes());
                listener.dropped(DropReason.TIMEOUT);
            }
        }

        /** Ends the wait, with a command or without one. Returns false if it had ended before. */
        private boolean end(@Nullable Held proposal) {
            synchronized (WriteOrder.this) {
                if (ended) {
                    return false;
                }
                ended = true;
                held = proposal;
            }
            drain(caller);
            return true;
        }
    }
}
