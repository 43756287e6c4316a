/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.memory;

import java.util.EnumMap;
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
    /** Purpose of a share. */
    public enum Use {
        /** State of connections, streams and watchers. */
        CONNECTIONS(8),
        /** Requests, from their first byte until they are answered. */
        REQUESTS(8),
        /** Responses, from the read of their data until they are written to a socket. */
        RESPONSES(8),
        /** Events that wait for the dispatcher or for a watcher. */
        WATCHES(6),
        /** Proposals, and entries that wait for the log, for a follower or to be applied. */
        ENTRIES(12),
        /** Caches on the heap. */
        CACHES(8),
        /** The key index, leases, and the rows of the engine {@code memory}. */
        KEYS(30);

        private final int percent;

        Use(int percent) {
            this.percent = percent;
        }
    }

    private final Map<Use, MemoryShare> shares = new EnumMap<>(Use.class);

    /** Divides the bytes of a heap, or of the part of it that a member may use. */
    public MemoryBudget(long heapBytes) {
        for (Use use : Use.values()) {
            shares.put(use, new MemoryShare(heapBytes / 100 * use.percent));
        }
    }

    /** Returns a new budget for a member or proxy that has this JVM for itself. */
    public static MemoryBudget ofJvm() {
        return new MemoryBudget(Runtime.getRuntime().maxMemory());
    }

    /** Returns the share for a use. */
    public MemoryShare share(Use use) {
        return Objects.requireNonNull(shares.get(use));
    }
}
