/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.LosslessUtf8;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Completes the expiry of directories. A key has only one lease, so the nodes with a TTL of their own outlive the lease
 * of their directory. Each member deletes them when it sees the directory expire; the first one succeeds. Thread-safe.
 */
final class DirectoryExpiry {
    private static final Executor LATER = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);
    private static final int ATTEMPTS_MAX = 60;

    /**
     * Revisions that a start reads again, because all members may have stopped before they completed an expiry. An
     * expiry whose revision is older, or compacted, stays incomplete.
     */
    private static final long REVISIONS_AT_START = 1000;

    private final Delegate store;
    private final WatchStream stream;
    /** Calls of {@link #receive} that are not served yet. The first caller serves all. */
    private final AtomicInteger signals = new AtomicInteger(1);

    private boolean refused; // whether a watcher was canceled as compacted; used by one drain at a time

    private DirectoryExpiry(Delegate store) {
        this.store = store;
        stream = store.watches().open(this::receive);
    }

    /** Watches all directories until the member stops. */
    static void watch(Delegate store) {
        DirectoryExpiry expiry = new DirectoryExpiry(store);
        var _ = store.kv().range(Place.revisionOnly()).whenComplete((now, failure) -> {
            expiry.subscribe(failure != null ? 0 : Math.max(1, now.header().revision() - REVISIONS_AT_START));
            expiry.drain();
        });
    }

    private void subscribe(long fromRevision) {
        stream.create(new WatchCreateRequest(
                NodePath.ROOT.metadata(), fromRevision, false, List.of(WatchFilter.NO_PUT), true, 0, false));
    }

    private void receive() {
        if (signals.getAndIncrement() == 0) {
            drain();
        }
    }

    private void drain() {
        int served;
        do {
            served = signals.get();
            for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                if (response.compactRevision() > 0) {
                    // A jump may have skipped the first start revision. Retry from 1 to learn the real compact
                    // revision.
                    subscribe(refused ? response.compactRevision() : 1);
                    refused = true;
                }
                for (Event event : response.events()) {
                    NodePath directory = expiredBy(event);
                    if (directory != null) {
                        complete(directory, event.kv().modRevision(), 1);
                    }
                }
            }
        } while (signals.addAndGet(-served) != 0);
    }

    private void complete(NodePath directory, long revision, int attempt) {
        deleteRest(store, directory, revision).whenComplete((done, failure) -> {
            boolean stopped = failure != null
                    && EtcdException.causeOf(failure) instanceof EtcdException known
                    && known.is(EtcdError.STOPPED);
            if (failure != null && !stopped && attempt < ATTEMPTS_MAX) {
                LATER.execute(() -> complete(directory, revision, attempt + 1));
            }
        });
    }

    /** Returns the directory with a TTL that an event has deleted; null for other events. */
    static @Nullable NodePath expiredBy(Event event) {
        Bytes key = event.kv().key();
        return event.type() == EventType.DELETE && NodePath.isMetadata(key) && DirectoryTtl.of(event.prevKv()) != null
                ? NodePath.of(NodePath.pathOfMetadata(LosslessUtf8.decode(key)))
                : null;
    }

    /** Deletes the nodes with a v2 TTL that were below a directory when it expired, unless they were written since. */
    static CompletableFuture<Void> deleteRest(Delegate store, NodePath directory, long expiredAt) {
        return store.kv()
                .range(Place.revisionOnly())
                .thenCompose(now -> LeaseMove.batch(
                        store,
                        directory,
                        now.header().revision(),
                        key -> key.modRevision() < expiredAt && NodeLeases.isOfNode(key.lease())))
                .thenCompose(keys -> {
                    if (keys.isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                    }
                    List<RequestOp> deletes = Txns.concat(
                            keys.stream()
                                    .map(key -> DeleteRangeRequest.of(KeyRange.single(key.key())))
                                    .toList(),
                            List.of(JournalEntry.put(Action.EXPIRE, directory, true)));
                    return store.kv()
                            .txn(Txns.when(LeaseMove.unchanged(keys), deletes, List.of()))
                            .thenCompose(deleted -> deleteRest(store, directory, expiredAt));
                });
    }
}
