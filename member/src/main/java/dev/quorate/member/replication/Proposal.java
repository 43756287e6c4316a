/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.bytes.Bytes;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * A pending proposal and the future of its response. One object for both, because there is one per write.
 *
 * <p>The apply thread applies its entry while it builds a batch, and calls {@link #finish} once reads see that batch.
 */
@API(status = API.Status.INTERNAL)
public abstract class Proposal<R> extends CompletableFuture<R> {
    final long id;
    final Bytes data; // of its entry
    final long startNanos;

    Proposal(long id, Bytes data, long startNanos) {
        this.id = id;
        this.data = data;
        this.startNanos = startNanos;
    }

    /** Completes the future with the outcome of the applied entry. */
    public abstract void finish();
}
