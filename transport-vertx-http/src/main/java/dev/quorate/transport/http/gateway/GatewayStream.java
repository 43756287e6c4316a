/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.platform.Clock;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import dev.quorate.wire.rpc.RpcCounters;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Call of a streaming RPC. The reply begins with the first response, because a failure before it decides the HTTP
 * status. Confined to the event loop.
 */
final class GatewayStream {
    private static final int OK = 200;

    private final Descriptor type;
    private final CallSlots slots;
    private final RpcCounters counters;
    private final Consumer<StatusCode> onEnd;
    private final Executor loop;
    private final Clock clock;
    private long startNanos;
    private @Nullable Responses responses;
    private boolean hasSlot;
    private boolean ended;

    /**
     * Creates a call.
     *
     * @param counters counts the call and its responses
     * @param onEnd called with the final status of a call that has started
     */
    GatewayStream(Descriptor type, GatewayCall.Settings settings, RpcCounters counters, Consumer<StatusCode> onEnd) {
        this.onEnd = onEnd;
        this.type = type;
        this.slots = settings.slots();
        this.counters = counters;
        this.loop = settings.loop();
        this.clock = settings.monitoring().clock();
    }

    /**
     * Starts the call when there is a slot for it.
     *
     * @param start starts the RPC
     * @param disconnected completes if the client disconnects
     * @return the reply; never completes if the client disconnects before the first response
     */
    CompletableFuture<Reply> open(
            Supplier<CompletableFuture<? extends Responses>> start, CompletableFuture<Void> disconnected) {
        CompletableFuture<Void> slot = slots.acquire();
        disconnected.thenRunAsync(
                () -> {
                    slot.cancel(false);
                    end(StatusCode.CANCELED);
                },
                loop);
        return slot.thenCompose(granted -> {
                    hasSlot = true;
                    startNanos = clock.monotonicNanos();
                    counters.startedWithoutVersion();
                    return start.get();
                })
                .thenComposeAsync(this::awaitFirst, loop)
                .exceptionallyAsync(
                        failure -> {
                            end(GatewayStatus.codeOf(failure));
                            return GatewayStatus.of(failure).pageOfStream();
                        },
                        loop);
    }

    private CompletableFuture<Reply> awaitFirst(Responses opened) {
        responses = opened;
        if (ended) {
            opened.close();
            return new CompletableFuture<>();
        }
        return opened.next().thenApply(first -> {
            if (first.isEmpty()) {
                end(StatusCode.OK);
                return new Page(OK, Map.of(), Bytes.EMPTY);
            }
            return new ReplyStream(
                    OK,
                    GatewayCall.successHeaders(),
                    new ResponseLines(type, first.get(), opened, counters, this::end));
        });
    }

    private void end(StatusCode code) {
        if (!ended) {
            ended = true;
            if (responses != null) {
                responses.close();
            }
            if (hasSlot) {
                counters.handled(code);
                onEnd.accept(code);
                counters.took(clock.monotonicNanos() - startNanos);
                slots.release();
            }
        }
    }
}
