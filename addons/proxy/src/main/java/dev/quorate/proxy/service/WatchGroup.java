/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.text.FailureText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Receivers with the same target. They share one watcher at a member, a {@link Feed}. A receiver that needs older
 * events than the feed will report gets a second one, and both are merged once they have reached the same revision. A
 * receiver does not join a feed that reads older history, because it would wait for all of that. Thread-safe.
 *
 * <p>With the log in a database, members cancel a watcher that continues after a lost revision, but not an earlier one.
 * So a receiver that may have seen such a revision gets a feed that starts exactly where the receiver does.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/watch_broadcasts.go}.
 */
final class WatchGroup {
    private static final long RECONNECT_MILLIS = 100;
    private static final long RECONNECT_MILLIS_MAX = 1000;

    private final WatchTarget target;
    private final Upstream upstream;
    private final Timer timer;
    private final ProxyMetrics metrics;
    private final List<Feed> feeds = new ArrayList<>(); // guarded by this, like the state of the feeds

    WatchGroup(WatchTarget target, Upstream upstream, Timer timer, ProxyMetrics metrics) {
        this.target = target;
        this.upstream = upstream;
        this.timer = timer;
        this.metrics = metrics;
    }

    synchronized void join(Receiver receiver) {
        join(receiver, receiver.mayBeSkipped(0));
    }

    private void join(Receiver receiver, boolean exactly) {
        if (!receiver.isOpen()) {
            return;
        }
        Feed latest = feeds.stream()
                .filter(feed -> feed.nextRevision <= receiver.nextRevision())
                .filter(feed -> (feed.live && !exactly) || feed.nextRevision == receiver.nextRevision())
                .max(Comparator.comparingLong(feed -> feed.nextRevision))
                .orElse(null);
        if (latest != null) {
            latest.receivers.add(receiver);
            return;
        }
        Feed feed = new Feed(receiver.nextRevision(), receiver.isLive());
        feed.receivers.add(receiver);
        feeds.add(feed);
        feed.connect();
    }

    synchronized void leave(Receiver receiver) {
        for (Feed feed : List.copyOf(feeds)) {
            feed.receivers.remove(receiver);
            feed.closeIfUnused();
        }
    }

    /** Asks the member how far the feed of a receiver has come. */
    synchronized void requestProgress(Receiver receiver) {
        for (Feed feed : List.copyOf(feeds)) {
            if (feed.handle != null && feed.receivers.contains(receiver)) {
                feed.handle.requestProgress();
            }
        }
    }

    synchronized boolean isEmpty() {
        return feeds.isEmpty();
    }

    /** Returns how many receivers need no watcher of their own. */
    synchronized int shared() {
        return feeds.stream().mapToInt(feed -> feed.receivers.size() - 1).sum();
    }

    /** A watcher at a member. Reconnects after a failure, and continues with the first event that is missing. */
    private final class Feed implements Upstream.Responses {
        private final List<Receiver> receivers = new ArrayList<>();
        private long nextRevision;
        private boolean live;
        private int failures;
        private boolean closed;
        private Upstream.@Nullable Handle handle;

        Feed(long nextRevision, boolean live) {
            this.live = live;
            this.nextRevision = nextRevision;
        }

        void connect() {
            synchronized (WatchGroup.this) {
                if (!closed) {
                    handle = upstream.watch(target.caller(), target.from(nextRevision), this);
                }
            }
        }

        @Override
        public void onResponse(WatchResponse response) {
            synchronized (WatchGroup.this) {
                failures = 0;
                splitOffLaterReceivers(response);
                if (closed || (response.created() && !response.canceled())) {
                    return;
                }
                WatchBatch batch = WatchBatch.of(response);
                if (receivers.size() > 1) {
                    metrics.shared(receivers.size() - 1);
                }
                receivers.removeIf(receiver -> !receiver.receive(batch));
                nextRevision = Math.max(nextRevision, batch.next());
                if (response.canceled()) {
                    receivers.clear();
                }
                merge();
                closeIfUnused();
            }
        }

        /** Moves a receiver that starts later to a feed of its own, if the member might answer it differently. */
        private void splitOffLaterReceivers(WatchResponse response) {
            List<Receiver> moved = receivers.stream()
                    .filter(receiver -> needsOwnFeed(receiver, response))
                    .toList();
            if (!moved.isEmpty()) {
                receivers.removeAll(Set.copyOf(moved));
            }
            moved.forEach(receiver -> join(receiver, true));
            closeIfUnused();
        }

        private boolean needsOwnFeed(Receiver receiver, WatchResponse response) {
            if (receiver.nextRevision() <= nextRevision) {
                return false;
            } else if (response.compactRevision() > 0) { // the compaction that ends this feed may spare the receiver
                return receiver.nextRevision() >= response.compactRevision();
            }
            return receiver.mayBeSkipped(response.header().raftTerm());
        }

        /** Moves the receivers to another feed that will report the same events from now on. */
        private void merge() {
            for (Feed other : feeds) {
                if (other != this && other.nextRevision == nextRevision) {
                    other.receivers.addAll(receivers);
                    other.live |= live;
                    receivers.clear();
                    return;
                }
            }
        }

        void closeIfUnused() {
            if (receivers.isEmpty() && !closed) {
                closed = true;
                feeds.remove(this);
                if (handle != null) {
                    handle.run();
                }
            }
        }

        /** As etcd's client, reconnects only after failures of a member or a connection. */
        @Override
        public void onEnd(Throwable cause) {
            StatusCode code = cause instanceof EtcdException known ? known.code() : StatusCode.UNAVAILABLE;
            if (code == StatusCode.UNAVAILABLE || code == StatusCode.INTERNAL) {
                long delay;
                synchronized (WatchGroup.this) {
                    delay = Math.min(RECONNECT_MILLIS_MAX, RECONNECT_MILLIS * failures);
                    failures++;
                }
                timer.schedule(this::connect, delay);
            } else {
                onResponse(new WatchResponse(
                        new ResponseHeader(0, 0, 0, 0), 0, false, true, 0, FailureText.of(cause), false, Events.EMPTY));
            }
        }
    }
}
