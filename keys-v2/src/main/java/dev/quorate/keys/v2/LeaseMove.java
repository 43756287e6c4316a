/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.inbound.Delegate;
import dev.quorate.api.model.Compare;
import dev.quorate.api.model.CompareResult;
import dev.quorate.api.model.CompareTarget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RequestOp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Attaches the nodes of a directory to its new lease after its TTL has changed. This changes their modified index,
 * which etcd does not do. The first nodes are moved in the transaction that changes the directory, the remaining ones
 * afterwards.
 *
 * @param store the store. The remaining nodes complete a permitted change, so they need no permission
 * @param directory the directory
 * @param from old lease
 * @param to new lease
 */
record LeaseMove(Delegate store, NodePath directory, long from, long to) {
    /** Keys per transaction, which may have 128 operations. */
    private static final int BATCH = 100;

    /** Returns keys that are attached to the old lease, not more than fit in one transaction. */
    CompletableFuture<List<KeyValue>> next() {
        List<KeyValue> attached = new ArrayList<>();
        return collect(directory.filesBelow(), attached)
                .thenCompose(files -> collect(directory.metadataBelow(), attached))
                .thenApply(all -> attached);
    }

    private CompletableFuture<Void> collect(KeyRange range, List<KeyValue> attached) {
        return new Pages(store, range, 0, page -> {
                    page.stream()
                            .filter(key -> key.lease() == from && attached.size() < BATCH)
                            .forEach(attached::add);
                    return attached.size() < BATCH ? Pages.NEXT : Pages.END;
                })
                .read();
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
