/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.memory.WatchMemory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** All watchers of the proxy, grouped by target. Thread-safe. */
final class SharedWatches {
    private final Upstream upstream;
    private final Timer timer;
    private final WatchMemory watchMemory;
    private final ProxyMetrics metrics;
    private final Map<WatchTarget, WatchGroup> groups = new ConcurrentHashMap<>();

    SharedWatches(Upstream upstream, Timer timer, ProxyMetrics metrics, WatchMemory watchMemory) {
        this.watchMemory = watchMemory;
        this.upstream = upstream;
        this.timer = timer;
        this.metrics = metrics;
        metrics.watchWatchers(
                () -> groups.values().stream().mapToInt(WatchGroup::shared).sum());
    }

    /** Returns the memory for the watchers and queues of all clients. */
    WatchMemory watchMemory() {
        return watchMemory;
    }

    /** Starts to pass events to a receiver. Does nothing if it is no longer open. */
    void join(WatchTarget target, Receiver receiver) {
        groups.compute(target, (key, known) -> {
            WatchGroup group = known == null ? new WatchGroup(key, upstream, timer, metrics) : known;
            group.join(receiver);
            return group.isEmpty() ? null : group;
        });
    }

    /** Has a receiver learn of the revisions that had no events for it. The member may drop the request. */
    void requestProgress(WatchTarget target, Receiver receiver) {
        WatchGroup group = groups.get(target);
        if (group != null) {
            group.requestProgress(receiver);
        }
    }

    /** Stops passing events to a receiver, which must have been closed before. */
    void leave(WatchTarget target, Receiver receiver) {
        groups.computeIfPresent(target, (key, group) -> {
            group.leave(receiver);
            return group.isEmpty() ? null : group;
        });
    }
}
