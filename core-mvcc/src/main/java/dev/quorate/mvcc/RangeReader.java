/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.mvcc.index.VersionIndex.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes range requests on one state of the index and its records.
 *
 * <p>The index contains everything except values and leases. So requests are filtered and sorted in the index, and only
 * the records of the response are read from storage. Keys with equal sort values stay in key order. (etcd does not
 * define their order, but returns the same one for up to twelve keys.) Source: etcd v3.7.1,
 * {@code server/etcdserver/txn/range.go}.
 */
final class RangeReader {
    /** Size from which on the whole response is estimated. Repeated doubling would allocate it up to four times. */
    private static final int SAMPLE_BYTES = 128 << 10;

    private final VersionIndex.View index;
    private final RecordReader records;
    private final long revision;
    private final long compactRevision;

    RangeReader(VersionIndex.View index, RecordReader records, long revision, long compactRevision) {
        this.index = index;
        this.records = records;
        this.revision = revision;
        this.compactRevision = compactRevision;
    }

    /** A key that may be in the response. The record is set if it was needed to sort. */
    private record Hit(
            Bytes key,
            long main,
            long sub,
            long create,
            long version,
            @Nullable KeyValue record) {}

    RangeResponse range(RangeRequest request) {
        return range(request, Integer.MAX_VALUE);
    }

    /** A response in key order and without filters ends, as at its limit, once it has reached a size. */
    RangeResponse range(RangeRequest request, int bytesMax) {
        if (request.revision() > revision) {
            throw EtcdError.FUTURE_REV.exception();
        }
        long at = request.revision() <= 0 ? revision : request.revision();
        if (at < compactRevision) {
            throw EtcdError.COMPACTED.exception();
        }
        if (request.countOnly()) {
            return response(KeyValues.EMPTY, false, index.count(request.range(), at));
        }
        if (!isInKeyOrder(request) || hasFilters(request)) {
            return filteredRange(request, at);
        }
        return rangeInKeyOrder(request, at, bytesMax);
    }

    boolean exists(Bytes key) {
        return index.find(key, revision, new Version());
    }

    @Nullable
    KeyValue get(Bytes key) {
        Version version = new Version();
        return index.find(key, revision, version)
                ? KeyValue.decode(records.record(version.main(), version.sub()))
                : null;
    }

    ReadView.Outcome test(KeyRange range, boolean withRecords, Predicate<KeyValue> test) {
        ReadView.Outcome[] outcome = {ReadView.Outcome.ABSENT};
        index.scan(range, revision, (key, offset, length, version) -> {
            KeyValue value = withRecords
                    ? KeyValue.decode(records.record(version.main(), version.sub()))
                    : withoutValue(Bytes.copyOf(key, offset, length), version);
            boolean passed = test.test(value);
            outcome[0] = passed ? ReadView.Outcome.PASSED : ReadView.Outcome.FAILED;
            return passed;
        });
        return outcome[0];
    }

    /** The common case: returns keys in key order, and stops at the limit. */
    private RangeResponse rangeInKeyOrder(RangeRequest request, long at, int bytesMax) {
        long limit = request.limit() <= 0 ? Long.MAX_VALUE : request.limit();
        KeyValues.Builder kvs = new KeyValues.Builder();
        boolean[] more = new boolean[1];
        index.scan(request.range(), at, (key, offset, length, version) -> {
            if (kvs.size() == limit || kvs.sizeBytes() >= bytesMax) {
                more[0] = true;
                return false;
            }
            int bytesBefore = kvs.sizeBytes();
            if (request.keysOnly()) {
                kvs.add(withoutValue(Bytes.wrap(key, offset, length), version));
            } else {
                int size = records.read(version.main(), version.sub());
                kvs.add(records.array, 0, size);
            }
            if (bytesBefore < SAMPLE_BYTES && kvs.sizeBytes() >= SAMPLE_BYTES) {
                kvs.expect(Math.min(limit, index.count(request.range(), at)));
            }
            return true;
        });
        long count = more[0] ? index.count(request.range(), at) : kvs.size();
        return response(kvs.build(), more[0], count);
    }

    /** The general case: filters, sorts and applies the limit before it reads records. */
    private RangeResponse filteredRange(RangeRequest request, long at) {
        // With a sort target but no sort order, the limit applies before sorting, as in etcd.
        boolean limitedBefore = request.sortOrder() == SortOrder.NONE && !hasFilters(request) && request.limit() > 0;
        long candidatesMax = limitedBefore && request.limit() < Long.MAX_VALUE ? request.limit() + 1 : Long.MAX_VALUE;
        boolean byValue = request.sortTarget() == SortTarget.VALUE;
        List<Hit> hits = new ArrayList<>();
        long[] count = new long[1];
        index.scan(request.range(), at, (key, offset, length, version) -> {
            if (count[0] == candidatesMax) {
                return false;
            }
            count[0]++;
            if (passes(request, version)) {
                hits.add(hit(key, offset, length, version, byValue));
            }
            return true;
        });
        sort(hits, request);
        boolean more = request.limit() > 0 && hits.size() > request.limit();
        KeyValues.Builder kvs = new KeyValues.Builder();
        for (Hit hit : more ? hits.subList(0, (int) request.limit()) : hits) {
            add(kvs, hit, request.keysOnly());
        }
        long total = count[0] == candidatesMax ? index.count(request.range(), at) : count[0];
        return response(kvs.build(), more, total);
    }

    private Hit hit(byte[] key, int offset, int length, Version version, boolean withRecord) {
        KeyValue record = withRecord ? KeyValue.decode(records.record(version.main(), version.sub())) : null;
        return new Hit(
                Bytes.copyOf(key, offset, length),
                version.main(),
                version.sub(),
                version.create(),
                version.version(),
                record);
    }

    private void add(KeyValues.Builder kvs, Hit hit, boolean keysOnly) {
        KeyValue record = hit.record();
        if (record != null) {
            // Sorted by value, so the record is known. Like etcd, return its lease even for a request without values.
            kvs.add(
                    keysOnly
                            ? new KeyValue(
                                    record.key(),
                                    record.createRevision(),
                                    record.modRevision(),
                                    record.version(),
                                    Bytes.EMPTY,
                                    record.lease())
                            : record);
        } else if (keysOnly) {
            kvs.add(new KeyValue(hit.key(), hit.create(), hit.main(), hit.version(), Bytes.EMPTY, 0));
        } else {
            int size = records.read(hit.main(), hit.sub());
            kvs.add(records.array, 0, size);
        }
    }

    private static KeyValue withoutValue(Bytes key, Version version) {
        return new KeyValue(key, version.create(), version.main(), version.version(), Bytes.EMPTY, 0);
    }

    private RangeResponse response(KeyValues kvs, boolean more, long count) {
        return new RangeResponse(ResponseHeader.ofRevision(revision), kvs, more, count);
    }

    private static boolean isInKeyOrder(RangeRequest request) {
        return request.sortTarget() == SortTarget.KEY && request.sortOrder() != SortOrder.DESCEND;
    }

    private static boolean hasFilters(RangeRequest request) {
        return request.minModRevision() != 0
                || request.maxModRevision() != 0
                || request.minCreateRevision() != 0
                || request.maxCreateRevision() != 0;
    }

    private static boolean passes(RangeRequest request, Version version) {
        return (request.maxModRevision() == 0 || version.main() <= request.maxModRevision())
                && (request.minModRevision() == 0 || version.main() >= request.minModRevision())
                && (request.maxCreateRevision() == 0 || version.create() <= request.maxCreateRevision())
                && (request.minCreateRevision() == 0 || version.create() >= request.minCreateRevision());
    }

    private static void sort(List<Hit> hits, RangeRequest request) {
        if (isInKeyOrder(request)) {
            return;
        }
        Comparator<Hit> comparator = switch (request.sortTarget()) {
            case VERSION -> Comparator.comparingLong(Hit::version);
            case CREATE -> Comparator.comparingLong(Hit::create);
            case MOD -> Comparator.comparingLong(Hit::main);
            case VALUE -> Comparator.comparing(RangeReader::value);
            case KEY, UNRECOGNIZED -> Comparator.comparing(Hit::key);
        };
        hits.sort(request.sortOrder() == SortOrder.DESCEND ? comparator.reversed() : comparator);
    }

    private static Bytes value(Hit hit) {
        KeyValue record = hit.record();
        return record == null ? Bytes.EMPTY : record.value();
    }
}
