/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.ResponseMemory;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * RPC with one request and a stream of responses that are produced on demand.
 *
 * @param name full gRPC name
 * @param servedByLearners whether a learner serves the RPC
 * @param method decodes a request and calls the service; throws {@link dev.quorate.api.bytes.MalformedProtoException}
 *     if the request is malformed
 */
@API(status = API.Status.INTERNAL)
public record ServerStreamRpc(
        String name, boolean servedByLearners, UnaryRpc.Method<ProtoReader, ResponseStream> method) implements Rpc {
    /**
     * Decodes a request and calls the service.
     *
     * @param services services with the permissions of the caller
     * @param request the encoded request
     * @param memory account of the call
     * @return the responses
     */
    public CompletableFuture<ResponseStream> call(Services services, ProtoReader request, ResponseMemory memory) {
        return method.apply(services, request, memory);
    }

    @Override
    public Kind kind() {
        return Kind.SERVER_STREAMING;
    }
}
