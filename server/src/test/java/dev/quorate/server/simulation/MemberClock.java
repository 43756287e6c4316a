/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.platform.Clock;
import java.util.function.LongSupplier;

/** Clock of a member or a client, with an arbitrary origin and drift. */
final class MemberClock implements Clock {
    /** Maximum drift. */
    static final int DRIFT_PER_MILLE_MAX = 50;

    private static final long BEGIN_MILLIS = 1_700_000_000_000L;
    private static final long NANOS_OF_MILLI = 1_000_000;

    private final LongSupplier time;
    private final long origin;
    private final long perMille;
    private long beginMillis = BEGIN_MILLIS;

    /**
     * Creates a clock.
     *
     * @param time returns the simulated time in nanoseconds
     * @param origin monotonic time of the clock when the simulation starts
     * @param drift drift in thousandths; positive if the clock is fast
     */
    MemberClock(LongSupplier time, long origin, int drift) {
        this.time = time;
        this.origin = origin;
        this.perMille = 1000L + drift;
    }

    /** Returns a clock with a random origin and drift. */
    static MemberClock random(ServerWorld world) {
        int drift = world.dice(2 * DRIFT_PER_MILLE_MAX + 1) - DRIFT_PER_MILLE_MAX;
        return new MemberClock(world::nanos, (world.dice(2000) - 1000) * 1_000_000_000L, drift);
    }

    /**
     * Sets the wall clock for a start of the process. It often shows the same time as at other starts, as on machines
     * without a battery, or nearly that time.
     */
    void setForStart(ServerWorld world) {
        long elapsed = time.getAsLong() / NANOS_OF_MILLI;
        beginMillis = switch (world.dice(4)) {
            case 0 -> BEGIN_MILLIS;
            case 1 -> BEGIN_MILLIS + world.dice(1 << 30) - (1 << 29);
            default -> BEGIN_MILLIS - elapsed + world.dice(4) / 3;
        };
    }

    @Override
    public long monotonicNanos() {
        return origin + time.getAsLong() / 1000 * perMille;
    }

    @Override
    public long wallMillis() {
        return beginMillis + time.getAsLong() / NANOS_OF_MILLI;
    }
}
