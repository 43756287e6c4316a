/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.Method;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * RPC with one request and a stream of responses that are produced on demand.
 *
 * @param service opens the stream
 */
@API(status = API.Status.INTERNAL)
public record ServerStreamRpc<Q>(Method<Q, ?> method, ServiceCall<Q, ResponseStream> service) implements Rpc {
    /** Decodes a request and calls the service, as {@link UnaryRpc#call} does. */
    public CompletableFuture<ResponseStream> call(Services services, Bytes request, ResponseMemory memory) {
        return service.apply(services, method.request().decode(request), memory);
    }
}
