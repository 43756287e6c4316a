/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.recipe.PageSizes;
import java.util.List;
import java.util.Spliterators;
import java.util.function.Consumer;

/** The entries of a range at one revision. Reads the first page at once, and each other one when it is needed. */
final class PagedEntries extends Spliterators.AbstractSpliterator<Entry> {
    private static final Bytes ZERO = Bytes.wrap(new byte[1]);

    private final Context context;
    private final long revision;
    private KeyRange rest;
    private long limit = PageSizes.FIRST_KEYS;
    private List<KeyValue> page = List.of();
    private int next;
    private boolean more;

    PagedEntries(Context context, KeyRange range) {
        super(Long.MAX_VALUE, ORDERED | DISTINCT | NONNULL | IMMUTABLE);
        this.context = context;
        rest = range;
        revision = read(0);
    }

    @Override
    public boolean tryAdvance(Consumer<? super Entry> action) {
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
        RangeRequest request =
                RangeRequest.builder(rest).limit(limit).revision(at).build();
        RangeResponse response = context.read(() -> context.services().kv().range(request));
        page = List.copyOf(response.kvs());
        next = 0;
        more = response.more() && !page.isEmpty();
        if (more) {
            rest = new KeyRange(page.get(page.size() - 1).key().concat(ZERO), rest.end());
            limit = PageSizes.after(page);
        }
        return response.header().revision();
    }
}
