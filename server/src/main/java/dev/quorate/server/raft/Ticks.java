/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft;

import dev.quorate.api.platform.Clock;
import dev.quorate.raft.spi.Ticker;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tick source driven by a monotonic clock. A scheduler wakes it once per tick.
 *
 * <p>Each wake-up delivers the ticks that are due according to the clock. After a pause of the process, it delivers the
 * missed ticks, at most those of two election timeouts. No tick is early.
 */
final class Ticks implements Ticker {
    private final ScheduledExecutorService scheduler;
    private final Clock clock;
    private final int ticksMax;

    /**
     * Creates a ticker.
     *
     * @param scheduler runs the ticks
     * @param clock monotonic time; continues during pauses of the process
     * @param electionTicks election timeout in ticks
     */
    Ticks(ScheduledExecutorService scheduler, Clock clock, int electionTicks) {
        this.scheduler = scheduler;
        this.clock = clock;
        this.ticksMax = 2 * electionTicks;
    }

    @Override
    public Handle start(Duration interval, Runnable task) {
        Running running = new Running(interval.toNanos(), task, clock, ticksMax);
        running.schedule(scheduler);
        return running;
    }

    private static final class Running implements Handle {
        private final long interval;
        private final Runnable task;
        private final Clock clock;
        private final int ticksMax;
        private final long begun;
        private long ticked;
        private boolean closed;
        private @Nullable ScheduledFuture<?> wakeUps;

        Running(long interval, Runnable task, Clock clock, int ticksMax) {
            this.interval = interval;
            this.task = task;
            this.clock = clock;
            this.ticksMax = ticksMax;
            begun = clock.monotonicNanos();
        }

        synchronized void schedule(ScheduledExecutorService scheduler) {
            wakeUps = scheduler.scheduleAtFixedRate(this::wakeUp, interval, interval, TimeUnit.NANOSECONDS);
        }

        private synchronized void wakeUp() {
            long due = (clock.monotonicNanos() - begun) / interval;
            ticked = Math.max(ticked, due - ticksMax);
            while (ticked < due && !closed) {
                ticked++;
                task.run();
            }
        }

        @Override
        public synchronized void close() {
            closed = true;
            if (wakeUps != null) {
                wakeUps.cancel(false);
            }
        }
    }
}
