/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.PeerCallException.Reason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/**
 * Peer calls of a single-member cluster. Every call fails with {@link Reason#UNREACHABLE}; handlers are never called.
 */
@API(status = API.Status.INTERNAL)
public final class NoPeerCalls implements PeerCalls {
    /** Creates an instance. */
    public NoPeerCalls() {}

    @Override
    public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
        return CompletableFuture.failedFuture(
                new PeerCallException(Reason.UNREACHABLE, "no connection to member " + Long.toHexString(memberId)));
    }

    @Override
    public void handle(String name, Handler handler) {}
}
