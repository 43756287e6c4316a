/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import org.jspecify.annotations.Nullable;

/**
 * A range that is read in pages. All pages show the revision that was published when the stream was opened.
 *
 * <p>The first page has at most ten keys. The limit then doubles while pages are small, and is halved when they are
 * large. If the request has a sort target but no sort order, each page is sorted on its own, in ascending order. (etcd
 * then continues after the last key of the sorted page, and can skip keys.) Source: etcd v3.7.1,
 * {@code server/etcdserver/v3_server.go}.
 */
final class PagedRangeStream implements RangeStream {
    private static final int FIRST_KEYS_MAX = 10;
    /** Unlike in etcd, a page also ends at this size: the limit is high when large values follow many small ones. */
    private static final int PAGE_BYTES_MAX = 8 << 20;

    private final MvccStore store;
    private final RangeRequest request;
    private final long targetBytes;
    private final int pageBytesMax;
    private final long keysMax;
    private final long headerRevision;
    private final long revision;
    private final long keysInRange;
    private long pageKeysMax = FIRST_KEYS_MAX;
    private long keys;
    private Bytes from;
    private boolean done;

    PagedRangeStream(MvccStore store, RangeRequest request, long targetBytes, long pageBytesMax) {
        this.store = store;
        this.request = request;
        this.targetBytes = targetBytes;
        this.keysMax = request.limit() <= 0 ? Long.MAX_VALUE : request.limit();
        this.from = request.range().key();
        this.pageBytesMax = (int) Math.min(PAGE_BYTES_MAX, pageBytesMax);
        RangeResponse counted = store.range(request.toBuilder().countOnly(true).build()); // checks the revision
        headerRevision = counted.header().revision();
        keysInRange = counted.count();
        revision = request.revision() <= 0 ? headerRevision : request.revision();
    }

    @Override
    public @Nullable RangeResponse next() {
        if (done) {
            return null;
        }
        if (request.countOnly()) {
            done = true;
            return new RangeResponse(ResponseHeader.ofRevision(headerRevision), KeyValues.EMPTY, false, keysInRange);
        }
        RangeResponse page = read(revision);
        KeyValues kvs = page.kvs();
        keys += kvs.size();
        if (!page.more() || keys == keysMax) {
            done = true;
            return new RangeResponse(ResponseHeader.ofRevision(headerRevision), kvs, page.more(), keysInRange);
        }
        adjustPageSize(kvs.lengthBytes());
        return new RangeResponse(ResponseHeader.ofRevision(0), kvs, false, 0);
    }

    private RangeResponse read(long at) {
        KeyRange remaining = new KeyRange(from, request.range().end());
        RangeResponse page =
                store.page(page(remaining, Math.min(pageKeysMax, keysMax - keys), at, SortTarget.KEY), pageBytesMax);
        KeyValues kvs = page.kvs();
        if (kvs.isEmpty() || remaining.isSingle()) {
            return page;
        }
        KeyRange pageRange = new KeyRange(from, kvs.getLast().key().concat(KeyRange.FROM_KEY));
        from = pageRange.end();
        if (request.sortTarget() == SortTarget.KEY) {
            return page;
        }
        KeyValues sorted =
                store.range(page(pageRange, 0, at, request.sortTarget())).kvs();
        return new RangeResponse(page.header(), sorted, page.more(), page.count());
    }

    private RangeRequest page(KeyRange range, long limit, long at, SortTarget target) {
        return new RangeRequest(
                range,
                limit,
                at,
                SortOrder.NONE,
                target,
                request.serializable(),
                request.keysOnly(),
                false,
                0,
                0,
                0,
                0);
    }

    private void adjustPageSize(long size) {
        if (size < targetBytes / 2) {
            pageKeysMax *= 2;
        } else if (size > targetBytes * 2) {
            pageKeysMax = Math.max(1, pageKeysMax / 2);
        }
    }
}
