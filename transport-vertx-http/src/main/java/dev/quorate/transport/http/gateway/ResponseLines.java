/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.Outbox;
import dev.quorate.transport.http.route.Body;
import dev.quorate.wire.rpc.RpcCounters;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Body with a line for each response of a streaming RPC, and for the error if it fails. Confined to the event loop. */
final class ResponseLines implements Body {
    private final Descriptor type;
    private final Responses responses;
    private final RpcCounters counters;
    private final Consumer<StatusCode> closed;
    private @Nullable Bytes first;
    private boolean ended;
    private StatusCode status = StatusCode.CANCELED;

    /**
     * Creates the body.
     *
     * @param first the first response, which the gateway has awaited to know the HTTP status
     * @param responses the other ones
     * @param counters counts the responses
     * @param closed called with the final status when the body is closed
     */
    ResponseLines(
            Descriptor type, Bytes first, Responses responses, RpcCounters counters, Consumer<StatusCode> closed) {
        this.type = type;
        this.first = first;
        this.responses = responses;
        this.counters = counters;
        this.closed = closed;
    }

    @Override
    public CompletableFuture<Bytes> next() {
        Bytes known = first;
        first = null;
        if (known != null) {
            return CompletableFuture.completedFuture(line(known));
        } else if (ended) {
            return CompletableFuture.completedFuture(Bytes.EMPTY);
        }
        return responses.next().handle((response, failure) -> {
            if (failure != null) {
                GatewayStatus failed = GatewayStatus.of(failure);
                status = failed.code();
                ended = true;
                return failed.line();
            }
            if (response.isEmpty()) {
                status = StatusCode.OK;
            }
            return response.map(this::line).orElse(Bytes.EMPTY);
        });
    }

    @Override
    public void pace(Supplier<Outbox> outbox) {
        responses.pace(outbox);
    }

    private Bytes line(Bytes response) {
        counters.sent();
        counters.addSentBytes(response.length());
        JsonText text = new JsonText(2 * response.length() + 128);
        text.raw("{\"result\":");
        JsonMessage.write(type, new ProtoReader(response), text);
        return text.raw("}\n").take();
    }

    @Override
    public void close() {
        closed.accept(status);
    }
}
