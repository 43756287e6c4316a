/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.mvcc.MvccStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Brings the store up to date before a call that etcd answers locally, since the client may have seen a later state on
 * another member. Thread-safe.
 *
 * @param lags whether the log delays the writes of other members; if not, nothing waits
 */
record LocalCopy(boolean lags, MvccStore store, Replication replication, AsyncDelays delays) {
    /** These calls work without the log, so they wait much less than a linearizable read. */
    private static final long WAIT_MILLIS_MAX = 1000;

    /** Runs a call once the store has every acknowledged write, or the log has turned out to be unavailable. */
    <T> CompletableFuture<T> whenCurrent(Supplier<CompletableFuture<T>> call) {
        if (!lags || replication.consensus().status().leaderId() == 0) {
            return call.get();
        }
        return CompletableFuture.anyOf(replication.reads().confirm(), delays.afterMillis(WAIT_MILLIS_MAX))
                .exceptionally(unavailable -> false)
                .thenCompose(waited -> call.get());
    }

    /** As {@link #whenCurrent}, but waits only if the store has not reached a revision. */
    <T> CompletableFuture<T> whenAt(long revision, Supplier<CompletableFuture<T>> call) {
        return revision > store.revision() ? whenCurrent(call) : call.get();
    }
}
