/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.mvcc.index.VersionIndex.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Sorts the keys of a range. With a limit it keeps only those that can still be in the response. Keys with equal sort
 * values stay in key order. Not thread-safe.
 */
final class SortedHits {
    /** Memory of a hit without key and value, and of its place in the list. */
    static final int BYTES_EACH = 72;

    /** Memory of a key or value beside its content. */
    static final int ARRAY_BYTES = 48;

    /** Hits beyond twice the limit at which the list is cut. */
    static final int SURPLUS = 8;

    /**
     * A key that may be in the response.
     *
     * @param rank the number to sort by; for keys, their position in the range
     * @param content the value if the request sorts by it; otherwise the key if the request reads no records
     */
    record Hit(long rank, long main, long sub, long create, long version, Bytes content) {
        long sizeBytes() {
            return (long) BYTES_EACH + (content.isEmpty() ? 0 : ARRAY_BYTES + content.length());
        }
    }

    private final RangeRequest request;
    private final RecordReader records;
    private final ResponseMemory memory;
    private final List<Hit> hits = new ArrayList<>();
    private long added;
    private long sizeBytes;
    private long usedBytes; // the highest size so far

    SortedHits(RangeRequest request, RecordReader records, ResponseMemory memory) {
        this.request = request;
        this.records = records;
        this.memory = memory;
    }

    /** Adds the next key of the range. */
    void add(byte[] key, int offset, int length, Version version) {
        long rank = switch (request.sortTarget()) {
            case VERSION -> version.version();
            case CREATE -> version.create();
            case MOD -> version.main();
            case KEY, VALUE, UNRECOGNIZED -> added;
        };
        Bytes content = Bytes.EMPTY;
        if (request.sortTarget() == SortTarget.VALUE) {
            content = KeyValue.decode(records.record(version.main(), version.sub()))
                    .value()
                    .compact();
        } else if (request.keysOnly()) {
            content = Bytes.copyOf(key, offset, length);
        }
        Hit hit = new Hit(rank, version.main(), version.sub(), version.create(), version.version(), content);
        sizeBytes += hit.sizeBytes();
        if (sizeBytes > usedBytes) {
            if (!memory.tryUse(sizeBytes - usedBytes)) {
                throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
            }
            usedBytes = sizeBytes;
        }
        hits.add(hit);
        added++;
        if (request.limit() > 0 && (hits.size() - SURPLUS) / 2 >= request.limit()) {
            sorted();
        }
    }

    /** Returns whether the limit has excluded keys. */
    boolean hasMore() {
        return request.limit() > 0 && added > request.limit();
    }

    /** Sorts the hits and applies the limit. */
    List<Hit> sorted() {
        Comparator<Hit> order = request.sortTarget() == SortTarget.VALUE
                ? Comparator.comparing(Hit::content)
                : Comparator.comparingLong(Hit::rank);
        hits.sort(request.sortOrder() == SortOrder.DESCEND ? order.reversed() : order);
        while (request.limit() > 0 && hits.size() > request.limit()) {
            sizeBytes -= hits.removeLast().sizeBytes();
        }
        return hits;
    }

    /** Returns the memory of the hits. */
    void release() {
        memory.release(usedBytes);
    }
}
