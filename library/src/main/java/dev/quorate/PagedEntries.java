/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.recipe.PageSizes;
import dev.quorate.spi.Store;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The entries of a range at one revision. Reads the first page at once, and each other one when it is needed. */
final class PagedEntries extends Spliterators.AbstractSpliterator<Entry> {
    private static final Bytes ZERO = Bytes.wrap(new byte[1]);

    private final Context context;
    private final Call call;
    private final Store.Retention retention;
    private final SortOrder order;
    private final boolean keysOnly;
    private final long revision;
    private KeyRange rest;
    private long limit = PageSizes.FIRST_KEYS;
    private List<KeyValue> page = List.of();
    private int next;
    private boolean more;

    private PagedEntries(
            Context context, KeyRange range, SortOrder order, boolean keysOnly, Store.Retention retention) {
        super(Long.MAX_VALUE, ORDERED | DISTINCT | NONNULL | IMMUTABLE);
        this.context = context;
        call = new Call(context);
        rest = range;
        this.order = order;
        this.keysOnly = keysOnly;
        this.retention = retention;
        revision = read(0);
    }

    static Stream<Entry> stream(Context context, KeyRange range, SortOrder order, boolean keysOnly) {
        context.requireOpen();
        Store.Retention retention = context.client().store.retentions().get();
        return StreamSupport.stream(new PagedEntries(context, range, order, keysOnly, retention), false)
                .onClose(retention::release);
    }

    /** Returns the part of a range that follows one of its keys. */
    static KeyRange after(Bytes key, KeyRange range) {
        return new KeyRange(key.concat(ZERO), range.end());
    }

    @Override
    public boolean tryAdvance(Consumer<? super Entry> action) {
        retention.renew(revision);
        if (next == page.size() && more) {
            context.requireOpen();
            read(revision);
        }
        if (next == page.size()) {
            return false;
        }
        action.accept(Entry.of(page.get(next++)));
        return true;
    }

    /** Reads a page, and returns the current revision of the store. */
    private long read(long at) {
        RangeRequest request = RangeRequest.builder(rest)
                .limit(limit)
                .revision(at)
                .sort(SortTarget.KEY, order)
                .keysOnly(keysOnly)
                .build();
        RangeResponse response;
        long beganNanos = context.scheduler().nanos();
        try {
            response = call.read(() -> context.kv().range(request));
        } catch (QuorateException e) {
            retention.release();
            if (e instanceof CompactedException || e.is(EtcdError.FUTURE_REV)) {
                throw new CompactedException("the store has discarded revision " + at
                        + " before the end of its list; list again, and call toList() before slow work or many writes");
            }
            throw e;
        }
        page = List.copyOf(response.kvs());
        next = 0;
        more = response.more() && !page.isEmpty();
        if (more) {
            Bytes last = page.getLast().key();
            rest = order == SortOrder.DESCEND ? new KeyRange(rest.key(), last) : after(last, rest);
            limit = PageSizes.after(page, context.scheduler().nanos() - beganNanos);
        } else {
            retention.release();
        }
        return response.header().revision();
    }
}
