/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a reader of a range has seen of a store's history. The API has no id of a history, and a restore usually keeps
 * the cluster id, so the reader asks whether the store still has these facts. The reads are linearizable, so a member
 * that lags cannot contradict them.
 *
 * <p>A watch therefore misses a restore if the restored store has the same cluster id, has reached the watch's
 * revision, and contains the last change that the watch delivered. A view misses it if, in addition, the prefix has as
 * many keys at the view's revision as the view has, and the first 100 of them have the same revisions.
 *
 * @param clusterId 0 if unknown
 * @param revision a revision that the store has reached; the reader knows all changes of the range up to it
 * @param last the latest of these changes, if the reader has seen one
 */
record HistoryMark(long clusterId, long revision, @Nullable Event last) {
    private static final int COMPARED_KEYS = 100;

    HistoryMark after(List<Event> events, long reached) {
        if (events.isEmpty()) {
            return new HistoryMark(clusterId, reached, last);
        }
        Event latest = events.getLast();
        // Nested transactions can create and delete a key in one revision, which no read shows.
        boolean invisible = latest.type() == EventType.DELETE
                && events.stream().anyMatch(each -> each.type() == EventType.PUT && isSame(each.kv(), latest.kv()));
        return new HistoryMark(clusterId, reached, invisible ? null : latest);
    }

    private static boolean isSame(KeyValue one, KeyValue other) {
        return one.modRevision() == other.modRevision() && one.key().equals(other.key());
    }

    /** Throws {@link HistoryReplaced} for a header of another cluster. A proxy may leave the id out. */
    void requireCluster(ResponseHeader header) {
        if (clusterId != 0 && header.clusterId() != 0 && header.clusterId() != clusterId) {
            throw new HistoryReplaced("its cluster id is now " + Long.toHexString(header.clusterId()));
        }
    }

    /**
     * Fails with {@link HistoryReplaced} if the store lacks the revision or the last change, or as a read does. Each
     * read takes a turn. Canceling the result cancels the reads.
     *
     * @param keys a copy of the range, which is compared too
     */
    CompletableFuture<Void> check(Kv kv, Turns turns, KeyRange range, @Nullable KeyTree keys) {
        Attempts sent = new Attempts(turns.scheduler, false, new WorkLog(turns.scheduler, null));
        Reader reader = request -> sent.track(turns.read(() -> kv.range(request)));
        CompletableFuture<Void> result = keys == null ? check(reader, range) : check(reader, range, keys);
        var _ = result.whenComplete((_, _) -> sent.cancel());
        return result;
    }

    private interface Reader {
        CompletableFuture<RangeResponse> range(RangeRequest request);
    }

    private CompletableFuture<Void> check(Reader kv, KeyRange range) {
        if (last == null) {
            return expect(
                    kv, RangeRequest.builder(KeyRange.single(range.key())).countOnly(true), revision, any -> true);
        }
        KeyValue pair = last.kv();
        KeyRange key = KeyRange.single(pair.key());
        if (last.type() == EventType.PUT) {
            return expect(
                    kv,
                    RangeRequest.builder(key),
                    revision,
                    found -> found.kvs().contains(pair));
        }
        return CompletableFuture.allOf(
                expect(kv, RangeRequest.builder(key).countOnly(true), revision, found -> found.count() == 0),
                expect(kv, RangeRequest.builder(key).countOnly(true), pair.modRevision() - 1, was -> was.count() == 1));
    }

    /** Also compares a copy of the range: the number of keys, and the names and revisions of the first ones. */
    private CompletableFuture<Void> check(Reader kv, KeyRange range, KeyTree keys) {
        Predicate<RangeResponse> same = found -> found.count() == keys.size()
                && IntStream.range(0, found.kvs().size())
                        .allMatch(i -> isSame(found.kvs().get(i), keys.at(i)));
        return CompletableFuture.allOf(
                check(kv, range),
                expect(kv, RangeRequest.builder(range).keysOnly(true).limit(COMPARED_KEYS), revision, same));
    }

    /** A compacted revision proves nothing. */
    private CompletableFuture<Void> expect(
            Reader kv, RangeRequest.Builder read, long at, Predicate<RangeResponse> known) {
        return kv.range(read.revision(at).build())
                .thenAccept(found -> {
                    requireCluster(found.header());
                    if (!known.test(found)) {
                        throw new HistoryReplaced("it has other content at revision " + at);
                    }
                })
                .exceptionallyCompose(failure -> {
                    if (is(failure, EtcdError.FUTURE_REV)) {
                        throw new HistoryReplaced("it no longer has revision " + revision);
                    }
                    return is(failure, EtcdError.COMPACTED)
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(failure);
                });
    }

    private static boolean is(Throwable failure, EtcdError error) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(error);
    }
}
