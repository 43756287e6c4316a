/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdError;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.raft.spi.Consensus;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Waits until this member has applied all entries that are committed now, for at most one second. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ApplyCatchUp {
    private static final long TIMEOUT_MILLIS = 1000;

    private final Consensus consensus;
    private final AppliedWaits waits;
    private final AsyncDelays delays;

    public ApplyCatchUp(Consensus consensus, AppliedWaits waits, AsyncDelays delays) {
        this.consensus = consensus;
        this.waits = waits;
        this.delays = delays;
    }

    /** Returns the index up to which the state of this member shows all entries. */
    public long appliedIndex() {
        return waits.applied();
    }

    /** Completes when the entries are applied. Fails with {@code TIMEOUT_WAIT_APPLIED_INDEX} after one second. */
    public CompletableFuture<Void> await() {
        long index = consensus.status().commitIndex();
        if (waits.applied() >= index) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> reached = new CompletableFuture<>();
        waits.whenApplied(index, new AppliedWaits.Waiter() {
            @Override
            public void applied() {
                reached.complete(null);
            }

            @Override
            public void timedOut() {
                fail(reached);
            }
        });
        delays.afterMillis(TIMEOUT_MILLIS).thenRun(() -> fail(reached));
        return reached;
    }

    private static void fail(CompletableFuture<Void> reached) {
        reached.completeExceptionally(EtcdError.TIMEOUT_WAIT_APPLIED_INDEX.exception());
    }
}
