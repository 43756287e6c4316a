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

    /** Maximum cost of a round, and longest pause. */
    private static final long ROUND_NANOS_MAX = 25_000_000;

    /** Cost that a stream may incur at once before it pauses. */
    private static final long CREDIT_NANOS = 500_000_000;

    private int responsesLeft;
    private int joined;
    private boolean started;

    /** Time at which the rounds so far are paid for. */
    private long dueNanos;

    /** Called when the consumer has taken a response. */
    void taken(boolean wasJoined) {
        if (responsesLeft > 0) {
            responsesLeft--;
            joined += wasJoined ? 1 : 0;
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
        aheadNanos = Math.min(aheadNanos + Math.min(joined * RESPONSE_NANOS, ROUND_NANOS_MAX), ROUND_NANOS_MAX);
        dueNanos = nowNanos + aheadNanos;
        started = true;
        joined = 0;
        if (aheadNanos > 0 && !urgent) {
            return aheadNanos;
        }
        responsesLeft = pending;
        return 0;
    }
}
