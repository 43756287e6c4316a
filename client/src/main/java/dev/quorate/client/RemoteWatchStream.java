/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchProgressRequest;
import dev.quorate.api.model.WatchRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.text.FailureText;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Watchers on one stream, which resume on any endpoint. They keep their ids, whatever ids the members choose.
 *
 * <p>One watcher is created at a time, because a refusal does not say which request it answers. Each creation and
 * resumption takes a turn among those of all streams, so that thousands of them do not look like a silent member.
 */
final class RemoteWatchStream extends Exchange implements WatchStream {
    /** Size of the queue from which no further response is read. */
    private static final long QUEUE_BYTES = 256 << 10;

    /** Wait for the first connection that a restart of the store could fit into. */
    private static final long RESTART_NANOS = 250_000_000;

    private static final long NO_ID = -1;

    private final Runnable onAvailable;
    private final Queue<Queued> responses = new ConcurrentLinkedQueue<>(); // for any thread, like the next three fields
    private final AtomicLong queuedBytes = new AtomicLong();
    private volatile boolean closed;
    private volatile boolean reportsResumptions;
    private final Deque<WatchRequest> requests = new ArrayDeque<>(); // of the caller, not yet answered or sent
    private final Map<Long, Watcher> watchers = new LinkedHashMap<>();
    private ResponseHeader header = ResponseHeader.ofRevision(0);
    private long nextId;
    private boolean progressWanted;
    private final long openedNanos = scheduler.nanos();
    private boolean wasReady;
    private long delayed; // number of the next creations that may have waited through an outage
    private Remote remote = new Remote();

    RemoteWatchStream(Calls calls, Runnable onAvailable) {
        super(calls, WatchMethods.WATCH, true);
        this.onAvailable = onAvailable;
    }

    @Override
    public void create(WatchCreateRequest request) {
        execute(() -> submit(request));
    }

    @Override
    public void cancel(long watchId) {
        execute(() -> {
            if (!cancelNow(watchId)) {
                submit(new WatchCancelRequest(watchId)); // its creation may be waiting
            }
        });
    }

    @Override
    public void requestProgress() {
        execute(() -> {
            if (!(requests.peekLast() instanceof WatchProgressRequest)) {
                submit(new WatchProgressRequest());
            }
        });
    }

    @Override
    public @Nullable WatchResponse poll() {
        Queued next = closed ? null : responses.poll();
        if (next == null) {
            return null;
        }
        if (queuedBytes.getAndAdd(-next.bytes) >= QUEUE_BYTES) {
            execute(this::pullIfRoom);
        }
        return next.response;
    }

    @Override
    public long nextBytes() {
        Queued next = responses.peek();
        return next == null ? 0 : next.bytes;
    }

    @Override
    public boolean reportResumptions() {
        reportsResumptions = true;
        return true;
    }

    @Override
    public boolean isResuming() {
        return !isAnswered();
    }

    @Override
    public void close() {
        closed = true;
        responses.clear();
        abort();
    }

    private void submit(WatchRequest request) {
        if (!closed) {
            requests.add(request);
            proceed();
        }
    }

    @Override
    long patienceNanos() {
        return remote.creating == null ? IDLE_NANOS : Math.min(super.patienceNanos(), IDLE_NANOS);
    }

    @Override
    boolean startsInTurn() {
        return true;
    }

    @Override
    void onReady() {
        remote = new Remote();
        boolean outage = wasReady
                || (scheduler.nanos() - openedNanos >= RESTART_NANOS
                        && calls.session().endpoints.hasConnectedSince(openedNanos));
        delayed = outage
                ? requests.stream().filter(WatchCreateRequest.class::isInstance).count()
                : 0;
        wasReady = true;
        remote.toResume.addAll(watchers.values());
        if (progressWanted && !(requests.peekLast() instanceof WatchProgressRequest)) {
            requests.add(new WatchProgressRequest());
        }
        proceedInTurn();
    }

    /** Keeps the turn only for a creation whose response does not wait for the caller's polls. */
    private void proceedInTurn() {
        proceed();
        if (remote.creating == null || remote.stalled) {
            endTurn();
        }
    }

    /** Serves the resumptions and then the requests, in order, until one has to wait. */
    private void proceed() {
        while (remote.creating == null) {
            WatchRequest request = requests.peek();
            if (isReady() && !remote.toResume.isEmpty()) {
                if (!takeTurn(this::proceedInTurn)) {
                    return;
                }
                Watcher watcher = remote.toResume.remove();
                if (watcher.equals(watchers.get(watcher.id))) {
                    sendCreation(watcher);
                }
            } else if (request == null) {
                return;
            } else if (request instanceof WatchCancelRequest cancel) {
                requests.remove();
                cancelNow(cancel.watchId());
            } else if (request instanceof WatchCreateRequest create
                    && create.watchId() != 0
                    && watchers.containsKey(create.watchId())) {
                requests.remove();
                emitEnd(NO_ID, true, "mvcc: duplicate watch ID provided on the WatchStream");
            } else if (!isReady()) {
                begin();
                return;
            } else if (request instanceof WatchCreateRequest create) {
                if (!takeTurn(this::proceedInTurn)) {
                    return;
                }
                sendCreation(new Watcher(create)); // the request stays until it is answered
            } else {
                progressWanted = true;
                remote.progressRequests++;
                write(requests.remove());
            }
        }
    }

    private void sendCreation(Watcher watcher) {
        WatchCreateRequest original = watcher.request;
        remote.creating = watcher;
        watcher.progressRequestsBefore = remote.progressRequests;
        watcher.fragments.clear();
        write(new WatchCreateRequest(
                original.range(),
                watcher.nextRevision,
                original.progressNotify(),
                original.filters(),
                original.prevKv(),
                0,
                true));
        if (canMove()) {
            awaitResponse(patienceNanos());
        }
    }

    private void write(WatchRequest request) {
        send(WatchMethods.WATCH.request().encode(request));
    }

    private boolean cancelNow(long id) {
        Watcher watcher = watchers.remove(id);
        if (watcher != null) {
            if (remote.byId.remove(watcher.remoteId, watcher) && isReady()) {
                write(new WatchCancelRequest(watcher.remoteId));
            }
            emitEnd(id, false, "");
        }
        return watcher != null;
    }

    @Override
    void onResponse(Bytes message) {
        WatchResponse response = WatchMethods.WATCH.response().decode(message);
        header = response.header();
        endTurn();
        Watcher creating = remote.creating;
        Watcher watcher = remote.byId.get(response.watchId());
        if (response.created() && response.canceled() && canLogIn(response.cancelReason())) {
            logInAgain(); // a stream keeps the token with which it was opened
            return;
        } else if (response.created() && creating != null) {
            onCreated(creating, response);
        } else if (watcher != null && !response.created()) {
            onEvents(watcher, response);
        } else if (response.watchId() == NO_ID && !response.created() && !response.canceled()) {
            onProgress(response);
        }
        remote.stalled = true;
        pullIfRoom();
    }

    private void pullIfRoom() {
        if (remote.stalled && queuedBytes.get() < QUEUE_BYTES) {
            remote.stalled = false;
            pull();
        }
    }

    private void onCreated(Watcher watcher, WatchResponse response) {
        remote.creating = null;
        watcher.remoteId = response.watchId();
        boolean resumed = watcher.created || delayed-- > 0;
        if (!watcher.created) {
            requests.remove();
            if (!response.canceled()) {
                register(watcher, response.header().revision());
            }
            emit(copy(response, watcher.id, true, response.events()));
        } else if (response.canceled() && watchers.remove(watcher.id, watcher)) {
            emit(copy(response, watcher.id, false, Events.EMPTY));
        }
        if (resumed && reportsResumptions && watcher.equals(watchers.get(watcher.id))) {
            emit(copy(response, watcher.id, true, Events.EMPTY));
        }
        if (!response.canceled()) {
            accepted();
            if (watcher.equals(watchers.get(watcher.id))) {
                remote.byId.put(watcher.remoteId, watcher);
            } else {
                write(new WatchCancelRequest(watcher.remoteId)); // it was canceled while it resumed
            }
        }
        proceed();
    }

    private void register(Watcher watcher, long revision) {
        watcher.created = true;
        watcher.id = watcher.request.watchId();
        if (watcher.id == 0) {
            do {
                watcher.id = nextId++;
            } while (watchers.containsKey(watcher.id));
        }
        watchers.put(watcher.id, watcher);
        if (watcher.nextRevision == 0) {
            watcher.nextRevision = revision + 1;
        }
    }

    private void onEvents(Watcher watcher, WatchResponse response) {
        Events events = response.events();
        if (response.fragment() || !watcher.fragments.isEmpty()) {
            watcher.fragments.addAll(events.encoded());
            if (response.fragment()) {
                return;
            }
            events = response.canceled() ? Events.EMPTY : Events.ofEncoded(watcher.fragments);
            watcher.fragments.clear();
        }
        // Before 3.5.22 and 3.6.2, a member of etcd that loads a snapshot sends events before the start revision.
        int old = 0;
        while (old < events.size() && events.get(old).kv().modRevision() < watcher.nextRevision) {
            old++;
        }
        if (old > 0) {
            events = Events.ofEncoded(events.encoded().subList(old, events.size()));
            if (events.isEmpty() && !response.canceled()) {
                return; // without events, it would count as progress
            }
        }
        if (response.canceled()) {
            watchers.remove(watcher.id);
            remote.byId.remove(watcher.remoteId);
        } else {
            // The header of a response with events can be ahead of them.
            watcher.reach(
                    events.isEmpty() ? header.revision() : events.getLast().kv().modRevision());
        }
        emit(copy(response, watcher.id, false, events));
    }

    /** The response does not speak for a watcher that was created after its request. Members may drop requests. */
    private void onProgress(WatchResponse response) {
        progressWanted = false;
        remote.progressResponses++;
        for (Watcher watcher : remote.byId.values()) {
            if (watcher.progressRequestsBefore < remote.progressResponses) {
                watcher.reach(response.header().revision());
            }
        }
        emit(response);
    }

    @Override
    void onFailure(EtcdException failure) {
        List<Long> ids = List.copyOf(watchers.keySet());
        List<WatchRequest> unanswered = List.copyOf(requests);
        watchers.clear();
        requests.clear();
        progressWanted = false;
        remote = new Remote();
        for (long id : ids) {
            emitEnd(id, false, FailureText.of(failure));
        }
        for (WatchRequest request : unanswered) {
            if (request instanceof WatchCreateRequest) {
                emitEnd(NO_ID, true, FailureText.of(failure));
            }
        }
    }

    private static WatchResponse copy(WatchResponse response, long id, boolean created, Events events) {
        return new WatchResponse(
                response.header(),
                id,
                created,
                response.canceled(),
                response.compactRevision(),
                response.cancelReason(),
                false,
                events);
    }

    private void emitEnd(long id, boolean created, String reason) {
        emit(new WatchResponse(header, id, created, true, 0, reason, false, Events.EMPTY));
    }

    private void emit(WatchResponse response) {
        if (!closed) {
            long bytes = 128;
            for (Bytes event : response.events().encoded()) {
                bytes += event.length();
            }
            queuedBytes.addAndGet(bytes);
            responses.add(new Queued(response, bytes));
            onAvailable.run();
        }
    }

    private record Queued(WatchResponse response, long bytes) {}

    /** State of the stream at the member of one attempt. */
    private static final class Remote {
        final Queue<Watcher> toResume = new ArrayDeque<>();
        final Map<Long, Watcher> byId = new HashMap<>();

        @Nullable
        Watcher creating;

        long progressRequests;
        long progressResponses;
        boolean stalled;
    }

    private static final class Watcher {
        final WatchCreateRequest request;
        final List<Bytes> fragments = new ArrayList<>();
        boolean created;
        long id = NO_ID;
        long remoteId;
        long nextRevision;
        long progressRequestsBefore;

        Watcher(WatchCreateRequest request) {
            this.request = request;
            this.nextRevision = request.startRevision();
        }

        void reach(long revision) {
            nextRevision = Math.max(nextRevision, revision + 1);
        }
    }
}
