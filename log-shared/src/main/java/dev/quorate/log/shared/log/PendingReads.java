/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The linearizable reads. Each waits for a query that began after it, and then for that query's last row. */
final class PendingReads {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private static final class Read {
        final ReadIndexListener listener;
        final long nanos;
        long row = UNKNOWN;

        Read(ReadIndexListener listener, long nanos) {
            this.listener = listener;
            this.nanos = nanos;
        }
    }

    private final Queue<Read> arrived = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Read> asked = new ArrayDeque<>(); // before the latest query began

    /** Any thread may call this. */
    void add(ReadIndexListener listener, long now) {
        arrived.add(new Read(listener, now));
    }

    boolean needQuery() {
        return !arrived.isEmpty() || (!asked.isEmpty() && asked.getLast().row == UNKNOWN);
    }

    void beginQuery() {
        for (Read next = arrived.poll(); next != null; next = arrived.poll()) {
            asked.add(next);
        }
    }

    void answered(long head) {
        asked.forEach(read -> read.row = Math.min(read.row, head));
    }

    void forgetAnswers() {
        asked.forEach(read -> read.row = UNKNOWN);
    }

    void confirm(long row, long index) {
        while (!asked.isEmpty() && asked.element().row <= row) {
            asked.remove().listener.confirmed(index);
        }
    }

    /** Fails the reads that arrived up to a time. */
    void fail(long nanos, DropReason reason) {
        for (Queue<Read> reads : List.of(asked, arrived)) {
            while (!reads.isEmpty() && reads.element().nanos - nanos <= 0) {
                reads.remove().listener.failed(reason);
            }
        }
    }
}
