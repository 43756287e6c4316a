/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import dev.quorate.api.model.ResponseHeader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Tracks watchers that have not received all events up to the accepted revision, and lets them catch up from the
 * history.
 *
 * <p>A watcher here is {@code LAGGING}, or {@code PARKED} while the queue of its stream is full. Several lagging
 * watchers share each {@link HistoryScan}. A watcher that has caught up moves to the index of synced watchers.
 *
 * <p>Guarded by the lock of the hub, except {@link #addStreamWithRoom}. Source: etcd v3.7.1,
 * {@code server/storage/mvcc/watchable_store.go}, {@code syncWatchers} and {@code syncVictims}.
 */
final class LaggingWatchers {
    /** Maximum number of watchers that share a scan. */
    private static final int SCAN_WATCHERS_MAX = 512;

    private final WatchSettings settings;
    private final ResponseSender sender;
    private final WatcherIndex synced;
    private final WatchMetrics metrics;

    /** Watchers in state {@code LAGGING}, the longest waiting first. The queues of their streams may be full. */
    private final Set<Watcher> lagging = new LinkedHashSet<>();

    /** Streams with a queue that was full and has room again. */
    private final Queue<HubStream> streamsWithRoom = new ConcurrentLinkedQueue<>();

    LaggingWatchers(WatchSettings settings, ResponseSender sender, WatcherIndex synced, WatchMetrics metrics) {
        this.settings = settings;
        this.sender = sender;
        this.synced = synced;
        this.metrics = metrics;
    }

    /** Adds a watcher that needs events from the history, starting at its next revision. */
    void add(Watcher watcher) {
        metrics.slowWatchers.increment();
        watcher.state = Watcher.State.LAGGING;
        lagging.add(watcher);
    }

    /** Adds a watcher that was synced until the queue of its stream was full. */
    void addParked(Watcher watcher) {
        metrics.slowWatchers.increment();
        park(watcher);
    }

    private void park(Watcher watcher) {
        watcher.state = Watcher.State.PARKED;
        watcher.stream.parked.add(watcher);
    }

    void remove(Watcher watcher) {
        if (watcher.state == Watcher.State.LAGGING) {
            lagging.remove(watcher);
        } else {
            watcher.stream.parked.remove(watcher);
        }
        metrics.slowWatchers.decrement();
    }

    /** Lets the parked watchers of a stream continue at the next scan. Thread-safe, needs no lock. */
    void addStreamWithRoom(HubStream stream) {
        streamsWithRoom.add(stream);
    }

    /** Returns whether the next scan has watchers to serve. */
    boolean isPending() {
        return !lagging.isEmpty() || !streamsWithRoom.isEmpty();
    }

    /**
     * Prepares the next scan, and cancels watchers that need compacted revisions.
     *
     * <p>The scan serves the watcher that has waited longest. Other watchers join if they need later revisions, or
     * revisions a little earlier. So watchers share scans whatever the order of their start revisions, and a watcher
     * that starts far back does not delay other watchers.
     *
     * @param history the history to read
     * @param lastRevision the last revision to read
     * @return the scan; empty if there is nothing to do
     */
    HistoryScan nextScan(WatchHistory history, long lastRevision) {
        resumeParked();
        List<Watcher> ready = takeReady(history.compactRevision());
        long start = Long.MAX_VALUE;
        for (Watcher watcher : ready) {
            if (watcher.nextRevision >= ready.get(0).nextRevision - settings.scanChangesMax() / 4) {
                start = Math.min(start, watcher.nextRevision);
            }
        }
        HistoryScan scan = new HistoryScan(history, settings, start, lastRevision);
        for (Watcher watcher : ready) {
            if (watcher.nextRevision >= start) {
                scan.add(watcher);
            }
        }
        return scan;
    }

    private void resumeParked() {
        for (HubStream stream = streamsWithRoom.poll(); stream != null; stream = streamsWithRoom.poll()) {
            stream.parked.forEach(watcher -> {
                watcher.state = Watcher.State.LAGGING;
                lagging.add(watcher);
            });
            stream.parked.clear();
        }
    }

    private List<Watcher> takeReady(long compactRevision) {
        List<Watcher> ready = new ArrayList<>();
        for (Iterator<Watcher> left = lagging.iterator(); left.hasNext() && ready.size() < SCAN_WATCHERS_MAX; ) {
            Watcher watcher = left.next();
            if (watcher.nextRevision < compactRevision) {
                left.remove();
                cancelCompacted(watcher, compactRevision);
            } else if (!watcher.stream.queue.hasRoom()) {
                left.remove();
                park(watcher);
            } else {
                ready.add(watcher);
            }
        }
        return ready;
    }

    /**
     * Sends the events of a scan.
     *
     * @param scan a scan that has been read
     * @param deliveredRevision revision of the response header
     * @param acceptedRevision watchers that need only later revisions are synced
     */
    void deliver(HistoryScan scan, long deliveredRevision, long acceptedRevision) {
        ResponseHeader header = sender.header(deliveredRevision);
        for (Watcher watcher : scan.watchers()) {
            // A watcher that needs only revisions after the end of the scan keeps its place in the order. Moved to the
            // end, it could be overtaken again and again.
            if (watcher.state == Watcher.State.LAGGING && watcher.nextRevision <= scan.endRevision()) {
                lagging.remove(watcher);
                if (!deliver(scan, watcher, header)) {
                    park(watcher);
                } else if (watcher.nextRevision > acceptedRevision) {
                    metrics.slowWatchers.decrement();
                    watcher.state = Watcher.State.SYNCED;
                    synced.add(watcher);
                } else {
                    lagging.add(watcher);
                }
            }
        }
    }

    /** Sends a watcher its events of a scan. Returns false if the queue had no room for all of them. */
    private boolean deliver(HistoryScan scan, Watcher watcher, ResponseHeader header) {
        for (EventBatches.Batch batch : scan.batchesFor(watcher)) {
            if (!sender.sendEvents(watcher, batch, header)) {
                watcher.nextRevision = batch.firstRevision();
                return false;
            }
        }
        watcher.nextRevision = scan.endRevision() + 1;
        return true;
    }

    /**
     * Cancels those watchers of a scan that need compacted revisions.
     *
     * @return whether there was such a watcher, or one that had been canceled before
     */
    boolean cancelCompacted(HistoryScan scan, long compactRevision) {
        boolean any = false;
        for (Watcher watcher : scan.watchers()) {
            if (watcher.state != Watcher.State.LAGGING || watcher.nextRevision < compactRevision) {
                any = true;
                if (lagging.remove(watcher)) {
                    cancelCompacted(watcher, compactRevision);
                }
            }
        }
        return any;
    }

    private void cancelCompacted(Watcher watcher, long compactRevision) {
        metrics.slowWatchers.decrement();
        metrics.watchers.decrement();
        watcher.state = Watcher.State.COMPACTED;
        sender.sendCompacted(watcher, compactRevision);
    }
}
