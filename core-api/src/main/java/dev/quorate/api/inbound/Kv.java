/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.CompactionResponse;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Reads and changes keys. The response to a change comes after the change is durable on a quorum and applied. Reads are
 * linearizable unless the request is serializable.
 *
 * <p>A member proposes the writes of its embedding program, and those of each connection, in the order in which it
 * receives them. Over a network, calls that are in flight together may arrive in any order.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Kv {
    /**
     * Returns the same service for one call of a transport. Its response counts in a reservation, and may contain
     * deferred records.
     *
     * @return the service; by default this one, with whole responses
     */
    @API(status = API.Status.INTERNAL)
    default Kv within(ResponseMemory memory) {
        return this;
    }

    /** Reads a range of keys. */
    CompletableFuture<RangeResponse> range(RangeRequest request);

    /**
     * Reads a range of keys in chunks that all have the same revision.
     *
     * @param request the request. Fails with {@code STREAM_SORT_UNSUPPORTED} or {@code STREAM_FILTER_UNSUPPORTED} if it
     *     has a sort order or revision bounds
     */
    CompletableFuture<RangeStream> rangeStream(RangeRequest request);

    /** Stores a value. */
    CompletableFuture<PutResponse> put(PutRequest request);

    /** Deletes a range of keys. */
    CompletableFuture<DeleteRangeResponse> deleteRange(DeleteRangeRequest request);

    /** Executes a transaction. */
    CompletableFuture<TxnResponse> txn(TxnRequest request);

    /** Compacts the history of the store. */
    CompletableFuture<CompactionResponse> compact(CompactionRequest request);
}
