/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RequestOp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Attaches the nodes of a directory to its new lease after its TTL has changed. This changes their modified index,
 * which etcd does not do. The first nodes are moved in the transaction that changes the directory, the remaining ones
 * afterwards.
 *
 * @param store the store. The remaining nodes complete a permitted change, so they need no permission
 * @param from old lease
 */
record LeaseMove(Delegate store, NodePath directory, long from, long to) {
    /** Keys per transaction, which may have 128 operations. */
    private static final int BATCH = 100;

    /** Returns keys that are attached to the old lease, not more than fit in one transaction. */
    CompletableFuture<List<KeyValue>> next() {
        return batch(store, directory, 0, key -> key.lease() == from);
    }

    /**
     * Returns files and metadata below a directory, not more than fit in one transaction.
     *
     * @param revision revision to read at; 0 for the current one
     */
    static CompletableFuture<List<KeyValue>> batch(
            Delegate store, NodePath directory, long revision, Predicate<KeyValue> wanted) {
        List<KeyValue> found = new ArrayList<>();
        Function<KeyValues, Bytes> collect = page -> {
            page.stream()
                    .filter(wanted)
                    .limit(BATCH - found.size())
                    .map(LeaseMove::withoutValue)
                    .forEach(found::add);
            return found.size() < BATCH ? RangePager.NEXT : RangePager.END;
        };
        return new RangePager(store, directory.filesBelow(), revision, collect)
                .read()
                .thenCompose(files -> new RangePager(store, directory.metadataBelow(), revision, collect).read())
                .thenApply(all -> found);
    }

    /** Returns a copy that does not keep its page in memory. */
    private static KeyValue withoutValue(KeyValue key) {
        return new KeyValue(
                key.key().compact(), key.createRevision(), key.modRevision(), key.version(), Bytes.EMPTY, key.lease());
    }

    /** Moves all keys. If a client changes one of them meanwhile, they are read again. */
    CompletableFuture<Void> run() {
        return next().thenCompose(keys -> {
            if (keys.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            List<RequestOp> moves =
                    Txns.concat(moves(keys, to), List.of(JournalEntry.ofFile(Action.UPDATE, directory, true)));
            return store.kv().txn(Txns.when(unchanged(keys), moves, List.of())).thenCompose(moved -> run());
        });
    }

    static List<Compare> unchanged(List<KeyValue> keys) {
        return keys.stream()
                .map(key -> Compare.number(key.key(), CompareTarget.MOD, CompareResult.EQUAL, key.modRevision()))
                .toList();
    }

    static List<RequestOp> moves(List<KeyValue> keys, long lease) {
        return keys.stream()
                .map(key -> (RequestOp) Txns.touch(key.key(), lease))
                .toList();
    }
}
