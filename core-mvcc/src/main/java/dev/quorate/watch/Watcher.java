/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import org.jspecify.annotations.Nullable;

/**
 * One watcher. Guarded by the lock of the hub.
 *
 * <pre>
 *             starts in the past                         room            caught up
 * (create) ----------------------> LAGGING &lt;------ PARKED      LAGGING ----------> SYNCED
 *     \--------------------------------------------------------------------------> SYNCED
 *                                  LAGGING ------> PARKED &lt;------------------------ SYNCED
 *                                         no room             no room
 *                                  LAGGING &lt;--------------------------------------- SYNCED
 *                                                  revisions were skipped
 * LAGGING --- next revision is compacted ---> COMPACTED        any --- canceled ---> CANCELED
 * </pre>
 */
final class Watcher {
    /** State of a watcher. */
    enum State {
        /** Receives changes as they are committed; has received everything up to the accepted revision of the hub. */
        SYNCED,
        /** Waits for events from the history. */
        LAGGING,
        /** Waits for room in the queue of its stream, or in the memory of all queues. */
        PARKED,
        /** Was notified that its next revision is compacted. Its id stays in use until it is canceled, as in etcd. */
        COMPACTED,
        /** Was canceled, or its stream is closed. */
        CANCELED
    }

    final HubStream stream;
    final long id;
    final KeyRange range;
    final int variant;
    final boolean fragment;
    final boolean progressNotify;
    final long startRevision;

    /**
     * First revision that the watcher still needs. Not updated while the watcher is synced; it is then only a lower
     * bound that filters out earlier revisions.
     */
    long nextRevision;

    /** Size of its state in the memory budget. */
    long stateBytes;

    State state = State.CANCELED;

    /** Whether it has received no events since the last progress tick. */
    boolean idle = true;

    /** Its last response with events, which later revisions may join; maintained by {@link ResponseQueue}. */
    ResponseQueue.@Nullable Entry lastEntry;

    /** The group that contains it, and its index there; maintained by {@link WatcherGroup}. */
    @Nullable
    WatcherGroup group;

    int indexInGroup;

    Watcher(HubStream stream, long id, KeyRange range, WatchCreateRequest request, long nextRevision) {
        this.stream = stream;
        this.id = id;
        this.range = range;
        this.variant = EventVariant.of(request);
        this.fragment = request.fragment();
        this.progressNotify = request.progressNotify();
        this.startRevision = request.startRevision();
        this.nextRevision = nextRevision;
    }
}
