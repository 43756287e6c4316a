/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.raft.spi.Consensus.DropReason;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Executes reads whose read index is applied. Many reads become ready at once, on the apply thread or the Raft thread,
 * which must not be blocked. So a single task executes all short reads one after the other. Each long read gets its own
 * task, on another pool. Thread-safe.
 */
final class ReadExecutor {
    /** Read to execute. Its methods never throw. */
    interface Read {
        /** Returns whether the read is short and served from memory. */
        boolean isShort();

        /** Executes a read that is not short in a task of its own. */
        void schedule();

        /** Executes the read. */
        void run();

        /** Fails the read because the pool is full or was shut down. */
        void reject();

        /** Fails the read because its read index was not confirmed or applied. */
        void failed(DropReason reason);
    }

    private final Executor shortReads;
    private final Queue<Read> reads = new ConcurrentLinkedQueue<>();
    private final AtomicInteger pending = new AtomicInteger();

    ReadExecutor(Executor shortReads) {
        this.shortReads = shortReads;
    }

    /** Executes a read together with other reads that are ready. */
    void add(Read read) {
        reads.add(read);
        if (pending.getAndIncrement() == 0) {
            try {
                shortReads.execute(() -> drain(true));
            } catch (RejectedExecutionException e) {
                drain(false);
            }
        }
    }

    private void drain(boolean accepted) {
        int taken = pending.get();
        while (taken != 0) {
            for (Read read = reads.poll(); read != null; read = reads.poll()) {
                if (accepted) {
                    runOrSchedule(read);
                } else {
                    read.reject();
                }
            }
            taken = pending.addAndGet(-taken);
        }
    }

    /** Executes a short read on the calling thread, and any other in its own task. */
    void runOrSchedule(Read read) {
        if (read.isShort()) {
            read.run();
        } else {
            read.schedule();
        }
    }
}
