/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.inbound.Services;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apiguardian.api.API;

/**
 * RPC with one request and one response.
 *
 * @param <Q> type of the request
 * @param <A> type of the response
 * @param name full gRPC name
 * @param servedByLearners whether a learner serves the RPC
 * @param decoder decodes a request
 * @param method calls the service
 * @param encoder encodes a response, as one or more consecutive parts. Parts may share memory with the response
 */
@API(status = API.Status.INTERNAL)
public record UnaryRpc<Q, A>(
        String name,
        boolean servedByLearners,
        Function<ProtoReader, Q> decoder,
        BiFunction<Services, Q, CompletableFuture<A>> method,
        Function<A, List<Bytes>> encoder)
        implements Rpc {
    @Override
    public Kind kind() {
        return Kind.UNARY;
    }

    /**
     * Decodes a request and calls the service.
     *
     * @param services services with the permissions of the caller
     * @param request the encoded request
     * @return the response. Fails with {@link dev.quorate.api.error.EtcdException} for expected outcomes
     * @throws dev.quorate.api.bytes.MalformedProtoException if the request is malformed
     */
    public CompletableFuture<A> call(Services services, ProtoReader request) {
        return method.apply(services, decoder.apply(request));
    }

    /**
     * Encodes a response in one array.
     *
     * @param response the response
     * @return the encoded message
     */
    public Bytes encode(A response) {
        List<Bytes> parts = encoder.apply(response);
        if (parts.size() == 1) {
            return parts.get(0);
        }
        ProtoWriter writer =
                new ProtoWriter(parts.stream().mapToInt(Bytes::length).reduce(0, Math::addExact));
        parts.forEach(writer::rawBytes);
        return writer.toBytes();
    }
}
