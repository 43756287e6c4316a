/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.memory.Outbox;
import dev.quorate.api.message.ElectionMessages;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.rpc.ElectionMethods;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Responses of {@code v3electionpb.Election/Observe}. Only the latest leader is pending, so a slow client skips earlier
 * leaders.
 */
final class LeaderResponses implements Responses, Elections.Observer {
    private final Executor loop;
    private final Elections.Observation observation;
    private @Nullable CompletableFuture<Optional<Bytes>> requested; // confined, as the fields below, to the event loop
    private @Nullable LeaderResponse latest;
    private @Nullable Throwable failure;
    private @Nullable Outbox outbox;

    LeaderResponses(Elections elections, Bytes name, Executor loop) {
        this.loop = loop;
        this.observation = elections.observe(name, this);
    }

    @Override
    public void onLeader(LeaderResponse response) {
        loop.execute(() -> {
            latest = response;
            deliver();
        });
    }

    @Override
    public void onEnd(Throwable cause) {
        loop.execute(() -> {
            failure = cause;
            deliver();
        });
    }

    @Override
    public CompletableFuture<Optional<Bytes>> next() {
        CompletableFuture<Optional<Bytes>> response = new CompletableFuture<>();
        requested = response;
        deliver();
        return response;
    }

    @Override
    public void pace(Supplier<Outbox> supplier) {
        Outbox opened = supplier.get();
        opened.onRoom(this::deliver);
        outbox = opened;
    }

    private void deliver() {
        CompletableFuture<Optional<Bytes>> waiting = requested;
        LeaderResponse leader = latest;
        Throwable cause = failure;
        if (waiting == null) {
            return;
        }
        if (leader != null) {
            if (outbox != null && !outbox.tryAdd(Responses.lineBytes(ElectionMessages.sizeMax(leader)))) {
                return;
            }
            latest = null;
            requested = null;
            waiting.complete(Optional.of(ElectionMethods.OBSERVE.response().encode(leader)));
        } else if (cause != null) {
            requested = null;
            waiting.completeExceptionally(cause);
        }
    }

    @Override
    public void close() {
        observation.cancel();
    }
}
