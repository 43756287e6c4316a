/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.quota;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.problem.QuotaReport;
import dev.quorate.api.problem.QuotaReport.Rule;
import dev.quorate.api.problem.QuotaReport.Usage;
import dev.quorate.mvcc.KeySizes;
import dev.quorate.mvcc.KeySizes.Stored;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.ReadView;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.quota.QuotaRules.Limit;
import dev.quorate.txn.TxnExecutor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apiguardian.api.API;

/** Checks a write against the quotas, by the published state of this member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public record QuotaCheck(MvccStore store, PrefixUsage usage) {
    /** An update may add this to a key in a full prefix, as Kubernetes does when it deletes an object. */
    private static final int SMALL_UPDATE_BYTES = 1024;

    /** Most keys that the range deletions of a transaction are credited with. */
    private static final int DELETIONS_MAX = 1000;

    /** The limit that a write would exceed, and the error for its client. */
    @API(status = API.Status.INTERNAL)
    public record Rejection(Usage usage, EtcdException error) {}

    private record Growth(long keys, long bytes, boolean small) {
        Growth plus(Growth other) {
            return new Growth(keys + other.keys, bytes + other.bytes, small && other.small);
        }
    }

    /** Returns whether a write fits even if all puts of all its branches create keys. Does not read storage. */
    public boolean surelyFits(RequestOp request) {
        List<RequestOp> ops = flatten(request, new ArrayList<>(1));
        long keys = 0;
        long bytes = 0;
        try {
            for (RequestOp op : ops) {
                if (op instanceof PutRequest put) {
                    keys++;
                    bytes += sizeOf(put);
                    for (Limit limit : usage.rules().limitsOf(put.key())) {
                        if (limit.rule().rejects() && !fits(usage.upperBound(limit), keys, bytes)) {
                            return false;
                        }
                    }
                }
            }
            return true;
        } catch (StoreReplacedException e) {
            return false;
        }
    }

    private static boolean fits(Usage used, long keys, long bytes) {
        return !exceeds(used.keys(), keys, used.rule().keysMax())
                && !exceeds(used.bytes(), bytes, used.rule().bytesMax());
    }

    private static boolean exceeds(long used, long added, long limit) {
        return limit >= 0 && added > 0 && used + added > limit;
    }

    private static long sizeOf(PutRequest put) {
        return (long) put.key().length() + put.value().length();
    }

    private static List<RequestOp> flatten(RequestOp request, List<RequestOp> into) {
        into.add(request);
        if (request instanceof TxnRequest txn) {
            txn.success().forEach(op -> flatten(op, into));
            txn.failure().forEach(op -> flatten(op, into));
        }
        return into;
    }

    /** Returns whether {@link #rejection} reads only the single keys that a write names. */
    public boolean isShort(RequestOp request) {
        return flatten(request, new ArrayList<>()).stream().allMatch(op -> switch (op) {
            case PutRequest put ->
                usage.rules().limitsOf(put.key()).stream().allMatch(limit -> usage.isKnown(limit.prefix()));
            case TxnRequest txn ->
                txn.compares().stream().allMatch(one -> one.range().isSingle());
            case DeleteRangeRequest delete -> delete.range().isSingle();
            case RangeRequest _, EmptyOp _ -> true;
        });
    }

    /** Judges a write by the net effect that it would have now. Reads storage. */
    public Optional<Rejection> rejection(RequestOp request) {
        for (Map.Entry<Limit, Growth> entry :
                store.read(view -> growth(view, request)).entrySet()) {
            Rule rule = entry.getKey().rule();
            Growth growth = entry.getValue();
            Usage used = usage.usage(entry.getKey());
            if (exceeds(used.keys(), growth.keys(), rule.keysMax() * (growth.small() ? 2 : 1))) {
                return reject(used, rule.keysMax() + " keys, has " + used.keys(), growth.keys());
            }
            if (exceeds(used.bytes(), growth.bytes(), rule.bytesMax() * (growth.small() ? 2 : 1))) {
                return reject(used, rule.bytesMax() + " bytes, has " + used.bytes(), growth.bytes());
            }
        }
        return Optional.empty();
    }

    private static Optional<Rejection> reject(Usage used, String limit, long added) {
        String text = QuotaReport.EXCEEDED + used.text() + " is limited to " + limit + ", and the write would add "
                + added + "; delete keys under that prefix, or raise its limit";
        return Optional.of(new Rejection(used, new EtcdException(StatusCode.FAILED_PRECONDITION, text).unprocessed()));
    }

    private Map<Limit, Growth> growth(ReadView view, RequestOp request) {
        KeySizes sizes = new KeySizes(store);
        NavigableMap<Bytes, Long> after = new TreeMap<>(); // 0 for a deleted key
        int credits = DELETIONS_MAX;
        for (RequestOp op : request instanceof TxnRequest txn ? TxnExecutor.operations(view, txn) : List.of(request)) {
            if (op instanceof PutRequest put && !put.ignoreValue()) {
                after.put(put.key(), sizeOf(put));
            } else if (op instanceof DeleteRangeRequest delete) {
                after.replaceAll((key, size) -> delete.range().contains(key) ? 0 : size);
                for (Stored key : sizes.list(delete.range(), view.revision(), Math.max(1, credits))) {
                    after.put(key.key(), 0L);
                    credits--;
                }
            }
        }
        Map<Limit, Growth> growth = new LinkedHashMap<>();
        after.forEach((key, size) -> {
            List<Limit> limits = usage.rules().limitsOf(key);
            Bytes path = QuotaRules.v2PathOf(key);
            boolean directory = path != null && path.at(path.length() - 1) == '/';
            boolean exempt = path != null && directory && size > 0 && deletesBelow(after, path);
            limits.removeIf(limit -> exempt || !limit.rule().rejects());
            Stored old = limits.isEmpty() ? null : sizes.find(key, view.revision());
            long added = size - (old == null ? 0 : sizes.read(old));
            int keys = Long.signum(size) - (old == null ? 0 : 1);
            boolean overwrite = path != null && !directory; // the v2 API notes that in a key of its own
            Growth own = new Growth(keys, added, overwrite || (keys <= 0 && added <= SMALL_UPDATE_BYTES));
            limits.forEach(limit -> growth.merge(limit, own, Growth::plus));
        });
        growth.values().removeIf(sum -> sum.keys() <= 0 && sum.bytes() <= 0);
        return growth;
    }

    /** A deletion by the v2 API stores the directories above, if they were only implied by their files. */
    private static boolean deletesBelow(NavigableMap<Bytes, Long> after, Bytes directory) {
        Map.Entry<Bytes, Long> first = after.ceilingEntry(directory);
        return first != null && first.getKey().startsWith(directory) && first.getValue() == 0;
    }
}
