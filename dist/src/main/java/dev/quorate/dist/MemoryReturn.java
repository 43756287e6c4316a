/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.quorate.logging.Logs;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Returns free memory to the operating system when a load has ended, and during a load that only makes garbage.
 *
 * <p>G1 shrinks the heap only after it has marked the old generation. Its own periodic marking never starts in a
 * process with a few requests, and never ends in one without any. Confined to its thread.
 */
final class MemoryReturn {
    static final Duration PERIOD = Duration.ofSeconds(10);

    /** Periods from one return to the next, at least. Marking a large heap costs seconds of CPU time. */
    static final int PAUSE_PERIODS = 6;

    private static final long GROWTH_BYTES_MIN = 64 << 20;

    /** A smaller heap would gain less than its young generation takes for {@link #evacuate}. */
    private static final long SMALL_HEAP_BYTES = 192 << 20;

    /** Fills the launcher's young generation ten times. G1 prepares in one pause, and evacuates in up to eight. */
    private static final int GARBAGE_BYTES = 480 << 20;

    /** Free heap that a load may keep: more than the launcher's young generation. */
    private static final long FREE_BYTES_MAX = 96 << 20;

    private static final int PIECE_BYTES = 64 << 10;

    @SuppressWarnings("UnusedVariable") // the compiler must not remove the allocations
    private static volatile byte[] garbage = {};

    private Duration lastCpu = Duration.ZERO;
    private long smallestHeapBytes;
    private long lastHeapBytes = Runtime.getRuntime().totalMemory();
    private boolean loaded;
    private int pause;

    /** Observes this process until it ends. */
    @SuppressWarnings("FutureReturnValueIgnored") // the task logs its failure
    static void start() {
        MemoryReturn policy = new MemoryReturn();
        Executors.newSingleThreadScheduledExecutor(task -> {
                    Thread thread = new Thread(task, "quorate-memory");
                    thread.setDaemon(true);
                    return thread;
                })
                .scheduleWithFixedDelay(policy::observe, PERIOD.toSeconds(), PERIOD.toSeconds(), TimeUnit.SECONDS);
    }

    private void observe() {
        Duration cpu = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        try {
            Runtime jvm = Runtime.getRuntime();
            boolean oversized = hasOutgrownItsData(jvm.totalMemory(), jvm.freeMemory());
            if (isDue(cpu, jvm.totalMemory())) {
                collect();
                trim();
            } else if (oversized && marksConcurrently()) {
                System.gc();
            }
            lastHeapBytes = jvm.totalMemory();
        } catch (RuntimeException e) {
            Logs.of(MemoryReturn.class).warn("the process no longer returns free memory to the system", e);
            throw e;
        }
    }

    /**
     * Called after each period. Returns whether memory should be returned now: the process has used less than half of a
     * core in this period, and has used more or has enlarged its heap since the last return.
     */
    boolean isDue(Duration cpu, long heapBytes) {
        boolean calm = cpu.minus(lastCpu).compareTo(PERIOD.dividedBy(2)) < 0;
        lastCpu = cpu;
        smallestHeapBytes = Math.min(smallestHeapBytes, heapBytes);
        loaded |= !calm || heapBytes - smallestHeapBytes > GROWTH_BYTES_MIN;
        pause = Math.max(0, pause - 1);
        if (!calm || !loaded || pause > 0) {
            return false;
        }
        loaded = false;
        pause = PAUSE_PERIODS;
        smallestHeapBytes = heapBytes;
        return true;
    }

    /**
     * Called after each period. Returns whether the heap has grown in it although two thirds are free. G1 answers
     * frequent collections so, but cannot use the room, since the young generation is limited.
     */
    boolean hasOutgrownItsData(long heapBytes, long freeBytes) {
        boolean grown = heapBytes > lastHeapBytes;
        lastHeapBytes = heapBytes;
        return grown && freeBytes > Math.max(FREE_BYTES_MAX, heapBytes / 3 * 2);
    }

    /** Shrinks the heap and frees unreachable direct buffers, unless that would stop all threads. */
    static void collect() {
        if (marksConcurrently()) {
            System.gc();
            if (Runtime.getRuntime().totalMemory() > SMALL_HEAP_BYTES) {
                evacuate();
                System.gc();
            }
        }
    }

    /**
     * Causes the short pauses in which G1 empties the old regions that its marking has found sparse. They come only
     * with allocations, and the JVM has no other way to request them.
     */
    private static void evacuate() {
        for (int bytes = 0; bytes < GARBAGE_BYTES; bytes += PIECE_BYTES) {
            garbage = new byte[PIECE_BYTES];
        }
    }

    private static boolean marksConcurrently() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return isSet(jvm, "UseG1GC") && isSet(jvm, "ExplicitGCInvokesConcurrent");
    }

    private static boolean isSet(HotSpotDiagnosticMXBean jvm, String option) {
        return Boolean.parseBoolean(jvm.getVMOption(option).getValue());
    }

    /** Returns the free pages of {@code malloc}, which the compilers, RocksDB and direct buffers leave behind. */
    private static void trim() {
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "systemTrimNativeHeap",
                            null,
                            null);
        } catch (JMException e) {
            Logs.of(MemoryReturn.class).debug("this JVM cannot trim the native heap", e);
        }
    }
}
