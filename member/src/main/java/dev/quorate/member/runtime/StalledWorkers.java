/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.StallDetector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Detects worker threads that stopped running their tasks. Each {@link #tick} sends an empty task to every worker whose
 * last one has finished. The age of a task is measured in ticks, so a pause of the whole process is not reported as a
 * stall.
 *
 * <p>Thread-safe. If the timer thread stops calling {@link #tick}, the timer is reported as stalled.
 */
@API(status = API.Status.INTERNAL)
public final class StalledWorkers implements StallDetector {
    /** Interval at which {@link #tick} must be called. */
    public static final long INTERVAL_MILLIS = 1000;

    /** A worker is stalled when its task is pending for this many ticks. */
    private static final int TICKS_MAX = 5;

    private static final long TIMER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos((TICKS_MAX + 1) * INTERVAL_MILLIS);

    private final Clock clock;
    private final List<Probe> probes = new CopyOnWriteArrayList<>();
    private volatile int ticks;
    private volatile long tickedNanos;

    public StalledWorkers(Clock clock) {
        this.clock = clock;
        tickedNanos = clock.monotonicNanos();
    }

    /** Empty task for one worker. */
    private static final class Probe implements Runnable {
        final String name;
        final Executor worker;
        volatile int dueTick; // tick at which the task was sent; 0 if it has finished

        Probe(String name, Executor worker) {
            this.name = name;
            this.worker = worker;
        }

        @Override
        public void run() {
            dueTick = 0;
        }
    }

    @Override
    public void watch(String name, Executor worker) {
        probes.add(new Probe(name, worker));
    }

    /** Sends the next task to each worker. */
    public void tick() {
        int tick = ticks + 1;
        ticks = tick;
        tickedNanos = clock.monotonicNanos();
        for (Probe probe : probes) {
            if (probe.dueTick == 0) {
                probe.dueTick = tick;
                try {
                    probe.worker.execute(probe);
                } catch (RejectedExecutionException e) {
                    probe.dueTick = 0; // the worker was shut down
                }
            }
        }
    }

    /** Returns the names of the stalled workers. */
    public List<String> names() {
        List<String> stalled = new ArrayList<>();
        if (clock.monotonicNanos() - tickedNanos > TIMER_NANOS_MAX) {
            stalled.add("timer");
        }
        for (Probe probe : probes) {
            int dueTick = probe.dueTick;
            if (dueTick != 0 && ticks - dueTick >= TICKS_MAX) {
                stalled.add(probe.name);
            }
        }
        return stalled;
    }
}
