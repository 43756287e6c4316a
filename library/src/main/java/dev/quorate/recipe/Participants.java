/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * The keys under {@code NAME/} that hold or wait for a lock or an election, apart from ordinary keys and those of
 * nested names. Immutable.
 *
 * <p>A participant's key is named after its lease and its {@link Role}. A put takes that lease away, but the holder may
 * not know. So a key also counts if it was overwritten, and its name looks like a lease ID that a server has chosen.
 */
@API(status = API.Status.INTERNAL)
public record Participants(Bytes name) {
    private static final Pattern CHOSEN_ID = Pattern.compile("[0-9a-f]{12,16}");

    /** Returns a range with all participants. Their names begin with a sign or a hexadecimal digit. */
    public KeyRange range() {
        return new KeyRange(name.concat(Bytes.utf8("/-")), name.concat(Bytes.utf8("/g")));
    }

    /** Returns whether a key in the {@link #range} is a participant. */
    public boolean includes(KeyValue key) {
        Bytes plain = key.key()
                .slice(0, key.key().length() - Role.of(key.key()).suffix().length());
        return (key.lease() != 0 && plain.equals(KeyQueue.key(name, key.lease())))
                || (key.version() > 1
                        && CHOSEN_ID
                                .matcher(plain.slice(name.length() + 1, plain.length())
                                        .toUtf8())
                                .matches());
    }

    /** Returns the request for the oldest or latest keys up to a create revision, which is 0 for all. */
    public RangeRequest request(SortOrder order, long createRevisionMax, long limit) {
        return RangeRequest.builder(range())
                .sort(SortTarget.CREATE, order)
                .createRevisions(0, createRevisionMax)
                .limit(limit)
                .build();
    }

    /** Answers a {@link #request} as if the store had only participants. */
    public CompletableFuture<RangeResponse> read(Kv kv, RangeRequest request) {
        return kv.range(request).thenCompose(page -> complete(kv, request, page));
    }

    /** Like {@link #read}, from the store's response. It reads more only if other keys may have displaced some. */
    CompletableFuture<RangeResponse> complete(Kv kv, RangeRequest request, RangeResponse page) {
        List<KeyValue> found = page.kvs().stream().filter(this::includes).toList();
        if (found.size() == page.kvs().size()) {
            return CompletableFuture.completedFuture(page);
        }
        CompletableFuture<List<KeyValue>> all =
                page.more() ? scan(kv, page.header().revision()) : CompletableFuture.completedFuture(found);
        Comparator<KeyValue> byAge = Comparator.comparingLong(KeyValue::createRevision);
        return all.thenApply(keys -> keys.stream()
                        .filter(key ->
                                request.maxCreateRevision() == 0 || key.createRevision() <= request.maxCreateRevision())
                        .sorted(request.sortOrder() == SortOrder.DESCEND ? byAge.reversed() : byAge)
                        .limit(request.limit())
                        .toList())
                .thenApply(keys -> new RangeResponse(page.header(), KeyValues.of(keys), false, keys.size()));
    }

    /** Reads in the order of the keys, because any number of them can share a create revision. */
    private CompletableFuture<List<KeyValue>> scan(Kv kv, long revision) {
        CompletableFuture<List<KeyValue>> result = new CompletableFuture<>();
        RangeRequest first = RangeRequest.builder(range())
                .revision(revision)
                .limit(PageSizes.FIRST_KEYS)
                .build();
        scan(kv, first, new ArrayList<>(), new Steps(result::completeExceptionally), result);
        return result;
    }

    private void scan(
            Kv kv, RangeRequest request, List<KeyValue> found, Steps steps, CompletableFuture<List<KeyValue>> result) {
        steps.when(kv.range(request), (page, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
                return;
            }
            page.kvs().stream().filter(this::includes).forEach(found::add);
            if (page.more()) {
                KeyRange rest = new KeyRange(page.kvs().getLast().key().concat(KeyRange.FROM_KEY), range().end());
                RangeRequest next = RangeRequest.builder(rest)
                        .revision(request.revision())
                        .limit(PageSizes.after(page.kvs(), 0))
                        .build();
                scan(kv, next, found, steps, result);
            } else {
                result.complete(found);
            }
        });
    }
}
