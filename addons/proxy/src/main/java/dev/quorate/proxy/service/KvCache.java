/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.message.ResponseMessages;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Responses to reads, for later serializable reads. A write through the proxy removes the responses that contain its
 * keys; the proxy does not see other writes, so each response expires soon. The least recently used range is evicted
 * first. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/cache/store.go}.
 */
final class KvCache {
    private static final int RESPONSES_MAX = 2048;

    /** Larger responses would displace too many others. */
    private static final int SHARE_MAX = 16;

    /** Bounds how long a read can miss another write, an expired lease, a restore or {@code auth enable}. */
    private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final long bytesMax;
    private final LongSupplier nanos;
    private final MemoryShare.Reservation reservation;
    private final Map<KeyRange, Map<RangeRequest, Cached>> responses = new LinkedHashMap<>(16, 0.75f, true);
    private final Set<KeyRange> ranges = new HashSet<>(); // cached key ranges, without single keys
    private int count;
    private long bytes;
    private long compactRevision;
    private long writeRevision;

    private record Cached(RangeResponse response, long beganNanos) {}

    KvCache(long bytesMax, MemoryShare.Reservation reservation, LongSupplier nanos) {
        this.nanos = nanos;
        this.reservation = reservation;
        this.bytesMax = bytesMax;
    }

    /**
     * Returns the response to an equal request, null if there is none.
     *
     * @param request a serializable request
     * @throws dev.quorate.api.error.EtcdException if its revision is known to be compacted
     */
    synchronized @Nullable RangeResponse get(RangeRequest request) {
        if (request.revision() > 0 && request.revision() < compactRevision) {
            throw EtcdError.COMPACTED.exception();
        }
        Cached known = responses.getOrDefault(request.range(), Map.of()).get(request);
        return known == null || now() - known.beganNanos >= LIFETIME_NANOS ? null : known.response;
    }

    long now() {
        return nanos.getAsLong();
    }

    /**
     * Adds a response, unless it is older than a completed write.
     *
     * @param request the request in its serializable form
     * @param beganNanos {@link #now} before the request was sent
     */
    synchronized void add(RangeRequest request, RangeResponse response, long beganNanos) {
        boolean stale = request.revision() <= 0 && response.header().revision() < writeRevision;
        long size = sizeOf(request, response);
        if (stale || size > bytesMax / SHARE_MAX) {
            return;
        }
        RangeRequest kept = compact(request);
        Cached before = responses
                .computeIfAbsent(kept.range(), range -> new HashMap<>())
                .put(kept, new Cached(response, beganNanos));
        bytes += size - (before == null ? 0 : sizeOf(kept, before.response));
        count += before == null ? 1 : 0;
        if (!request.range().isSingle()) {
            ranges.add(kept.range());
        }
        Iterator<KeyRange> oldest = List.copyOf(
                        count > RESPONSES_MAX || bytes > bytesMax ? responses.keySet() : Set.<KeyRange>of())
                .iterator();
        while (count > RESPONSES_MAX || bytes > bytesMax) {
            remove(oldest.next());
        }
        reservation.set(bytes);
    }

    private static long sizeOf(RangeRequest request, RangeResponse response) {
        KeyRange range = request.range();
        return (long) range.key().length() + range.end().length() + ResponseMessages.sizeMax(response);
    }

    /** Returns an equal request that does not retain its message, which unknown fields can make large. */
    private static RangeRequest compact(RangeRequest request) {
        return new RangeRequest(
                new KeyRange(
                        request.range().key().compact(), request.range().end().compact()),
                request.limit(),
                request.revision(),
                request.sortOrder(),
                request.sortTarget(),
                request.serializable(),
                request.keysOnly(),
                request.countOnly(),
                request.minModRevision(),
                request.maxModRevision(),
                request.minCreateRevision(),
                request.maxCreateRevision());
    }

    private void remove(KeyRange range) {
        Map<RangeRequest, Cached> removed = responses.remove(range);
        if (removed != null) {
            count -= removed.size();
            removed.forEach((request, cached) -> bytes -= sizeOf(request, cached.response));
            ranges.remove(range);
            reservation.set(bytes);
        }
    }

    /**
     * Removes the responses that a write may have changed.
     *
     * @param changed keys of the write
     * @param revision revision after the write; 0 if it is not known
     */
    synchronized void invalidate(List<KeyRange> changed, long revision) {
        writeRevision = Math.max(writeRevision, revision);
        for (KeyRange keys : changed) {
            if (keys.isSingle()) {
                remove(keys);
            }
            Set<KeyRange> candidates = keys.isSingle() ? ranges : responses.keySet();
            candidates.stream().filter(range -> overlap(range, keys)).toList().forEach(this::remove);
        }
    }

    private static boolean overlap(KeyRange one, KeyRange other) {
        return one.isSingle()
                ? other.contains(one.key())
                : other.isSingle()
                        ? one.contains(other.key())
                        : startsBeforeEnd(one.key(), other) && startsBeforeEnd(other.key(), one);
    }

    private static boolean startsBeforeEnd(Bytes key, KeyRange range) {
        return range.isFromKey() || key.compareTo(range.end()) < 0;
    }

    /** Called after a compaction. */
    synchronized void compact(long revision) {
        compactRevision = Math.max(compactRevision, revision);
    }

    synchronized int size() {
        return count;
    }
}
