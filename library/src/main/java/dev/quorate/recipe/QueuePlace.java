/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Follows one key of a {@link KeyQueue} until it is lost, or its {@link Role} is granted. Thread-safe.
 *
 * <p>Near the front, one watcher gets all deletions of the queue in their order. It shows that the keys ahead are gone
 * while the own one exists, so a hand-over needs no request. Further back, a key watches only itself and one key ahead,
 * so that a deletion reaches few clients however many wait. Only a permit behind permits has no such key, because any
 * of them may be the one to leave.
 *
 * <p>The watcher alone cannot prove that the key still exists. Its events may arrive late, so a key that is granted
 * after a long wait is read once more. Also, a restore of the cluster can remove the key but keep its lease, and a
 * watcher behind a proxy does not notice the restore. So the key is read as often as its lease is renewed.
 */
final class QueuePlace {
    /** Most keys ahead of a lock's key that is near the front. */
    static final int AHEAD_MAX = 8;

    /** The same for a reader, ahead of which many others may hold. */
    private static final int READERS_AHEAD_MAX = 64;

    /** Age up to which a read of the own key confirms a turn. */
    private static final long RECENT_NANOS = 100_000_000;

    /** A key far behind reads the whole queue at each third check, which is once per TTL. */
    private static final int CHECKS_PER_READ = 3;

    /**
     * A grant.
     *
     * @param key the key, with a revision at which it was granted
     * @param readRevision of the last read of the key
     */
    record Grant(RangeResponse key, long readRevision) {}

    final CompletableFuture<Grant> granted = new CompletableFuture<>();

    private final Services services;
    private final ClaimPool pool;
    private final Attempts work;
    private final Bytes name;
    private final KeyValue own;
    private final Role role;
    private volatile boolean behind;

    /** The owner cancels the work after the grant. */
    QueuePlace(Services services, ClaimPool pool, Attempts work, Bytes name, KeyValue own) {
        this.services = services;
        this.pool = pool;
        this.work = work;
        this.name = name;
        this.own = own;
        role = Role.of(own.key());
    }

    /** Returns the request for the last keys up to a create revision, the latest first; 0 for the end of the queue. */
    static RangeRequest request(Bytes name, Role role, long createRevisionMax) {
        return new Participants(name).request(SortOrder.DESCEND, createRevisionMax, aheadMax(role) + 2);
    }

    private static long aheadMax(Role role) {
        return role.equals(Role.READ) ? READERS_AHEAD_MAX : role.limit() - 1 + AHEAD_MAX;
    }

    /**
     * Returns the participants of a {@link #request} from its response, and for a reader all up to one that is none.
     */
    static CompletableFuture<RangeResponse> complete(
            Services services, Bytes name, Role role, RangeRequest request, RangeResponse page) {
        Participants participants = new Participants(name);
        return participants.complete(services, request, page).thenCompose(found -> {
            if (found.kvs().size() < request.limit() || !role.isGranted(found.kvs())) {
                return CompletableFuture.completedFuture(found);
            }
            return read(
                    services,
                    name,
                    role,
                    participants.request(SortOrder.DESCEND, request.maxCreateRevision(), 8 * request.limit()));
        });
    }

    static CompletableFuture<RangeResponse> read(Services services, Bytes name, Role role, RangeRequest request) {
        return services.kv().range(request).thenCompose(page -> complete(services, name, role, request, page));
    }

    /**
     * Completes when the place is lost.
     *
     * @param read the participants of a {@link #request} that ends at the own key
     */
    CompletableFuture<Void> follow(RangeResponse read, long checkNanos) {
        CompletableFuture<Void> gone = watch(read).exceptionallyCompose(failure -> work.repeat(this::readAndWatch));
        if (!granted.isDone()) {
            checkAfter(checkNanos, 1, gone);
        }
        return gone;
    }

    /** Reads the queue for a key that was granted. A restore can bring back an earlier holder, and then it is empty. */
    CompletableFuture<RangeResponse> confirm() {
        return readQueue()
                .thenApply(read -> !read.kvs().isEmpty() && role.isGranted(ahead(read))
                        ? read
                        : new RangeResponse(read.header(), KeyValues.EMPTY, false, 0));
    }

    /** No event shows that the lease of an overwritten key has ended. */
    private void checkAfter(long nanos, long count, CompletableFuture<Void> gone) {
        var _ = work.after(nanos).thenRun(() -> {
            checkAfter(nanos, count + 1, gone);
            boolean whole = !behind || count % CHECKS_PER_READ == 0;
            var _ = work.once(() -> whole ? readQueue() : services.kv().range(RangeRequest.of(own.key())), nanos)
                    .thenAccept(read -> {
                        if (!endsAtOwnKey(read)) {
                            gone.complete(null);
                        } else if (whole && role.isGranted(ahead(read))) {
                            reportFirst(read.header(), read.header().revision());
                        }
                    });
        });
    }

    /** Returns the keys ahead of the own one, the nearest first. */
    private static List<KeyValue> ahead(RangeResponse read) {
        return read.kvs().subList(1, read.kvs().size());
    }

    private boolean endsAtOwnKey(RangeResponse read) {
        return !read.kvs().isEmpty()
                && read.kvs().get(0).key().equals(own.key())
                && read.kvs().get(0).createRevision() == own.createRevision()
                && read.kvs().get(0).lease() == own.lease();
    }

    private CompletableFuture<Void> readAndWatch() {
        return work.track(readQueue()).thenCompose(this::watch);
    }

    private CompletableFuture<RangeResponse> readQueue() {
        return read(services, name, role, request(name, role, own.createRevision()));
    }

    private CompletableFuture<Void> watch(RangeResponse read) {
        long revision = read.header().revision();
        if (!endsAtOwnKey(read)) {
            return CompletableFuture.completedFuture(null);
        }
        List<KeyValue> ahead = ahead(read);
        behind = ahead.size() > aheadMax(role);
        if (role.isGranted(ahead)) {
            reportFirst(read.header(), revision);
            return new CompletableFuture<>();
        }
        role.requireOneLimit(ahead);
        return behind ? watchFromBehind(ahead, revision) : watchFront(ahead, read.header());
    }

    private CompletableFuture<Void> watchFront(List<KeyValue> ahead, ResponseHeader header) {
        List<KeyValue> remaining = new ArrayList<>(ahead);
        long readNanos = work.nanos();
        AtomicBoolean unconfirmed = new AtomicBoolean();
        ClaimPool.Listener listener = (deleted, revision) -> {
            if (deleted.contains(own.key())) {
                return true;
            } else if (remaining.removeIf(key -> deleted.contains(key.key())) && role.isGranted(remaining)) {
                if (work.nanos() - readNanos > RECENT_NANOS) {
                    unconfirmed.set(true);
                } else {
                    reportFirst(header, revision);
                }
            }
            return unconfirmed.get();
        };
        return work.track(pool.watchDeletions(KeyQueue.prefix(name), header.revision(), listener))
                .thenCompose(last -> unconfirmed.get() ? readAndWatch() : CompletableFuture.completedFuture(null));
    }

    /** Reads again when the own key is deleted, or one ahead without whose deletion it cannot be granted. */
    private CompletableFuture<Void> watchFromBehind(List<KeyValue> ahead, long revision) {
        CompletableFuture<Void> deleted = work.track(pool.awaitDeletion(own.key(), revision));
        CompletableFuture<Void> advanced = work.track(awaitAdvance(ahead, revision));
        return CompletableFuture.anyOf(deleted, advanced)
                .whenComplete((done, failure) -> List.of(deleted, advanced).forEach(each -> each.cancel(false)))
                .thenCompose(done -> readAndWatch());
    }

    private CompletableFuture<Void> awaitAdvance(List<KeyValue> ahead, long revision) {
        Optional<KeyValue> marker = role.limit() == 1
                ? Optional.of(ahead.get(AHEAD_MAX - 1)) // with its deletion, the own key comes near the front
                : ahead.stream().filter(key -> !role.isRoleOf(key)).findFirst();
        if (marker.isPresent()) {
            return pool.awaitDeletion(marker.get().key().compact(), revision);
        }
        Set<Bytes> nearest =
                ahead.stream().limit(role.limit()).map(KeyValue::key).collect(Collectors.toSet());
        return pool.watchDeletions(
                KeyQueue.prefix(name), revision, (deleted, _) -> !Collections.disjoint(nearest, deleted));
    }

    private void reportFirst(ResponseHeader header, long revision) {
        ResponseHeader then = new ResponseHeader(header.clusterId(), header.memberId(), revision, header.raftTerm());
        granted.complete(new Grant(new RangeResponse(then, KeyValues.of(List.of(own)), false, 1), header.revision()));
    }
}
