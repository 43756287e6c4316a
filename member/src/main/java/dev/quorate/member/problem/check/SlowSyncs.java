/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apiguardian.api.API;

/** Judges the WAL syncs of the last five minutes. One thread adds them, and one at a time asks. */
@API(status = API.Status.INTERNAL)
public final class SlowSyncs {
    private static final int COUNT_MIN = 5;
    private static final long SLOW_NANOS = 128_000_000; // both are bounds of etcd's histogram
    private static final long VERY_SLOW_NANOS = 512_000_000;

    private final Clock clock;
    private final Syncs all = new Syncs();
    private final Syncs slow = new Syncs();
    private final Syncs verySlow = new Syncs();

    private static final class Syncs {
        final AtomicLong total = new AtomicLong();
        final RecentCount recent = new RecentCount(5);

        long recent(long nowNanos) {
            return recent.update(total.get(), nowNanos);
        }
    }

    public SlowSyncs(Clock clock) {
        this.clock = clock;
    }

    public void add(long nanos) {
        all.total.incrementAndGet();
        if (nanos > SLOW_NANOS) {
            slow.total.incrementAndGet();
            verySlow.total.addAndGet(nanos > VERY_SLOW_NANOS ? 1 : 0);
        }
    }

    public List<Problem> problems() {
        long now = clock.monotonicNanos();
        long count = all.recent(now);
        long late = slow.recent(now);
        long veryLate = verySlow.recent(now);
        if (veryLate < COUNT_MIN && (late < COUNT_MIN || 2 * late <= count)) {
            return List.of();
        }
        return List.of(ProblemCode.DISK_SLOW.of("the disk is slow: of " + count + " WAL syncs in five minutes, " + late
                + " took over 0.128 s, and " + veryLate + " over 0.512 s"));
    }
}
