/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EmptyOp;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.rpc.Method;
import java.util.ArrayList;
import java.util.List;

/**
 * Method and arguments of a call. Holds copies of the keys, so that the request with its values can be released.
 *
 * @param method name of the RPC
 * @param names users, roles, leases and members that the call names, each cut at {@value #TEXT_CHARS_MAX} characters
 * @param namesOmitted number of further names
 * @param keys keys and ranges of the request, each cut at {@value #KEY_BYTES_MAX} bytes
 * @param keysOmitted number of further keys and ranges
 */
record Subject(String method, List<String> names, int namesOmitted, List<KeyRange> keys, int keysOmitted) {
    private static final int KEY_BYTES_MAX = 1024;
    private static final int KEYS_MAX = 100;
    private static final int TEXT_CHARS_MAX = 1024;
    private static final int NAMES_MAX = 100;

    static Subject ofNames(Method<?, ?> method, String... names) {
        return new Subject(method.name(), List.of(), 0, List.of(), 0).withNames(List.of(names));
    }

    Subject withNames(List<String> value) {
        List<String> kept = value.stream().limit(NAMES_MAX).map(Subject::cut).toList();
        return new Subject(method, kept, value.size() - kept.size(), keys, keysOmitted);
    }

    /** Returns the start of a text that a client has chosen. Does not split a surrogate pair. */
    static String cut(String text) {
        if (text.length() <= TEXT_CHARS_MAX) {
            return text;
        }
        return text.substring(0, TEXT_CHARS_MAX - (Character.isLowSurrogate(text.charAt(TEXT_CHARS_MAX)) ? 1 : 0));
    }

    /** Returns a call that names a lease or a member. */
    static Subject ofId(Method<?, ?> method, long id) {
        return ofNames(method, Long.toHexString(id));
    }

    static Subject ofRange(Method<?, ?> method, KeyRange range) {
        return new Subject(method.name(), List.of(), 0, List.of(copy(range)), 0);
    }

    static Subject ofKey(Method<?, ?> method, Bytes key) {
        return ofRange(method, KeyRange.single(key));
    }

    static Subject ofTxn(Method<?, ?> method, TxnRequest txn) {
        List<KeyRange> ranges = new ArrayList<>();
        collect(txn, ranges);
        List<KeyRange> kept =
                ranges.stream().distinct().limit(KEYS_MAX).map(Subject::copy).toList();
        return new Subject(
                method.name(),
                List.of(),
                0,
                kept,
                (int) ranges.stream().distinct().count() - kept.size());
    }

    private static void collect(RequestOp operation, List<KeyRange> ranges) {
        switch (operation) {
            case RangeRequest range -> ranges.add(range.range());
            case PutRequest put -> ranges.add(KeyRange.single(put.key()));
            case DeleteRangeRequest delete -> ranges.add(delete.range());
            case TxnRequest txn -> {
                txn.compares().stream().map(Compare::range).forEach(ranges::add);
                txn.success().forEach(inner -> collect(inner, ranges));
                txn.failure().forEach(inner -> collect(inner, ranges));
            }
            case EmptyOp _ -> {}
        }
    }

    /** Returns whether an operation can change keys. */
    static boolean isWrite(RequestOp operation) {
        return switch (operation) {
            case PutRequest _, DeleteRangeRequest _ -> true;
            case TxnRequest txn ->
                txn.success().stream().anyMatch(Subject::isWrite)
                        || txn.failure().stream().anyMatch(Subject::isWrite);
            case RangeRequest _, EmptyOp _ -> false;
        };
    }

    private static KeyRange copy(KeyRange range) {
        return new KeyRange(copy(range.key()), copy(range.end()));
    }

    private static Bytes copy(Bytes key) {
        byte[] bytes = key.toArray();
        return Bytes.copyOf(bytes, 0, Math.min(bytes.length, KEY_BYTES_MAX));
    }

    long sizeBytes() {
        long size = 0;
        for (String name : names) {
            size += 50 + 2L * name.length();
        }
        for (KeyRange range : keys) {
            size += 150 + range.key().length() + range.end().length();
        }
        return size;
    }
}
