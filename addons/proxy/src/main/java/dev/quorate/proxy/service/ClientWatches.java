/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.text.FailureText;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Watchers of one stream of a client. If the client does not read its responses, its watchers leave the shared ones,
 * and join them again from the revision where they stopped. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/watch.go}.
 */
final class ClientWatches implements WatchStream {
    private static final long NO_WATCHER = -1;
    private static final long RETRY_MILLIS = 500;

    /** Requests to create watchers that may wait for a member. */
    private static final int CREATIONS_MAX = 10_000;

    /** A watcher leaves the shared one when the queue is longer; the queue exceeds this by one response at most. */
    private static final long QUEUE_BYTES_MAX = 8 << 20;

    /** Estimated size of a response without its events. */
    private static final int RESPONSE_BYTES = 128;

    /** Raft elections never reach this term. Only a store that skips revisions does, and each jump raises it. */
    private static final long JUMPED_TERM_MIN = 1L << 32;

    /** The header at a watcher's creation, and whether reading the revision before its start has failed. */
    private record Start(ResponseHeader header, boolean doubtful) {}

    private record Queued(WatchResponse response, @Nullable WatchBatch batch) {}

    private final SharedWatches shared;
    private final WatchMemory watchMemory;
    private final Caller caller;
    private final Kv kv;
    private final Timer timer;
    private final Runnable onAvailable;
    private final Queue<Queued> queue = new ArrayDeque<>(); // guarded by this, like the fields below
    private final Map<Long, Watcher> watchers = new HashMap<>();
    private final Set<Watcher> paused = new LinkedHashSet<>();
    private long queueBytes;
    private long nextId;
    private int creations;
    private CompletableFuture<?> lastCreation = CompletableFuture.completedFuture(null);
    private boolean closed;
    private boolean resumeScheduled;
    private @Nullable Progress progressRequest;

    /** Whether it has received events after a watcher was created. Such streams get memory first. */
    private boolean live;

    /**
     * Opens a stream.
     *
     * @param shared shared watchers
     * @param kv service of the members with the permissions of the client
     * @param timer for repeated requests
     * @param onAvailable called when there is a response
     */
    ClientWatches(SharedWatches shared, Caller caller, Kv kv, Timer timer, Runnable onAvailable) {
        this.shared = shared;
        this.watchMemory = shared.watchMemory();
        this.caller = caller;
        this.kv = kv;
        this.timer = timer;
        this.onAvailable = onAvailable;
    }

    /** Creates watchers one after another, because clients match the responses by their order. */
    @Override
    public void create(WatchCreateRequest request) {
        if (request.startRevision() < 0) {
            refuse(EtcdError.COMPACTED.text());
        } else if (request.range().isEmpty()) {
            refuse("");
        } else {
            synchronized (this) {
                long keyBytes = (long) request.range().key().length()
                        + request.range().end().length();
                long bytes = creations < CREATIONS_MAX
                        ? watchMemory.tryAddWatcher(keyBytes, watchers.size() + creations)
                        : 0;
                if (bytes > 0) {
                    creations++;
                    lastCreation = lastCreation
                            .thenCompose(before -> checkPermission(request.range()))
                            .thenCompose(header -> checkStart(request, header))
                            .handle((start, failure) -> created(request, bytes, start, failure));
                    return;
                }
            }
            refuse(EtcdError.REQUEST_TOO_MANY_REQUESTS.text());
        }
    }

    private void refuse(String reason) {
        offer(new WatchResponse(
                new ResponseHeader(0, 0, 0, 0), NO_WATCHER, true, true, 0, reason, false, Events.EMPTY));
    }

    /**
     * Reads the current revision with the permissions that the watcher needs. While no member can be reached, the read
     * is repeated: a client could not distinguish its failure from a missing permission.
     */
    private CompletableFuture<ResponseHeader> checkPermission(KeyRange range) {
        RangeRequest read = RangeRequest.builder(range.key().isEmpty() ? KeyRange.prefix(range.key()) : range)
                .serializable(true)
                .countOnly(true)
                .limit(1)
                .build();
        return kv.range(read)
                .handle((response, failure) -> {
                    if (failure == null) {
                        return CompletableFuture.completedFuture(response.header());
                    }
                    if (isClosed()
                            || !(EtcdException.causeOf(failure) instanceof EtcdException known)
                            || known.code() != StatusCode.UNAVAILABLE) {
                        return CompletableFuture.<ResponseHeader>failedFuture(failure);
                    }
                    CompletableFuture<ResponseHeader> later = new CompletableFuture<>();
                    timer.schedule(
                            () -> checkPermission(range).whenComplete((header, again) -> {
                                if (again == null) {
                                    later.complete(header);
                                } else {
                                    later.completeExceptionally(again);
                                }
                            }),
                            RETRY_MILLIS);
                    return later;
                })
                .thenCompose(result -> result);
    }

    private CompletableFuture<Start> checkStart(WatchCreateRequest request, ResponseHeader header) {
        long seen = request.startRevision() - 1;
        if (header.raftTerm() < JUMPED_TERM_MIN || seen <= 0 || seen == header.revision()) {
            return CompletableFuture.completedFuture(new Start(header, false));
        }
        return kv.range(countFirstKey(request.range())
                        .serializable(true)
                        .revision(seen)
                        .build())
                .handle((response, failure) -> new Start(header, failure != null));
    }

    private static RangeRequest.Builder countFirstKey(KeyRange range) {
        Bytes key = range.key().isEmpty() ? KeyRange.FROM_KEY : range.key();
        return RangeRequest.builder(KeyRange.single(key)).countOnly(true);
    }

    private @Nullable Void created(
            WatchCreateRequest request, long stateBytes, @Nullable Start start, @Nullable Throwable failure) {
        Watcher watcher;
        synchronized (this) {
            creations--;
            if (closed || start == null) {
                watchMemory.removeWatcher(stateBytes);
            }
            if (closed) {
                return null;
            }
            if (start == null) {
                watcher = null;
            } else {
                long id = request.watchId() > 0 && !watchers.containsKey(request.watchId())
                        ? request.watchId()
                        : freeId();
                watcher = new Watcher(id, request, start, stateBytes);
                watchers.put(id, watcher);
            }
        }
        if (watcher == null || start == null) {
            refuse(failure == null ? "" : FailureText.of(EtcdException.causeOf(failure)));
        } else {
            offer(new WatchResponse(start.header(), watcher.id, true, false, 0, "", false, Events.EMPTY));
            shared.join(watcher.target, watcher);
        }
        return null;
    }

    private long freeId() {
        while (watchers.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public void cancel(long watchId) {
        Watcher watcher;
        synchronized (this) {
            watcher = remove(watchId);
        }
        if (watcher != null) {
            watcher.open = false;
            shared.leave(watcher.target, watcher);
            offer(new WatchResponse(watcher.lastHeader, watchId, false, true, 0, "", false, Events.EMPTY));
        }
    }

    private synchronized @Nullable Watcher remove(long watchId) {
        Watcher watcher = watchers.remove(watchId);
        if (watcher != null) {
            watchMemory.removeWatcher(watcher.stateBytes);
            paused.remove(watcher);
            watcher.reserve(0);
        }
        return watcher;
    }

    /** Requests that come before the answer share a further one. */
    @Override
    public void requestProgress() {
        Progress fresh = new Progress();
        CompletableFuture<?> creation;
        synchronized (this) {
            if (progressRequest != null) {
                progressRequest.repeated = true;
                return;
            } else if (queueBytes > QUEUE_BYTES_MAX) {
                return;
            }
            progressRequest = fresh;
            creation = lastCreation;
        }
        creation.thenRun(fresh::start);
    }

    private void offer(WatchResponse response) {
        enqueue(response, null);
        onAvailable.run();
    }

    private synchronized void enqueue(WatchResponse response, @Nullable WatchBatch batch) {
        if (!closed) {
            queue.add(new Queued(response, batch));
            queueBytes += WatchMessages.sizeMax(response);
            watchMemory.take(
                    RESPONSE_BYTES + (batch != null && batch.holders().getAndIncrement() == 0 ? batch.bytes() : 0));
        }
    }

    private synchronized WatchResponse removeFirst() {
        Queued first = queue.remove();
        WatchBatch batch = first.batch;
        queueBytes -= WatchMessages.sizeMax(first.response);
        watchMemory.release(
                RESPONSE_BYTES + (batch != null && batch.holders().decrementAndGet() == 0 ? batch.bytes() : 0));
        return first.response;
    }

    @Override
    public synchronized long nextBytes() {
        Queued first = queue.peek();
        return first == null ? 0 : WatchMessages.sizeMax(first.response);
    }

    @Override
    public @Nullable WatchResponse poll() {
        WatchResponse next;
        synchronized (this) {
            next = queue.isEmpty() ? null : removeFirst();
            if (paused.isEmpty() || resumeScheduled) {
                return next;
            }
        }
        resume();
        return next;
    }

    private synchronized void pause(Watcher watcher, long bytes) {
        watcher.refusedBytes = bytes;
        paused.add(watcher);
        if (queue.isEmpty()) {
            resumeLater();
        }
    }

    /** Streams wait for different times, so that they do not all request events at once. */
    private synchronized void resumeLater() {
        if (!resumeScheduled && !closed) {
            resumeScheduled = true;
            Runnable retry = () -> {
                synchronized (this) {
                    resumeScheduled = false;
                }
                resume();
            };
            timer.schedule(retry, 1 + Math.floorMod(System.identityHashCode(this), RETRY_MILLIS));
        }
    }

    /** Once the client has read everything, lets those paused watchers continue whose next response fits. */
    private void resume() {
        List<Watcher> resumed = new ArrayList<>();
        synchronized (this) {
            if (!queue.isEmpty() || paused.isEmpty()) {
                return;
            }
            for (Watcher watcher : paused) {
                if (watchMemory.admits(watcher.refusedBytes, live)) {
                    watcher.reserve(live ? 0 : watcher.refusedBytes);
                    resumed.add(watcher);
                }
            }
            resumed.forEach(paused::remove);
            if (!paused.isEmpty()) {
                resumeLater();
            }
        }
        resumed.forEach(watcher -> shared.join(watcher.target, watcher));
    }

    @Override
    public void close() {
        List<Watcher> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(watchers.values());
            open.forEach(watcher -> remove(watcher.id));
            while (!queue.isEmpty()) {
                removeFirst();
            }
        }
        for (Watcher watcher : open) {
            watcher.open = false;
            shared.leave(watcher.target, watcher);
        }
    }

    /**
     * A progress request. It reads the revision of the store, and is answered when each watcher has all events up to
     * that. A member would not answer for a shared watcher that starts after the last write. Guarded by the stream.
     */
    private final class Progress {
        private final List<Watcher> asked = new ArrayList<>();
        private final Set<Watcher> behind = new LinkedHashSet<>();
        private ResponseHeader header = ResponseHeader.ofRevision(0);
        private long revision;
        private boolean repeated;

        void start() {
            synchronized (ClientWatches.this) {
                asked.addAll(watchers.values());
            }
            Watcher furthest = asked.stream()
                    .max(Comparator.comparingLong(Watcher::nextRevision))
                    .orElse(null);
            if (furthest == null) {
                end();
                return;
            }
            long next = furthest.nextRevision;
            RangeRequest read = countFirstKey(furthest.target.range()).build();
            kv.range(read).whenComplete((response, failure) -> {
                synchronized (ClientWatches.this) {
                    // A stream outlives its token. Without a read, any later revision has to do.
                    header = failure == null ? response.header() : furthest.lastHeader;
                    revision = failure == null ? header.revision() : next;
                    if (revision < next - 1) {
                        asked.clear(); // a watcher starts in the future, or the store was restored
                    }
                    behind.addAll(asked);
                }
                askMembers();
            });
        }

        /** Repeats itself, because a member drops the request while its watcher catches up. */
        private void askMembers() {
            List<Watcher> waiting;
            synchronized (ClientWatches.this) {
                behind.removeIf(watcher -> !watcher.open || watcher.nextRevision > revision);
                waiting = List.copyOf(behind);
            }
            if (waiting.isEmpty()) {
                end();
            } else {
                waiting.forEach(watcher -> shared.requestProgress(watcher.target, watcher));
                timer.schedule(this::askMembers, RETRY_MILLIS);
            }
        }

        /** Returns whether a watcher was the last one to reach the revision. */
        boolean reachedBy(Watcher watcher) {
            return watcher.nextRevision > revision && behind.remove(watcher) && behind.isEmpty();
        }

        void end() {
            synchronized (ClientWatches.this) {
                if (!equals(progressRequest)) {
                    return;
                }
                progressRequest = null;
                asked.removeIf(watcher -> !watcher.equals(watchers.get(watcher.id)));
                long common =
                        asked.stream().mapToLong(Watcher::nextRevision).min().orElse(0) - 1;
                if (!asked.isEmpty()
                        && asked.size() == watchers.size()
                        && asked.stream().allMatch(watcher -> watcher.lastHeader.revision() <= common)) {
                    report(NO_WATCHER, common);
                } else { // a client would resume a watcher that is ahead from the revision for all, and repeat events
                    asked.forEach(watcher -> report(watcher.id, watcher.nextRevision - 1));
                }
            }
            onAvailable.run();
            if (repeated) {
                timer.schedule(ClientWatches.this::requestProgress, 0); // the caller may hold the lock of a group
            }
        }

        private void report(long id, long reached) {
            ResponseHeader at = new ResponseHeader(header.clusterId(), header.memberId(), reached, header.raftTerm());
            enqueue(new WatchResponse(at, id, false, false, 0, "", false, Events.EMPTY), null);
        }
    }

    private final class Watcher implements Receiver {
        private final long id;
        private final WatchTarget target;
        private final boolean progress;
        private final long stateBytes;
        private final long createdRevision;
        private final long doubtfulStart; // 0 for none
        private volatile long nextRevision; // changed by one shared watcher at a time
        private volatile ResponseHeader lastHeader;
        private volatile boolean open = true;
        private long refusedBytes; // guarded by the stream
        private volatile long reservedBytes; // changed under the lock of the stream

        Watcher(long id, WatchCreateRequest request, Start start, long stateBytes) {
            ResponseHeader header = start.header();
            this.doubtfulStart = start.doubtful() ? request.startRevision() : 0;
            this.id = id;
            this.stateBytes = stateBytes;
            this.createdRevision = header.revision();
            this.target = WatchTarget.of(caller, request);
            this.progress = request.progressNotify();
            this.nextRevision = request.startRevision() > 0 ? request.startRevision() : header.revision() + 1;
            this.lastHeader = header;
        }

        /** Sets the room that is kept for its next response, so that only as many read history as have room. */
        void reserve(long bytes) {
            synchronized (ClientWatches.this) {
                watchMemory.take(bytes - reservedBytes);
                reservedBytes = bytes;
            }
        }

        @Override
        public long nextRevision() {
            return nextRevision;
        }

        @Override
        public boolean isLive() {
            return nextRevision > createdRevision;
        }

        @Override
        public boolean mayBeSkipped(long term) {
            return nextRevision == doubtfulStart || term > Math.max(JUMPED_TERM_MIN, lastHeader.raftTerm());
        }

        @Override
        public boolean isOpen() {
            return open;
        }

        @Override
        public boolean receive(WatchBatch batch) {
            boolean receives = take(batch);
            Progress answered;
            synchronized (ClientWatches.this) {
                answered = progressRequest != null && progressRequest.reachedBy(this) ? progressRequest : null;
            }
            if (answered != null) {
                answered.end();
            }
            return receives;
        }

        private boolean take(WatchBatch batch) {
            if (reservedBytes > 0) {
                reserve(0);
            }
            WatchResponse response = batch.response();
            if (response.canceled()) {
                remove(id);
                open = false;
                offer(addressed(response, Events.EMPTY));
                return false;
            }
            Events events = batch.eventsFrom(nextRevision);
            if (events.isEmpty()
                    && (!progress
                            || response.watchId() == NO_WATCHER // requested, maybe by another client
                            || batch.next() < nextRevision
                            || !response.events().isEmpty())) {
                nextRevision = Math.max(nextRevision, batch.next());
                return true;
            }
            synchronized (ClientWatches.this) {
                live |= batch.first() > createdRevision;
                if (queueBytes > QUEUE_BYTES_MAX
                        || !watchMemory.mayGrow(queueBytes, batch.bytes())
                        || (batch.holders().get() == 0 && !watchMemory.admits(batch.bytes(), live))) {
                    pause(this, batch.bytes());
                    return false;
                }
                nextRevision = Math.max(nextRevision, batch.next()); // with the events, or progress could overtake them
                lastHeader = response.header();
                enqueue(addressed(response, events), batch);
            }
            onAvailable.run();
            return true;
        }

        private WatchResponse addressed(WatchResponse response, Events events) {
            return new WatchResponse(
                    response.header(),
                    id,
                    false,
                    response.canceled(),
                    response.compactRevision(),
                    response.cancelReason(),
                    false,
                    events);
        }
    }
}
