/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import org.apiguardian.api.API;

/**
 * Derives from a clock the revision at which a store continues after it may have lost writes. Pure.
 *
 * <p>The revision counts steps of 10 microseconds since 2020. No store sustains 100,000 revisions per second, so it
 * exceeds each revision that a client has seen, also after an earlier restore. Until 2051 it has 14 digits, which Lua's
 * JSON library still prints exactly.
 */
@API(status = API.Status.INTERNAL)
public final class ClockRevisions {
    public static final long MICROS_OF_2020 = 1_577_836_800_000_000L;

    /** The step if the clock is too far behind to show which revisions were used. */
    public static final long STEP_WITHOUT_CLOCK = 1_000_000_000;

    /** The warning for {@link #isClockBehind}. */
    public static final String CLOCK_IS_BEHIND =
            "the clock is behind the revision, so a second restore of this data may repeat revisions: set the clock";

    private static final int MICROS_PER_REVISION = 10;

    /** Recoveries of earlier releases have raised the revision to the microseconds since 1970. */
    private static final long IN_MICROS_MIN = 1_000_000_000_000_000L;

    private ClockRevisions() {}

    /** Returns the revision of a time in microseconds since 1970. */
    public static long at(long clockMicros) {
        return (clockMicros - MICROS_OF_2020) / MICROS_PER_REVISION;
    }

    /** Passes a used revision by at least two, because its client resumes its watch at the next one. */
    public static long above(long used, long byClock) {
        return byClock > used + 1 ? byClock : used + STEP_WITHOUT_CLOCK;
    }

    /** Returns the revision at which a store on Raft continues after a restore or a recovery. */
    public static long next(long revision, long wallMillis) {
        return above(revision, byClock(revision, wallMillis));
    }

    /** Returns whether {@link #next} adds the fixed step instead of using the clock. */
    public static boolean isClockBehind(long revision, long wallMillis) {
        return next(revision, wallMillis) != byClock(revision, wallMillis);
    }

    private static long byClock(long revision, long wallMillis) {
        return revision >= IN_MICROS_MIN ? wallMillis * 1000 : at(wallMillis * 1000);
    }
}
