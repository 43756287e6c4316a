/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * What the claims of one client share: spare leases, a watch stream and reads. They all have the same TTL. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ClaimPool {
    /** Longest time for which an unused lease or stream is kept. */
    static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(4);

    final SpareLeases spares;
    final CombinedCalls combined;
    final Refusals refusals;
    final KeyChecks checks;
    private final Map<List<Bytes>, SharedQueue> queues; // by namespace and name
    private final Bytes namespace;
    private final SharedWatchStream stream;

    private ClaimPool(
            SpareLeases spares,
            CombinedCalls combined,
            SharedWatchStream stream,
            Refusals refusals,
            KeyChecks checks,
            Map<List<Bytes>, SharedQueue> queues,
            Bytes namespace) {
        this.refusals = refusals;
        this.checks = checks;
        this.queues = queues;
        this.spares = spares;
        this.combined = combined;
        this.stream = stream;
        this.namespace = namespace;
    }

    /** Creates a pool for services without a namespace. */
    public static ClaimPool of(Services services, Scheduler scheduler) {
        return of(services, scheduler, IDLE_NANOS, services.leases() instanceof HoldCalls calls ? calls : null);
    }

    /** Creates a pool that keeps nothing, and so need not be closed. */
    static ClaimPool none(Services services, Scheduler scheduler) {
        return of(services, scheduler, 0, null);
    }

    private static ClaimPool of(Services services, Scheduler scheduler, long idleNanos, @Nullable HoldCalls calls) {
        CombinedCalls combined = new CombinedCalls(calls, scheduler);
        return new ClaimPool(
                new SpareLeases(services.leases(), combined, scheduler, idleNanos),
                combined,
                new SharedWatchStream(services.watches(), scheduler, idleNanos),
                new Refusals(),
                new KeyChecks(services.kv(), scheduler),
                new ConcurrentHashMap<>(),
                Bytes.EMPTY);
    }

    /** Returns this pool for claims whose services add a prefix to each key. */
    public ClaimPool in(Bytes prefix) {
        return new ClaimPool(spares, combined, stream, refusals, checks, queues, prefix);
    }

    /** Returns a place in the client's queue of a name. The first claim there creates the queue. */
    SharedQueue.Place join(Bytes name, Role role, Supplier<SharedQueue> create) {
        List<Bytes> id = List.of(namespace, name);
        while (true) {
            SharedQueue queue = queues.computeIfAbsent(id, _ -> create.get());
            SharedQueue.Place place = queue.join(role, () -> queues.remove(id, queue));
            if (place != null) {
                return place;
            }
            queues.remove(id, queue);
        }
    }

    /** Returns a key of a claim as the store has it. */
    Bytes stored(Bytes key) {
        return namespace.concat(key);
    }

    /**
     * Waits for the deletion of a key that exists at a revision. See {@link SharedWatchStream#watch} for the result.
     * The watcher starts at that revision, because older releases of etcd drop a deletion at the compacted one.
     */
    CompletableFuture<Void> awaitDeletion(Bytes key, long revision) {
        return stream.watch(KeyRange.single(stored(key)), revision, response -> true);
    }

    /** Like {@link #awaitDeletion}, but also ends after it has reported a put that takes the key from its lease. */
    CompletableFuture<Void> awaitLoss(KeyValue key, long revision, Runnable onOverwrite) {
        return stream.watch(KeyRange.single(stored(key.key())), revision, List.of(), response -> {
            for (Event event : response.events()) {
                if (event.type() == EventType.DELETE) {
                    return true;
                } else if (event.kv().lease() != key.lease()) {
                    onOverwrite.run();
                    return true;
                }
            }
            return false;
        });
    }

    /**
     * Watches the deletions in a range after a revision. See {@link SharedWatchStream#watch} for the result.
     *
     * @param listener gets the keys that one or more whole revisions have deleted, with the revisions; must not block
     */
    CompletableFuture<Void> watchDeletions(KeyRange range, long afterRevision, Consumer<Map<Bytes, Long>> listener) {
        return stream.watch(new KeyRange(stored(range.key()), stored(range.end())), afterRevision + 1, response -> {
            Map<Bytes, Long> deleted = new LinkedHashMap<>();
            for (Event event : response.events()) {
                Bytes key = event.kv().key();
                deleted.put(
                        key.slice(namespace.length(), key.length()), event.kv().modRevision());
            }
            listener.accept(deleted);
            return false;
        });
    }

    /** Keeps nothing from now on. The result completes when the revocations of the unused leases have ended. */
    public CompletableFuture<Void> close() {
        stream.close();
        return spares.close();
    }
}
