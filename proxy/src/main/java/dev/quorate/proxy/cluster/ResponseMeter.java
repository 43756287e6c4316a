/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.concurrent.CompletableFuture;

/** Counts the response of a member while gRPC receives it, and fails the call when the account has no room. */
final class ResponseMeter extends ClientStreamTracer.Factory {
    private final ResponseMemory memory;
    private final boolean readsOnly;
    private final CompletableFuture<?> response;

    ResponseMeter(ResponseMemory memory, boolean readsOnly, CompletableFuture<?> response) {
        this.memory = memory;
        this.readsOnly = readsOnly;
        this.response = response;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
        if (!readsOnly) {
            memory.require();
        }
        return new ClientStreamTracer() {
            @Override
            public void inboundWireSize(long bytes) {
                if (!memory.tryUse(bytes)) {
                    response.completeExceptionally(
                            readsOnly
                                    ? EtcdError.REQUEST_TOO_MANY_REQUESTS.exception()
                                    : ResponseMemory.droppedFailure());
                }
            }
        };
    }
}
