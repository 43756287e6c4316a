/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.model.DeleteRangeResponse;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnResponse;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * Creates response headers. The store only sets the revision; this class adds cluster id, member id and term.
 * Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class Headers {
    private final long clusterId;
    private final long memberId;
    private final LongSupplier term;

    public Headers(long clusterId, long memberId, LongSupplier term) {
        this.clusterId = clusterId;
        this.memberId = memberId;
        this.term = term;
    }

    public long memberId() {
        return memberId;
    }

    public long clusterId() {
        return clusterId;
    }

    public ResponseHeader at(long revision) {
        return new ResponseHeader(clusterId, memberId, revision, term.getAsLong());
    }

    public RangeResponse fill(RangeResponse response) {
        return new RangeResponse(at(response.header().revision()), response.kvs(), response.more(), response.count());
    }

    public PutResponse fill(PutResponse response) {
        return new PutResponse(at(response.header().revision()), response.prevKv());
    }

    public DeleteRangeResponse fill(DeleteRangeResponse response) {
        return new DeleteRangeResponse(at(response.header().revision()), response.deleted(), response.prevKvs());
    }

    public TxnResponse fill(TxnResponse response) {
        return new TxnResponse(at(response.header().revision()), response.succeeded(), response.responses());
    }
}
