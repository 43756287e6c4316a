/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a range page by page. Not thread-safe, but may be passed between threads. */
final class RangePager {
    /** Continue after the last key of the page. */
    static final Bytes NEXT = Bytes.EMPTY;

    /** Read no more pages. */
    static final Bytes END = KeyRange.FROM_KEY;

    private static final int KEYS = 500;
    private static final int BYTES = 1 << 20;

    private final Delegate store;
    private final Bytes end;
    private final long revision;
    private final Function<KeyValues, Bytes> consumer;
    private final CompletableFuture<Void> result = new CompletableFuture<>();
    private Bytes start;

    /**
     * Creates a reader.
     *
     * @param range keys to read; not a single key
     * @param revision revision to read at; 0 for the current one of each page
     * @param consumer receives each page, and returns the key to continue from, {@link #NEXT} or {@link #END}
     */
    RangePager(Delegate store, KeyRange range, long revision, Function<KeyValues, Bytes> consumer) {
        this.store = store;
        this.start = range.key();
        this.end = range.end();
        this.revision = revision;
        this.consumer = consumer;
    }

    CompletableFuture<Void> read() {
        while (!result.isDone()) { // a recursion over pages that are read at once could exhaust the stack
            CompletableFuture<RangeResponse> page = store.page(
                    RangeRequest.builder(new KeyRange(start, end))
                            .revision(revision)
                            .limit(KEYS)
                            .serializable(revision != 0)
                            .build(),
                    BYTES);
            if (!page.isDone()) {
                page.whenComplete((response, failure) -> {
                    accept(response, failure);
                    read();
                });
                return result;
            }
            page.whenComplete(this::accept);
        }
        return result;
    }

    private void accept(@Nullable RangeResponse page, @Nullable Throwable failure) {
        if (page == null) {
            result.completeExceptionally(failure == null ? new IllegalStateException("no page") : failure);
            return;
        }
        try {
            Bytes next = page.kvs().isEmpty() ? END : consumer.apply(page.kvs());
            if (!page.more() || next.equals(END)) {
                result.complete(null);
            } else {
                start = next.equals(NEXT) ? page.kvs().getLast().key().concat(KeyRange.FROM_KEY) : next;
            }
        } catch (RuntimeException e) { // otherwise the future of the page would swallow the exception
            result.completeExceptionally(e);
        }
    }
}
