/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.loop.Loop;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long an instance could not append, and keeps that time until a batch logs it, which gives the leases
 * time on all instances. Confined to the loop.
 */
final class Outage {
    /** An append that takes longer has met an outage. */
    static final long MIN_NANOS = 2 * Loop.SECOND;

    private long dueNanos; // since when an append should have succeeded
    private long unloggedNanos; // of the outage that the next batch logs
    private long sentNanos; // of the one in the open batch
    private long term; // after the last own append that has succeeded
    private boolean wasLeaderAtLastAppend; // a leader that a stall has deposed must still log that stall

    Outage(long now) {
        dueNanos = now;
    }

    void appending(long now) {
        dueNanos = now - dueNanos < 0 ? now : dueNanos;
    }

    /** Returns for how long an append has been due. */
    long elapsedNanos(long now) {
        return now - dueNanos;
    }

    void appended(long currentTerm, boolean leads, long nextDueNanos) {
        term = currentTerm;
        wasLeaderAtLastAppend = leads;
        dueNanos = nextDueNanos;
    }

    boolean beganInTerm(long currentTerm) {
        return term == currentTerm;
    }

    boolean beganAsLeader() {
        return wasLeaderAtLastAppend;
    }

    /** Lets the next batch log an outage of at least this duration. */
    void log(long nanos) {
        unloggedNanos = Math.max(unloggedNanos, nanos);
    }

    boolean isUnlogged() {
        return unloggedNanos > 0;
    }

    Batch.Item item() {
        Bytes command = LogCommand.STALL.entry(TimeUnit.NANOSECONDS.toMillis(unloggedNanos));
        return new Batch.Item(Batch.Type.COMMAND, 0, command);
    }

    void batchOpened() {
        sentNanos = unloggedNanos;
        unloggedNanos = 0;
    }

    void batchEmptied() {
        log(sentNanos);
    }
}
