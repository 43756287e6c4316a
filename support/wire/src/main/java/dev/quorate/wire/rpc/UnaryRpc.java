/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.rpc.Method;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * RPC with one request and one response.
 *
 * @param service answers a request
 * @param encoder encodes a response; the result may share memory with it
 */
@API(status = API.Status.INTERNAL)
public record UnaryRpc<Q, A>(Method<Q, A> method, ServiceCall<Q, A> service, Function<A, EncodedResponse> encoder)
        implements Rpc {
    /**
     * Decodes a request and calls the service.
     *
     * @param services services with the permissions of the caller
     * @param request the encoded request
     * @param memory reservation of the call
     * @return the response. Fails with {@link dev.quorate.api.error.EtcdException} for expected outcomes
     * @throws dev.quorate.api.bytes.MalformedProtoException if the request is malformed
     */
    public CompletableFuture<A> call(Services services, Bytes request, ResponseMemory memory) {
        return service.apply(services, method.request().decode(request), memory);
    }

    /**
     * Encodes a response, and counts it in the reservation of its call.
     *
     * @return the encoded message, whose length fits an {@code int}
     * @throws EtcdException if the response cannot be sent
     */
    public EncodedResponse encode(A response, ResponseMemory memory) {
        if (memory.isDropped()) {
            throw ResponseMemory.droppedFailure();
        }
        EncodedResponse encoded = encoder.apply(response);
        if (encoded.lengthBytes() > Integer.MAX_VALUE) {
            throw new EtcdException(
                    StatusCode.RESOURCE_EXHAUSTED,
                    "grpc: trying to send message larger than max (" + encoded.lengthBytes() + " vs. "
                            + Integer.MAX_VALUE + ")");
        }
        if (encoded.residentBytes() > ResponseMemory.FREE_BYTES && !memory.tryCover(encoded.residentBytes())) {
            throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
        }
        return encoded;
    }
}
