/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.Differences;
import dev.quorate.migrate.TtlMode;
import dev.quorate.migrate.live.LiveTarget.Job;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Copies the keys of a running server with the v2 API and follows its changes.
 *
 * <ol>
 *   <li>Compares a listing of the source with the target, and refuses what it cannot copy. A dry run ends here.
 *   <li>Starts a thread that queues events, lists the source again and stores the differences.
 *   <li>Applies the events. The server keeps 1000 of them; if the copy falls behind, it lists the source again.
 *   <li>After {@link #stop}, stores the differences a last time, reads the target and compares it with that listing.
 * </ol>
 *
 * <p>The target holds the job and the position of the copy, so that another process can continue it. Listings omit
 * hidden nodes, so these are neither copied nor counted.
 */
@API(status = API.Status.STABLE)
public final class LiveCopy {
    /** Maximum number of keys in one transaction. */
    public static final int BATCH = 100;

    private static final int QUEUED_MAX = 10_000;
    private static final long POLL_MILLIS = 200;
    private static final long RETRY_MILLIS = 1_000;
    private static final int RETRIES_MAX = 60;
    private static final LiveEvent WAKE_UP = new LiveEvent("stop", new LiveNode(Bytes.EMPTY, null, 0, 0, Bytes.EMPTY));

    private final V2Cluster source;
    private final LiveTarget target;
    private final CopiedKeys copied;
    private final Bytes prefix;
    private final TtlMode ttl;
    private final BlockingQueue<LiveEvent> queue = new ArrayBlockingQueue<>(QUEUED_MAX);
    private final CountDownLatch stop = new CountDownLatch(1);
    private volatile @Nullable IOException failure;
    private @Nullable LiveReport report;
    private Differences differences = new Differences();
    private boolean mayOpen;
    private boolean losesAuth;
    private ObjLongConsumer<String> listed = (phase, keys) -> {};

    /** Directories with a TTL. The event of a file does not show the TTL of a directory above it. */
    private NavigableSet<Bytes> expiring = new TreeSet<>();

    /** The target contains all changes up to this index. */
    private long position;

    /**
     * Creates a copy.
     *
     * @param endpoints addresses of the members; user info becomes basic authentication
     * @param target receives the keys
     * @param prefix prefix of the keys to copy, with the leading slash; empty for all keys
     * @param ttl treatment of nodes with a TTL. While the copy runs, keys expire with their nodes; leases are granted
     *     when it is stopped
     * @throws IllegalArgumentException if an endpoint is not an HTTP URL, or no key of a listing can have the prefix
     */
    public LiveCopy(List<URI> endpoints, LiveTarget target, Bytes prefix, TtlMode ttl) {
        this(endpoints, null, target, prefix, ttl);
    }

    /**
     * Creates a copy like {@link #LiveCopy(List, LiveTarget, Bytes, TtlMode)}, with certificates of its own.
     *
     * @param tls context for {@code https} endpoints; if null, one with the trust store and the key store of the JVM
     */
    public LiveCopy(List<URI> endpoints, @Nullable SSLContext tls, LiveTarget target, Bytes prefix, TtlMode ttl) {
        String text = prefix.toUtf8();
        if (!text.isEmpty() && !text.startsWith("/")) {
            throw new IllegalArgumentException(
                    "the prefix " + KeyText.of(prefix) + " matches no key: v2 keys begin with a slash");
        }
        if (text.contains("/_")) {
            throw new IllegalArgumentException("the prefix " + KeyText.of(prefix)
                    + " matches only hidden keys, which a live copy does not carry: read them with a v2 client");
        }
        this.source = new V2Cluster(endpoints, tls);
        this.target = target;
        this.copied = new CopiedKeys(target);
        this.prefix = prefix;
        this.ttl = ttl;
    }

    /**
     * Sets the receiver of the progress of each listing of the source. It runs on the thread of the copy.
     *
     * @param listener receives the phase, {@code checking} or {@code copying}, and the number of keys read so far
     */
    public void onListing(ObjLongConsumer<String> listener) {
        listed = listener;
    }

    /**
     * Accepts a target without authentication for a source that has it. Such a copy is otherwise refused, because it
     * carries no users.
     */
    public void withoutAuth() {
        mayOpen = true;
    }

    /** Returns what the result of {@link #run} or {@link #dryRun} lacks or changes, as far as listings show it. */
    @API(status = API.Status.INTERNAL)
    public Differences differences() {
        return differences;
    }

    /** Ends the copy after a last comparison. Thread-safe. */
    public void stop() {
        stop.countDown();
        var _ = queue.offer(WAKE_UP); // if the queue is full, the copy is not waiting
    }

    /**
     * Performs the checks of {@link #run}, and counts the changes that it would make. Changes nothing.
     *
     * @throws IllegalArgumentException if {@link #run} would refuse the copy
     * @throws IOException if no endpoint answers
     */
    public LiveReport dryRun() throws IOException {
        Comparison planned = check();
        differences = planned.differences(ttl == TtlMode.LEASE, losesAuth);
        return planned.report(planned.changed(), planned.surplus().size());
    }

    /**
     * Copies until {@link #stop}.
     *
     * @param progress receives the index of the copy after the first listing and after each event
     * @return the index of the source that the copy has reached
     * @throws IllegalArgumentException if the target has other keys, belongs to another job, does not accept a key or
     *     lacks the authentication of the source; nothing was written then
     * @throws IllegalStateException if the source was replaced or the target was changed during the copy
     * @throws IOException if no endpoint answers
     * @throws InterruptedException if the thread is interrupted
     */
    public long run(LongConsumer progress) throws IOException, InterruptedException {
        long first = check().index() + 1;
        Thread follower = new Thread(() -> follow(first), "migrate-follower");
        follower.setDaemon(true);
        follower.start();
        try {
            synchronize(false);
            progress.accept(position);
            while (stop.getCount() > 0) {
                LiveEvent event = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
                if (event != null && !event.equals(WAKE_UP)) {
                    apply(event);
                    progress.accept(position);
                }
                IOException broken = failure;
                if (broken != null) {
                    throw broken;
                }
            }
            Comparison last = synchronize(ttl == TtlMode.LEASE);
            last.verify(target);
            differences = last.differences(ttl == TtlMode.LEASE, losesAuth);
            report = last.report(copied.stored(), copied.deleted());
            return position;
        } finally {
            follower.interrupt();
        }
    }

    /**
     * Returns the result of {@link #run}.
     *
     * @throws IllegalStateException if that method has not returned
     */
    public LiveReport report() {
        if (report == null) {
            throw new IllegalStateException("the copy is not complete");
        }
        return report;
    }

    /** Compares source and target without writing, and sets the position at which the copy continues. */
    private Comparison check() throws IOException {
        losesAuth = source.authEnabled() && !target.authEnabled();
        if (losesAuth && !mayOpen) {
            throw new IllegalArgumentException("the source has authentication enabled, and the copy would be open to"
                    + " every client; nothing was changed. A live copy carries no users: enable authentication in the"
                    + " new cluster and give --user, or add --with-auth=false to copy without it");
        }
        position = target.position();
        Job saved = target.job();
        copied.load();
        if (copied.keys().isEmpty()) {
            position = 0;
            saved = null;
        } else if (position < 0) {
            throw new IllegalArgumentException("the new cluster has the key "
                    + KeyText.of(copied.keys().first())
                    + " already: a live copy needs an empty target, or one that it has begun");
        }
        LargestBatch largest = new LargestBatch();
        Comparison planned = source.list(
                keys -> listed.accept("checking", keys),
                index -> new Comparison(index, position, prefix, copied, ttl, false, largest));
        Job job = new Job(source.cluster(), prefix, ttl);
        String conflict = conflict(saved, job, planned);
        if (conflict != null) {
            throw new IllegalArgumentException("the new cluster has a copy of another source: " + conflict
                    + "; to replace that copy, delete its keys first");
        }
        planned.flush();
        target.prepare(job, largest.puts);
        if (ttl == TtlMode.LEASE) {
            planned.expiringDirectories().stream()
                    .map(path -> path.concat(Bytes.utf8("/")))
                    .filter(path -> path.startsWith(prefix))
                    .findFirst()
                    .ifPresent(path -> target.prepare(job, List.of(new Put(path, Bytes.EMPTY, 0))));
        }
        if (!job.equals(saved) && copied.hasValues()) {
            position = 0; // the old position says nothing about the keys of this job
        }
        return planned;
    }

    /** Keeps the largest of the transactions, instead of storing them. */
    private static final class LargestBatch implements Consumer<List<Put>> {
        private List<Put> puts = List.of();

        @Override
        public void accept(List<Put> batch) {
            if (size(batch) > size(puts)) {
                puts = batch;
            }
        }

        private static long size(List<Put> batch) {
            return batch.stream().mapToLong(Comparison::size).sum();
        }
    }

    /**
     * Returns why the keys in the target are not from this source; null if they are. The id alone does not decide it:
     * etcd derives it from the peer URLs and the token, so clusters with default settings have the same id.
     */
    private @Nullable String conflict(@Nullable Job saved, Job job, Comparison planned) {
        if (saved != null
                && !(saved.cluster().equals(job.cluster()) && saved.prefix().equals(prefix))) {
            return "it is of the cluster " + saved.cluster() + " with the prefix " + KeyText.of(saved.prefix())
                    + ", not of " + job.cluster() + " with " + KeyText.of(prefix);
        }
        if (planned.index() < position) {
            return "it has reached the index " + position + ", and this source only " + planned.index();
        }
        Bytes old = planned.oldDifference(saved == null ? null : saved.ttl());
        if (old != null) {
            return "it differs in the key " + KeyText.of(old) + ", which has not changed in this source since then";
        }
        if (saved == null && copied.hasValues() && !copied.keys().isEmpty() && !planned.hasOldMatch()) {
            return "its position does not name a source, and it has no unchanged key of this one";
        }
        return null;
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
    private Comparison synchronize(boolean withLeases) throws IOException {
        Comparison comparison = source.list(keys -> listed.accept("copying", keys), index -> {
            if (index < position) {
                throw new IllegalStateException("the index of the source has gone back from " + position + " to "
                        + index + ": its data was replaced; the new cluster keeps its keys");
            }
            return new Comparison(index, position, prefix, copied, ttl, withLeases, puts -> copied.put(puts, position));
        });
        comparison.flush();
        copied.delete(comparison.surplus(), position, position);
        position = comparison.index();
        copied.put(List.of(), position);
        expiring = comparison.expiringDirectories();
        return comparison;
    }

    private void apply(LiveEvent event) throws IOException {
        LiveNode node = event.node();
        Bytes key = node.key();
        Bytes value = node.value();
        if (node.modifiedIndex() <= position || node.isHidden()) {
            return;
        }
        boolean expires = node.ttlSeconds() > 0;
        boolean changesSelection =
                ttl == TtlMode.DROP && event.isUpdate() && value == null && expires != expiring.contains(key);
        if (event.isGap() || (changesSelection && !isBelowExpiring(key))) {
            synchronize(false);
            return;
        }
        long before = position;
        position = node.modifiedIndex();
        if (event.isDeletion()) {
            expiring.remove(key);
            CopiedKeys.below(expiring, key).clear();
            copied.delete(copied.tree(key), before, position);
        } else if (value != null && isCopied(node) && !(ttl == TtlMode.DROP && isBelowExpiring(key))) {
            copied.put(List.of(new Put(key, value, 0)), position);
        } else {
            if (value == null && expires) {
                expiring.add(key);
            }
            if (copied.keys().contains(key)) { // a file that has got a TTL, or that a directory has replaced
                copied.delete(List.of(key), before, position);
            }
        }
    }

    private boolean isBelowExpiring(Bytes key) {
        for (int i = 1; i < key.length(); i++) {
            if (key.at(i) == '/' && expiring.contains(key.slice(0, i))) {
                return true;
            }
        }
        return false;
    }

    private boolean isCopied(LiveNode node) {
        return node.key().startsWith(prefix) && (ttl != TtlMode.DROP || node.ttlSeconds() == 0);
    }
}
