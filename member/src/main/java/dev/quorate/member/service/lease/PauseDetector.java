/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import dev.quorate.api.platform.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Detects pauses of this process, for example a stopped virtual machine. After a pause, a former leader may still
 * consider itself the leader although another member was elected meanwhile. So after a pause, this member confirms its
 * leadership with a quorum, until one confirmation has succeeded.
 *
 * <p>Thread-safe. Source: etcd v3.7.5, {@code server/etcdserver/server.go}, {@code ensureLeadership}.
 */
final class PauseDetector {
    private static final int BEATS_MISSED_MAX = 3;

    private final Clock clock;
    private final Supplier<CompletableFuture<Void>> confirmation;
    private final BooleanSupplier isLeader;
    private final long gapNanosMax;
    private volatile long lastBeat;
    private volatile int pauses; // written only by the timer thread
    private volatile int pausesConfirmed; // value of pauses at the last confirmation

    /**
     * Creates the detector.
     *
     * @param clock clock that also advances during a pause
     * @param confirmation performs a linearizable read
     * @param isLeader returns whether this member considers itself the leader
     * @param heartbeatMillis interval at which {@link #beat} is called
     */
    PauseDetector(
            Clock clock,
            Supplier<CompletableFuture<Void>> confirmation,
            BooleanSupplier isLeader,
            long heartbeatMillis) {
        this.clock = clock;
        this.confirmation = confirmation;
        this.isLeader = isLeader;
        this.gapNanosMax = BEATS_MISSED_MAX * TimeUnit.MILLISECONDS.toNanos(heartbeatMillis);
        this.lastBeat = clock.monotonicNanos();
    }

    /** Called once per heartbeat interval. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void beat() {
        if (isPause()) {
            pauses++;
        }
        lastBeat = clock.monotonicNanos();
    }

    private boolean isPause() {
        return clock.monotonicNanos() - lastBeat > gapNanosMax;
    }

    /** Returns whether this member, which was the leader, still is. Without a pause, it assumes so. */
    CompletableFuture<Boolean> confirmLeader() {
        // Read before the pause count, since the beat after a pause increments the count first.
        boolean paused = isPause();
        int seen = pauses;
        if (!paused && pausesConfirmed == seen) {
            return CompletableFuture.completedFuture(true);
        } else if (!isLeader.getAsBoolean()) {
            return CompletableFuture.completedFuture(false); // a confirmation could wait for a new leader
        }
        return confirmation.get().handle((done, failure) -> {
            boolean confirmed = failure == null && isLeader.getAsBoolean();
            if (confirmed) {
                pausesConfirmed = seen;
            }
            return confirmed;
        });
    }
}
