/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.memory.Outbox;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Responses that end with {@code no leader} after three election timeouts without a leader, as over gRPC. */
final class GuardedResponses implements Responses {
    private final Responses responses;
    private final Runnable unregister;
    private CompletableFuture<Optional<Bytes>> requested = new CompletableFuture<>();
    private boolean leaderLost;

    GuardedResponses(Responses responses, Health health, Executor loop) {
        this.responses = responses;
        unregister = health.whenLeaderLost(() -> loop.execute(() -> {
            leaderLost = true;
            responses.close();
            requested.completeExceptionally(EtcdError.NO_LEADER.exception());
        }));
    }

    @Override
    public CompletableFuture<Optional<Bytes>> next() {
        requested = leaderLost ? CompletableFuture.failedFuture(EtcdError.NO_LEADER.exception()) : responses.next();
        return requested;
    }

    @Override
    public void pace(Supplier<Outbox> outbox) {
        responses.pace(outbox);
    }

    @Override
    public void close() {
        unregister.run();
        responses.close();
    }
}
