/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.inbound.Services;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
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
        String name,
        boolean servedByLearners,
        BiFunction<Services, ProtoReader, CompletableFuture<ResponseStream>> method)
        implements Rpc {
    @Override
    public Kind kind() {
        return Kind.SERVER_STREAMING;
    }
}
