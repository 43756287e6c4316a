/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import dev.quorate.api.platform.Metrics;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.apiguardian.api.API;

/**
 * Memory that a member or proxy may fill for its clients, divided into shares. Each use has a share of its own, so that
 * one kind of load cannot starve another. What the shares leave is for the program itself and for the collector.
 * Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class MemoryBudget {
    /** Smallest budget that a user may set. */
    public static final long BYTES_MIN = 32 << 20;

    /** Purpose of a share. */
    public enum Use {
        /** State of connections, streams and watchers. */
        CONNECTIONS(20, false),
        /** Requests, from their first byte until they are answered. */
        REQUESTS(8, true),
        /** Responses, from the read of their data until they are written to a socket. */
        RESPONSES(8, true),
        /** Events that wait for the dispatcher or for a watcher. */
        WATCHES(6, true),
        /** Proposals, and entries that wait for the log, for a follower or to be applied. */
        ENTRIES(11, false),
        /** Caches and write buffers on the heap, and lines that wait for the audit log. */
        CACHES(6, false),
        /** The key index, leases, and the rows of the engine {@code memory}. */
        KEYS(20, false);

        private final int percent;
        private final boolean direct; // whether the bytes may be in direct buffers

        Use(int percent, boolean direct) {
            this.percent = percent;
            this.direct = direct;
        }
    }

    private final Map<Use, MemoryShare> shares = new EnumMap<>(Use.class);
    private final long heapBytes;
    private final RequestMemory requests;

    /** Divides the bytes of a heap, or of the part of it that a member may use, without a limit of direct memory. */
    public MemoryBudget(long heapBytes) {
        this(heapBytes, Long.MAX_VALUE);
    }

    /**
     * Divides heap and direct memory. The shares whose bytes may be in direct buffers get at most half of the direct
     * memory together. The rest is for peers, and for the unused parts of pooled buffers.
     */
    public MemoryBudget(long heapBytes, long directBytes) {
        this.heapBytes = heapBytes;
        int directPercent = 0;
        for (Use use : Use.values()) {
            directPercent += use.direct ? use.percent : 0;
        }
        long onePercent = heapBytes / 100;
        long oneDirectPercent = Math.min(onePercent, directBytes / 2 / directPercent);
        for (Use use : Use.values()) {
            shares.put(use, new MemoryShare((use.direct ? oneDirectPercent : onePercent) * use.percent));
        }
        requests = new RequestMemory(Objects.requireNonNull(shares.get(Use.REQUESTS)));
    }

    /** Returns a new budget for a member or proxy that has this JVM for itself. */
    public static MemoryBudget ofJvm() {
        return ofJvm(Long.MAX_VALUE);
    }

    /** Returns a new budget for at most the given bytes of the heap, and for the same part of the direct memory. */
    public static MemoryBudget ofJvm(long heapBytesMax) {
        long all = JvmMemory.heapBytes();
        long own = Math.min(all, heapBytesMax);
        return new MemoryBudget(own, (long) ((double) own / all * JvmMemory.directBytes()));
    }

    /** Returns the access to the share {@link Use#REQUESTS}. */
    public RequestMemory requests() {
        return requests;
    }

    /** Returns the bytes of the heap that were divided. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Registers the metrics of all shares. */
    public void register(Metrics metrics) {
        shares.forEach((use, share) -> {
            String[] labels = {"share", use.name().toLowerCase(Locale.ROOT)};
            metrics.gauge(
                    "quorate_memory_used_bytes",
                    "Bytes in use of a share of the memory budget.",
                    share::usedBytes,
                    labels);
            metrics.gauge(
                    "quorate_memory_limit_bytes", "Size of a share of the memory budget.", share::limitBytes, labels);
            share.reportRefusalsTo(metrics.counter(
                    "quorate_memory_refusals_total", "Times that a share of the memory budget had no room.", labels));
        });
    }

    public MemoryShare share(Use use) {
        return Objects.requireNonNull(shares.get(use));
    }
}
