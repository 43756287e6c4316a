/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.mvcc.index.VersionIndex;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limit for the long keys in the key index. A member whose index exceeds the heap cannot start, so its keys could not
 * be deleted either. Thread-safe.
 *
 * @param limitBytes maximum total length of the long keys
 * @param usedBytes returns their total length
 */
record LongKeyQuota(long limitBytes, LongSupplier usedBytes) {
    private static final Logger LOG = LoggerFactory.getLogger(LongKeyQuota.class);

    /** Inner nodes of the index may repeat a key, and its deletion copies it several times. */
    private static final int HEAP_SHARE = 8;

    /** Returns the limit for the heap of this process. A member without a storage quota has no limit. */
    static LongKeyQuota of(Quota storage, LongSupplier usedBytes) {
        long share = Runtime.getRuntime().maxMemory() / HEAP_SHARE;
        return new LongKeyQuota(storage.limitBytes() < 0 ? Long.MAX_VALUE : share, usedBytes);
    }

    /** Returns whether the long keys that a request may put fit into the limit. */
    boolean admits(RequestOp request) {
        long added = bytesOf(request);
        if (added == 0 || usedBytes.getAsLong() + added <= limitBytes) {
            return true;
        }
        LOG.atWarn()
                .addKeyValue("long-key-bytes", usedBytes.getAsLong())
                .addKeyValue("limit-bytes", limitBytes)
                .log("long keys exceed their share of the heap; delete and compact them, or raise the heap size");
        return false;
    }

    private static long bytesOf(RequestOp request) {
        if (request instanceof PutRequest put) {
            return VersionIndex.longKeyBytes(put.key());
        }
        return request instanceof TxnRequest txn ? Math.max(bytesOf(txn.success()), bytesOf(txn.failure())) : 0;
    }

    private static long bytesOf(List<RequestOp> requests) {
        long bytes = 0;
        for (RequestOp request : requests) {
            bytes += bytesOf(request);
        }
        return bytes;
    }
}
