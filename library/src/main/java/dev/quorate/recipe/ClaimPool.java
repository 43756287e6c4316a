/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The spare leases and the watch stream of one client, whose claims all have the same TTL. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ClaimPool {
    /** Longest time for which an unused lease or stream is kept. */
    static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** Receives the deletions of one or more whole revisions. Must not block. */
    interface Listener {
        /** Returns whether to stop. The revision is that of the last deletion. */
        boolean isLast(Set<Bytes> deleted, long revision);
    }

    final SpareLeases spares;
    final CombinedCalls combined;
    final Refusals refusals;
    private final Bytes namespace;
    private final SharedWatchStream stream;

    private ClaimPool(
            SpareLeases spares, CombinedCalls combined, SharedWatchStream stream, Refusals refusals, Bytes namespace) {
        this.refusals = refusals;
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
                Bytes.EMPTY);
    }

    /** Returns this pool for claims whose services add a prefix to each key. */
    public ClaimPool in(Bytes prefix) {
        return new ClaimPool(spares, combined, stream, refusals, prefix);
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

    /** Watches the deletions under a prefix after a revision. See {@link SharedWatchStream#watch} for the result. */
    CompletableFuture<Void> watchDeletions(Bytes prefix, long afterRevision, Listener listener) {
        return stream.watch(KeyRange.prefix(stored(prefix)), afterRevision + 1, response -> {
            Set<Bytes> deleted = new HashSet<>();
            long revision = 0;
            for (Event event : response.events()) {
                Bytes key = event.kv().key();
                deleted.add(key.slice(namespace.length(), key.length()));
                revision = event.kv().modRevision();
            }
            return listener.isLast(deleted, revision);
        });
    }

    /** Keeps nothing from now on. The result completes when the revocations of the unused leases have ended. */
    public CompletableFuture<Void> close() {
        stream.close();
        return spares.close();
    }
}
