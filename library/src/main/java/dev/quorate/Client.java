/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.guest.GuestServices;
import dev.quorate.recipe.Scheduler;
import dev.quorate.spi.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** The store, threads and open recipes that all namespaces of one client share. Thread-safe. */
final class Client {
    final Store store;
    final GuestServices guest;
    final Executor executor;
    final Scheduler scheduler;
    final long limitNanos;
    final Duration ttl;

    private final Map<Runnable, Context> tracked = new LinkedHashMap<>(); // guarded by itself
    private final AtomicBoolean released = new AtomicBoolean();

    Client(Store store, @Nullable Executor chosen, Scheduler scheduler, long limitNanos, Duration ttl) {
        this.store = store;
        guest = new GuestServices(store.services(), chosen);
        executor = guest.executor();
        this.scheduler = scheduler;
        this.limitNanos = limitNanos;
        this.ttl = ttl;
    }

    void track(Runnable end, Context owner) {
        synchronized (tracked) {
            owner.requireOpen();
            tracked.put(end, owner);
        }
    }

    void untrack(Runnable end) {
        synchronized (tracked) {
            tracked.remove(end);
        }
    }

    /** Ends what belongs to closed contexts, the latest first. Continues after a failure. */
    void close(boolean withStore) {
        List<Runnable> ends = new ArrayList<>();
        if (withStore && !released.getAndSet(true)) {
            ends.add(store.closer());
            ends.add(guest::stop);
        }
        synchronized (tracked) {
            tracked.entrySet().removeIf(each -> each.getValue().isClosed() && ends.add(each.getKey()));
        }
        @Nullable RuntimeException first = null;
        for (int i = ends.size() - 1; i >= 0; i--) {
            try {
                ends.get(i).run();
            } catch (RuntimeException e) {
                if (first == null) {
                    first = e;
                } else {
                    first.addSuppressed(e);
                }
            }
        }
        if (first != null) {
            throw first;
        }
    }
}
