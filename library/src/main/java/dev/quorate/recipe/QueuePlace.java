/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Follows one key of a {@link KeyQueue} until it is deleted, and reports when it is first. Thread-safe.
 *
 * <p>Near the front, one watcher gets all deletions of the queue in their order. It shows that the keys ahead are gone
 * while the own one exists, so a hand-over needs no request. Further back, a key watches only itself and one key ahead,
 * so that a deletion reaches few clients however many wait.
 */
final class QueuePlace {
    /** Most keys ahead of a key that is near the front. */
    static final int AHEAD_MAX = 8;

    /** Most holds are shorter, and need no watcher. It gets earlier deletions too, and a release notices them. */
    static final long WATCH_DELAY_NANOS = 20_000_000;

    private final Kv kv;
    private final ClaimPool pool;
    private final Attempts work;
    private final WorkLog log;
    private final Bytes name;
    private final KeyValue own;
    private final Consumer<RangeResponse> onFirst;
    private volatile boolean first;

    /**
     * Creates it.
     *
     * @param onFirst gets the key, with a revision at which it was first; called once at most
     */
    QueuePlace(
            Kv kv,
            ClaimPool pool,
            Attempts work,
            WorkLog log,
            Bytes name,
            KeyValue own,
            Consumer<RangeResponse> onFirst) {
        this.kv = kv;
        this.pool = pool;
        this.work = work;
        this.log = log;
        this.name = name;
        this.own = own;
        this.onFirst = onFirst;
    }

    /** Returns the request for the last keys up to a create revision, the latest first; 0 for the end of the queue. */
    static RangeRequest request(Bytes name, long createRevisionMax) {
        return RangeRequest.builder(KeyRange.prefix(KeyQueue.prefix(name)))
                .sort(SortTarget.CREATE, SortOrder.DESCEND)
                .createRevisions(0, createRevisionMax)
                .limit(AHEAD_MAX + 2)
                .build();
    }

    /** Starts from the response to a {@link #request} that ends at the own key. Completes when the place is lost. */
    CompletableFuture<Void> follow(RangeResponse read) {
        return watch(read).exceptionallyCompose(failure -> follow());
    }

    /** Like {@link #follow(RangeResponse)}, with a read of its own. Reads again whenever a watcher ends. */
    CompletableFuture<Void> follow() {
        return work.repeat(this::readAndWatch);
    }

    private CompletableFuture<Void> readAndWatch() {
        return work.track(kv.range(request(name, own.createRevision()))).thenCompose(this::watch);
    }

    private CompletableFuture<Void> watch(RangeResponse read) {
        List<KeyValue> keys = read.kvs();
        long revision = read.header().revision();
        if (keys.isEmpty()
                || !keys.get(0).key().equals(own.key())
                || keys.get(0).createRevision() != own.createRevision()
                || (first && keys.size() > 1)) { // a restore has brought back an earlier holder
            return CompletableFuture.completedFuture(null);
        } else if (keys.size() == 1) {
            CompletableFuture<Void> delay = work.after(WATCH_DELAY_NANOS);
            reportFirst(read.header(), revision);
            return delay.thenCompose(over -> work.track(pool.awaitDeletion(own.key(), revision)));
        }
        List<KeyValue> ahead = keys.subList(1, keys.size());
        ahead.stream().filter(key -> key.lease() == 0).findFirst().ifPresent(this::warnOfKeyWithoutLease);
        return ahead.size() > AHEAD_MAX
                ? watchFromBehind(ahead.get(AHEAD_MAX - 1), revision)
                : watchFront(ahead, read.header());
    }

    private CompletableFuture<Void> watchFront(List<KeyValue> ahead, ResponseHeader header) {
        Set<Bytes> remaining = new HashSet<>(ahead.stream().map(KeyValue::key).toList());
        return work.track(pool.watchDeletions(KeyQueue.prefix(name), header.revision(), (deleted, revision) -> {
            if (deleted.contains(own.key())) {
                return true;
            }
            remaining.removeAll(deleted);
            if (remaining.isEmpty()) {
                reportFirst(header, revision);
            }
            return false;
        }));
    }

    /** Reads again when the own key is deleted, or the one with which it would come near the front. */
    private CompletableFuture<Void> watchFromBehind(KeyValue marker, long revision) {
        CompletableFuture<Void> deleted = work.track(pool.awaitDeletion(own.key(), revision));
        CompletableFuture<Void> advanced = work.track(pool.awaitDeletion(marker.key(), revision));
        return CompletableFuture.anyOf(deleted, advanced)
                .whenComplete((done, failure) -> List.of(deleted, advanced).forEach(each -> each.cancel(false)))
                .thenCompose(done -> readAndWatch());
    }

    private void reportFirst(ResponseHeader header, long revision) {
        if (!first) {
            first = true;
            ResponseHeader then =
                    new ResponseHeader(header.clusterId(), header.memberId(), revision, header.raftTerm());
            onFirst.accept(new RangeResponse(then, KeyValues.of(List.of(own)), false, 1));
        }
    }

    private void warnOfKeyWithoutLease(KeyValue key) {
        log.warn(
                "waits for the key " + WorkLog.quote(key.key().toUtf8())
                        + ", which has no lease and never expires; use a name without other keys below it, or export and delete that key");
    }
}
