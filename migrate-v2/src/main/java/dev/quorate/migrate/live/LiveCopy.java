/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.migrate.TtlMode;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Copies the keys of a running server with the v2 API and follows its changes.
 *
 * <pre>
 * follower thread   waits for events and queues them, from before the first listing on
 * calling thread    lists all files, stores them, then applies the queued events that are newer than the listing
 * </pre>
 *
 * <p>The server keeps 1000 events. If the copy falls behind, it lists all files again and stores the differences. The
 * target holds the position of the copy, so that another process can continue it. After {@link #stop}, the copy lists
 * the files a last time; it then contains all earlier writes.
 */
@API(status = API.Status.EXPERIMENTAL)
public final class LiveCopy {
    /** Maximum number of keys in one transaction. */
    public static final int BATCH = 100;

    private static final int QUEUED_MAX = 10_000;
    private static final int BATCH_BYTES = 1 << 20; // a server accepts requests of 1.5 MiB
    private static final long POLL_MILLIS = 200;
    private static final long RETRY_MILLIS = 1_000;
    private static final int RETRIES_MAX = 60;

    private final V2Source source;
    private final LiveTarget target;
    private final Bytes prefix;
    private final TtlMode ttl;
    private final BlockingQueue<LiveEvent> queue = new ArrayBlockingQueue<>(QUEUED_MAX);
    private final CountDownLatch stop = new CountDownLatch(1);
    private volatile @Nullable IOException failure;
    private long position;

    /**
     * Creates a copy.
     *
     * @param endpoints addresses of the members; user info becomes basic authentication
     * @param target receives the keys
     * @param prefix prefix of the keys to copy, with the leading slash; empty for all keys
     * @param ttl treatment of nodes with a TTL. While the copy runs, keys expire with their nodes; leases are granted
     *     when it is stopped
     */
    public LiveCopy(List<URI> endpoints, LiveTarget target, Bytes prefix, TtlMode ttl) {
        this.source = new V2Source(endpoints);
        this.target = target;
        this.prefix = prefix;
        this.ttl = ttl;
    }

    /** Ends the copy after a last comparison. Thread-safe. */
    public void stop() {
        stop.countDown();
    }

    /**
     * Copies until {@link #stop}.
     *
     * @param progress receives the index of the copy after each transaction
     * @return the index of the source that the copy has reached
     * @throws IOException if no endpoint answers
     * @throws InterruptedException if the thread is interrupted
     */
    public long run(LongConsumer progress) throws IOException, InterruptedException {
        position = target.position();
        if (position < 0) {
            target.forEachKey(key -> {
                throw new IllegalArgumentException("the new cluster has the key " + key.toUtf8()
                        + " already: a live copy needs an empty target, or one that it has begun");
            });
            position = 0;
            target.put(List.of(), position);
        }
        long first = source.index() + 1;
        Thread follower = new Thread(() -> follow(first), "migrate-follower");
        follower.setDaemon(true);
        follower.start();
        try {
            synchronize(false);
            progress.accept(position);
            while (stop.getCount() > 0) {
                LiveEvent event = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (event != null) {
                    apply(event);
                    progress.accept(position);
                }
                IOException broken = failure;
                if (broken != null) {
                    throw broken;
                }
            }
            synchronize(ttl == TtlMode.LEASE);
            return position;
        } finally {
            follower.interrupt();
        }
    }

    /** Queues all events. Retries for a minute if no endpoint answers, for example while a member restarts. */
    private void follow(long first) {
        long next = first;
        int failures = 0;
        try {
            while (stop.getCount() > 0) {
                try {
                    LiveEvent event = source.next(next);
                    failures = 0;
                    if (event != null) {
                        queue.put(event);
                        next = event.node().modifiedIndex() + 1;
                    }
                } catch (IOException e) {
                    if (++failures > RETRIES_MAX) {
                        failure = e;
                        return;
                    }
                    stop.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the copy has ended
        }
    }

    /** Makes the target equal to a listing of the source. */
    private void synchronize(boolean withLeases) throws IOException {
        Set<Bytes> listed = new HashSet<>();
        Batch puts = new Batch(position);
        long index = source.list(file -> {
            Bytes value = file.value();
            if (value != null && isCopied(file)) {
                listed.add(file.key());
                boolean leased = withLeases && file.ttlSeconds() > 0;
                if (file.modifiedIndex() > position || leased) {
                    puts.add(new Put(file.key(), value, leased ? file.ttlSeconds() : 0));
                }
            }
        });
        puts.write();
        List<Bytes> deleted = new ArrayList<>();
        target.forEachKey(key -> {
            if (!listed.contains(key)) {
                deleted.add(key);
            }
        });
        for (Bytes key : deleted) {
            target.delete(List.of(KeyRange.single(key)), position);
        }
        position = Math.max(index, position);
        target.put(List.of(), position);
    }

    /** Keys of a listing, which are stored in transactions of bounded size. */
    private final class Batch {
        private final long before;
        private final List<Put> puts = new ArrayList<>();
        private long bytes;

        Batch(long before) {
            this.before = before;
        }

        void add(Put put) {
            int size = put.key().length() + put.value().length();
            if (puts.size() == BATCH || (bytes + size > BATCH_BYTES && !puts.isEmpty())) {
                write();
            }
            puts.add(put);
            bytes += size;
        }

        void write() {
            target.put(List.copyOf(puts), before);
            puts.clear();
            bytes = 0;
        }
    }

    private void apply(LiveEvent event) throws IOException {
        LiveNode node = event.node();
        Bytes value = node.value();
        if (event.isGap()) {
            synchronize(false);
        } else if (node.modifiedIndex() > position) {
            position = node.modifiedIndex();
            if (!event.isDeletion() && value != null && isCopied(node)) {
                target.put(List.of(new Put(node.key(), value, 0)), position);
            } else if (!node.isHidden()) {
                delete(node.key());
            }
        }
    }

    /** Deletes a file, or a directory with its content. */
    private void delete(Bytes key) {
        Bytes below = key.concat(Bytes.utf8("/"));
        if (key.startsWith(prefix)) {
            target.delete(List.of(KeyRange.single(key), KeyRange.prefix(below)), position);
        } else if (prefix.startsWith(below)) {
            target.delete(List.of(KeyRange.prefix(prefix)), position);
        }
    }

    private boolean isCopied(LiveNode file) {
        return !file.isHidden() && file.key().startsWith(prefix) && (ttl != TtlMode.DROP || file.ttlSeconds() == 0);
    }
}
