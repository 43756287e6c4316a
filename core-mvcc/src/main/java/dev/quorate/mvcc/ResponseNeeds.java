/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.model.TxnRequest;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Estimates the memory that the response to a change needs even if its records are deferred, so that the change can be
 * refused before it is proposed.
 *
 * @param readsRecords whether to read previous values; otherwise each counts as the largest record of the store
 */
@API(status = API.Status.INTERNAL)
public record ResponseNeeds(MvccStore store, boolean readsRecords) {
    /**
     * Returns the bytes for a request on the published state.
     *
     * @throws StoreReplacedException if a snapshot is being installed
     */
    public long bytesOf(RequestOp request) {
        return switch (request) {
            case PutRequest put -> put.prevKv() ? recordBytes(put.key()) : 0;
            case DeleteRangeRequest deletion ->
                deletion.prevKv() ? keys(deletion.range()) * RecordReferences.BYTES_EACH : 0;
            case RangeRequest range -> range.countOnly() ? 0 : rangeBytes(range);
            case TxnRequest txn -> Math.max(sum(txn.success()), sum(txn.failure()));
            case EmptyOp _ -> 0;
        };
    }

    private long sum(List<RequestOp> requests) {
        long bytes = 0;
        for (RequestOp request : requests) {
            bytes += bytesOf(request);
        }
        return bytes;
    }

    private long rangeBytes(RangeRequest range) {
        long keys = keys(range.range());
        long returned = range.limit() > 0 ? Math.min(keys, range.limit()) : keys;
        long references = returned * RecordReferences.BYTES_EACH;
        if (RangeReader.isInKeyOrder(range)) {
            return references;
        }
        long each = SortedHits.BYTES_EACH + (range.keysOnly() ? 2L * SortedHits.ARRAY_BYTES : 0);
        if (range.sortTarget() == SortTarget.VALUE && keys > 0) {
            each += SortedHits.ARRAY_BYTES + firstRecordBytes(range.range());
        }
        return references + Math.min(keys, 2 * returned + SortedHits.SURPLUS) * each;
    }

    private long keys(KeyRange range) {
        return range.isSingle() ? 1 : store.count(range);
    }

    private long recordBytes(Bytes key) {
        return firstRecordBytes(KeyRange.single(key));
    }

    private long firstRecordBytes(KeyRange range) {
        return readsRecords
                ? store.range(RangeRequest.builder(range).limit(1).build())
                        .kvs()
                        .lengthBytes()
                : store.recordBytesMax();
    }
}
