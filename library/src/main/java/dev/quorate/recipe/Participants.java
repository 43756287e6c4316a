/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import org.apiguardian.api.API;

/**
 * The keys under {@code NAME/} that hold or wait for a lock or an election, apart from ordinary keys and those of
 * nested names. Immutable.
 *
 * <p>A participant's key is named after its lease and its {@link Role}. A put takes that lease away, but the holder may
 * not know. So an overwritten key still counts while the lease in its name exists.
 */
@API(status = API.Status.INTERNAL)
public record Participants(Bytes name) {
    private static final int LEASES_ASKED_MAX = 32; // at one time

    /** The lease IDs that servers choose. Other names need no request, and cannot match an application's own ID. */
    private static final Pattern CHOSEN_ID = Pattern.compile("[1-7][0-9a-f]{15}|[1-9a-f][0-9a-f]{11,14}");

    /** Returns a range with all participants. Their names begin with a sign or a hexadecimal digit. */
    public KeyRange range() {
        return new KeyRange(name.concat(Bytes.utf8("/-")), name.concat(Bytes.utf8("/g")));
    }

    /** Returns whether a key in the {@link #range} is a participant, or is one while the lease in its name exists. */
    public boolean mayInclude(KeyValue key) {
        return hasItsLease(key)
                || (key.version() > 1 && CHOSEN_ID.matcher(leaseName(key)).matches());
    }

    /** Returns whether a key in the {@link #range} has the lease that it is named after. */
    public boolean hasItsLease(KeyValue key) {
        return key.lease() != 0 && withoutRole(key).equals(KeyQueue.key(name, key.lease()));
    }

    private static Bytes withoutRole(KeyValue key) {
        return key.key()
                .slice(0, key.key().length() - Role.of(key.key()).suffix().length());
    }

    private String leaseName(KeyValue key) {
        Bytes plain = withoutRole(key);
        return plain.slice(name.length() + 1, plain.length()).toUtf8();
    }

    /** Returns the first participants, up to a limit, among keys that {@link #mayInclude} accepts. */
    public CompletableFuture<List<KeyValue>> select(Leases leases, List<KeyValue> keys, long limit) {
        List<KeyValue> overwritten = new ArrayList<>();
        for (int i = 0; i < keys.size() && i - overwritten.size() < limit; i++) {
            if (!hasItsLease(keys.get(i))) {
                overwritten.add(keys.get(i));
            }
        }
        Set<Bytes> ended = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
        for (List<KeyValue> batch : overwritten.stream()
                .gather(Gatherers.windowFixed(LEASES_ASKED_MAX))
                .toList()) {
            asked = asked.thenCompose(_ -> CompletableFuture.allOf(batch.stream()
                    .map(key -> leases.timeToLive(Long.parseLong(leaseName(key), 16), false)
                            // The remaining TTL is also negative for a lease that is overdue, but not revoked.
                            .thenApply(lease -> lease.grantedTtlSeconds() == 0 && ended.add(key.key())))
                    .toArray(CompletableFuture<?>[]::new)));
        }
        return asked.thenApply(_ -> keys.stream()
                .filter(key -> !ended.contains(key.key()))
                .limit(limit)
                .toList());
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
    public CompletableFuture<RangeResponse> read(Services services, RangeRequest request) {
        return services.kv()
                .range(request)
                .thenCompose(page -> complete(services.leases(), services.kv()::range, request, page));
    }

    /** Like {@link #read}, from the store's response. It reads more only if other keys may have displaced some. */
    CompletableFuture<RangeResponse> complete(
            Leases leases,
            Function<RangeRequest, CompletableFuture<RangeResponse>> read,
            RangeRequest request,
            RangeResponse page) {
        if (page.kvs().stream().allMatch(this::hasItsLease)) {
            return CompletableFuture.completedFuture(page);
        }
        CompletableFuture<List<KeyValue>> all = page.more()
                ? scan(read, page.header().revision())
                : CompletableFuture.completedFuture(
                        page.kvs().stream().filter(this::mayInclude).toList());
        Comparator<KeyValue> byAge = Comparator.comparingLong(KeyValue::createRevision);
        return all.thenApply(keys -> keys.stream()
                        .filter(key ->
                                request.maxCreateRevision() == 0 || key.createRevision() <= request.maxCreateRevision())
                        .sorted(request.sortOrder() == SortOrder.DESCEND ? byAge.reversed() : byAge)
                        .toList())
                .thenCompose(keys -> select(leases, keys, request.limit()))
                .thenApply(keys -> new RangeResponse(page.header(), KeyValues.of(keys), false, keys.size()));
    }

    /** Reads in the order of the keys, because any number of them can share a create revision. */
    private CompletableFuture<List<KeyValue>> scan(
            Function<RangeRequest, CompletableFuture<RangeResponse>> read, long revision) {
        CompletableFuture<List<KeyValue>> result = new CompletableFuture<>();
        RangeRequest first = RangeRequest.builder(range())
                .revision(revision)
                .limit(PageSizes.FIRST_KEYS)
                .build();
        scan(read, first, new ArrayList<>(), new Steps(result::completeExceptionally), result);
        return result;
    }

    private void scan(
            Function<RangeRequest, CompletableFuture<RangeResponse>> read,
            RangeRequest request,
            List<KeyValue> found,
            Steps steps,
            CompletableFuture<List<KeyValue>> result) {
        steps.when(read.apply(request), (page, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
                return;
            }
            page.kvs().stream().filter(this::mayInclude).forEach(found::add);
            if (page.more()) {
                KeyRange rest = new KeyRange(page.kvs().getLast().key().concat(KeyRange.FROM_KEY), range().end());
                RangeRequest next = RangeRequest.builder(rest)
                        .revision(request.revision())
                        .limit(PageSizes.after(page.kvs(), 0))
                        .build();
                scan(read, next, found, steps, result);
            } else {
                result.complete(found);
            }
        });
    }
}
