/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

/**
 * Pauses of a stream that stays behind. Guarded by the lock of its {@link ResponseQueue}.
 *
 * <p>Buffers of sockets and clients hide a slow reader. Without pauses, such a stream sends as many small responses as
 * the processors allow, and slows down both its client and the writers. A pause lets more revisions join.
 *
 * <p>The stream sends in rounds; a round consists of the responses that are pending at its start. Only joined responses
 * cost time, so a stream that keeps up never pauses. A credit covers bursts.
 */
final class Pace {
    /** Cost of a joined response. */
    private static final long RESPONSE_NANOS = 250_000;

    /** Maximum cost of an ordinary round. */
    private static final long ROUND_NANOS_MAX = 25_000_000;

    /**
     * A round costs twice as much if one of its responses has joined this many batches. At lower rates of writes, a
     * longer pause would itself make the responses join, and the stream would never stop pausing.
     */
    private static final int DENSE_BATCHES = 16;

    private static final long PAUSE_NANOS_MAX = 2 * ROUND_NANOS_MAX;

    /** Cost that a stream may incur at once before it pauses. */
    private static final long CREDIT_NANOS = 500_000_000;

    private int responsesLeft;
    private int joined;
    private boolean dense;
    private boolean started;

    /** Time at which the rounds so far are paid for. */
    private long dueNanos;

    /** Called when the consumer has taken a response with a number of batches. */
    void taken(int batches) {
        if (responsesLeft > 0) {
            responsesLeft--;
            joined += batches > 1 ? 1 : 0;
            dense |= batches >= DENSE_BATCHES;
        }
    }

    /**
     * Returns the time until the next round may start; 0 during a round.
     *
     * @param urgent whether the queue is short of room, so that the round starts at once
     */
    long pauseNanos(long nowNanos, int pending, boolean urgent) {
        if (responsesLeft > 0) {
            return 0;
        }
        long aheadNanos = started ? Math.max(dueNanos - nowNanos, -CREDIT_NANOS) : -CREDIT_NANOS;
        long costNanos = Math.min(joined * RESPONSE_NANOS, ROUND_NANOS_MAX) * (dense ? 2 : 1);
        aheadNanos = Math.min(aheadNanos + costNanos, PAUSE_NANOS_MAX);
        dueNanos = nowNanos + aheadNanos;
        started = true;
        joined = 0;
        dense = false;
        if (aheadNanos > 0 && !urgent) {
            return aheadNanos;
        }
        responsesLeft = pending;
        return 0;
    }
}
