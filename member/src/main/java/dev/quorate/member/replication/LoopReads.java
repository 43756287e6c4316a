/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads of one event loop. All reads that the loop receives in one turn ask for one read index, and return
 * to the loop as one task. So they share the messages to other members, the changes of thread, and the writes of their
 * responses. Confined to the event loop.
 */
final class LoopReads {
    private final Executor loop;
    private final Consensus consensus;
    private final AppliedWaits waits;
    private final ReadExecutor executor;
    private @Nullable Batch open; // has not asked for its read index yet

    LoopReads(Executor loop, Consensus consensus, AppliedWaits waits, ReadExecutor executor) {
        this.loop = loop;
        this.consensus = consensus;
        this.waits = waits;
        this.executor = executor;
    }

    void add(ReadExecutor.Read read) {
        if (open != null) {
            open.reads.add(read);
            return;
        }
        Batch batch = new Batch();
        batch.reads.add(read);
        open = batch;
        if (!batch.onLoop(batch::request)) {
            open = null;
        }
    }

    private final class Batch implements Consensus.ReadIndexListener, AppliedWaits.Waiter {
        private final List<ReadExecutor.Read> reads = new ArrayList<>(); // does not change after the request

        void request() {
            open = null;
            consensus.readIndex(this);
        }

        @Override
        public void confirmed(long index) {
            waits.whenApplied(index, this);
        }

        @Override
        public void applied() {
            onLoop(() -> reads.forEach(executor::runOrSchedule));
        }

        @Override
        public void timedOut() {
            failed(DropReason.TIMEOUT);
        }

        @Override
        public void failed(DropReason reason) {
            reads.forEach(read -> read.failed(reason));
        }

        boolean onLoop(Runnable task) {
            try {
                loop.execute(task);
                return true;
            } catch (RejectedExecutionException e) {
                failed(DropReason.STOPPED);
                return false;
            }
        }
    }
}
