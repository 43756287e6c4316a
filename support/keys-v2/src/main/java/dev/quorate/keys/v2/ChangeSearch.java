/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the changes of several key ranges in the order of their revisions.
 *
 * <p>Each range has a watcher of its own, and a watcher that reads from history can be behind another one. So a change
 * is returned only after a progress notification, which confirms that all watchers have passed its revision. Usually it
 * comes at once.
 *
 * <p>Thread-safe; the caller requests one change at a time.
 */
final class ChangeSearch implements AutoCloseable {
    /** Number of revisions that are kept. Later ones are read again from history. */
    private static final int REVISIONS_MAX = 64;

    /** The member does not answer a progress request while a watcher is behind, so it is repeated. */
    private static final Executor LATER = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS, Runnable::run);

    /** Longest pause of a search that has found no memory. Searches pause for different times. */
    private static final int PAUSE_MILLIS_MAX = 400;

    /** Estimated size of a decoded event without its keys and values. */
    private static final int EVENT_BYTES = 256;

    private final Watches watches;
    private final WatchMemory watchMemory;
    private final List<KeyRange> ranges;

    // Guarded by this object.
    private @Nullable WatchStream stream;
    private @Nullable CompletableFuture<Changes> requested;
    private @Nullable RuntimeException failure;
    private boolean running;
    private boolean runAgain;
    private boolean closed;
    private boolean paused;
    private long heldBytes;

    // Used by one run at a time.
    private final TreeMap<Long, List<Event>> found = new TreeMap<>();
    private final Map<Long, Long> foundBytes = new HashMap<>();

    /** Size of the changes that were returned last. The caller holds them until it requests the next ones. */
    private long returnedBytes;

    private boolean returnedAny;
    private long nextRevision;
    private long completeRevision;
    private long droppedFrom = Long.MAX_VALUE;

    /**
     * Changes of one revision.
     *
     * @param events changes in the watched ranges, with previous values
     */
    record Changes(long revision, List<Event> events) {}

    ChangeSearch(Watches watches, WatchMemory watchMemory, List<KeyRange> ranges, long fromRevision) {
        this.watches = watches;
        this.watchMemory = watchMemory;
        this.ranges = ranges;
        this.nextRevision = fromRevision;
    }

    /** Returns the next revision with changes. Fails with {@code HISTORY_CLEARED} if it is compacted. */
    CompletableFuture<Changes> next() {
        CompletableFuture<Changes> result = new CompletableFuture<>();
        synchronized (this) {
            if (failure != null) {
                return CompletableFuture.failedFuture(failure);
            }
            requested = result;
        }
        run();
        return result;
    }

    private void run() {
        synchronized (this) {
            if (running) {
                runAgain = true;
                return;
            }
            running = true;
        }
        do {
            WatchStream source = source();
            if (source != null) {
                receive(source);
                answer(source);
            }
        } while (continues());
    }

    private synchronized boolean continues() {
        running = runAgain;
        runAgain = false;
        return running;
    }

    /** Returns the stream, and opens it first if needed; null if the search is closed or paused. */
    private @Nullable WatchStream source() {
        WatchStream opened;
        synchronized (this) {
            if (closed || paused || stream != null) {
                return stream;
            }
            opened = watches.open(this::run);
            stream = opened;
        }
        for (KeyRange range : ranges) {
            opened.create(new WatchCreateRequest(range, nextRevision, false, List.of(), true, 0, false));
        }
        return opened;
    }

    private void receive(WatchStream source) {
        for (WatchResponse response = source.poll(); response != null; response = source.poll()) {
            if (response.canceled()) {
                fail(response);
                return;
            }
            if (response.watchId() < 0) {
                completeRevision = Math.max(completeRevision, response.header().revision());
            }
            List<Bytes> encoded = response.events().encoded();
            long responseBytes = WatchMessages.sizeMax(response);
            for (int i = 0; i < encoded.size(); i++) {
                add(response.events().get(i), EVENT_BYTES + encoded.get(i).length(), responseBytes);
            }
        }
    }

    private void add(Event event, long bytes, long responseBytes) {
        long revision = event.kv().modRevision();
        if (revision < nextRevision || revision >= droppedFrom) {
            return;
        }
        if (!found.containsKey(revision)) {
            if (!found.isEmpty() && (found.size() >= REVISIONS_MAX || !watchMemory.mayGrow(held(), bytes))) {
                dropFrom(found.lastKey() < revision ? revision : found.higherKey(revision));
            }
            if (found.isEmpty() && !watchMemory.admits(responseBytes, returnedAny)) {
                dropFrom(revision);
            }
            if (revision >= droppedFrom) {
                return;
            }
        }
        found.computeIfAbsent(revision, first -> new ArrayList<>()).add(event);
        foundBytes.merge(revision, bytes, Long::sum);
        hold(bytes);
    }

    /** Discards the revisions from one on. They are read again from history. */
    private void dropFrom(long revision) {
        droppedFrom = revision;
        while (!found.isEmpty() && found.lastKey() >= revision) {
            hold(-Objects.requireNonNull(foundBytes.remove(found.lastKey())));
            found.pollLastEntry();
        }
    }

    private synchronized long held() {
        return heldBytes;
    }

    private synchronized void hold(long bytes) {
        if (!closed) {
            heldBytes += bytes;
            watchMemory.take(bytes);
        }
    }

    private void answer(WatchStream source) {
        CompletableFuture<Changes> result;
        synchronized (this) {
            result = requested;
            if (result == null) {
                return;
            }
            if (!found.isEmpty() && found.firstKey() <= completeRevision) {
                requested = null;
            }
        }
        hold(-returnedBytes);
        returnedBytes = 0;
        if (found.isEmpty()) {
            if (droppedFrom != Long.MAX_VALUE) {
                restart(source);
            }
        } else if (found.firstKey() <= completeRevision) {
            Map.Entry<Long, List<Event>> first = Objects.requireNonNull(found.pollFirstEntry());
            nextRevision = first.getKey() + 1;
            returnedBytes = Objects.requireNonNull(foundBytes.remove(first.getKey()));
            returnedAny = true;
            result.complete(new Changes(first.getKey(), first.getValue()));
        } else {
            source.requestProgress();
            LATER.execute(this::run);
        }
    }

    private void restart(WatchStream ended) {
        nextRevision = droppedFrom;
        droppedFrom = Long.MAX_VALUE;
        completeRevision = 0;
        synchronized (this) {
            stream = null;
            paused = true;
        }
        ended.close();
        resume();
    }

    private void resume() {
        synchronized (this) {
            if (!closed && !watchMemory.hasRoom(returnedAny)) {
                long millis = 1L + Math.floorMod(System.identityHashCode(this), PAUSE_MILLIS_MAX);
                CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run)
                        .execute(this::resume);
                return;
            }
            paused = false;
        }
        run();
    }

    private void fail(WatchResponse response) {
        RuntimeException cause = response.cancelReason().equals(EtcdError.REQUEST_TOO_MANY_REQUESTS.text())
                ? EtcdError.REQUEST_TOO_MANY_REQUESTS.exception()
                : response.cancelReason().equals(EtcdException.OUTVOTED)
                        ? EtcdException.outvoted()
                        : new KeyException(
                                KeyError.HISTORY_CLEARED,
                                "the requested history has been cleared [" + response.compactRevision() + "/"
                                        + nextRevision + "]",
                                response.header().revision());
        CompletableFuture<Changes> result;
        synchronized (this) {
            failure = cause;
            result = requested;
            requested = null;
        }
        close();
        if (result != null) {
            result.completeExceptionally(cause);
        }
    }

    @Override
    public void close() {
        WatchStream ended;
        synchronized (this) {
            hold(-heldBytes);
            closed = true;
            ended = stream;
            stream = null;
        }
        if (ended != null) {
            ended.close();
        }
    }
}
