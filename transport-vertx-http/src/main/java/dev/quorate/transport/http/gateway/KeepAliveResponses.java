/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.memory.Outbox;
import dev.quorate.api.rpc.LeaseMethods;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Responses of {@code etcdserverpb.Lease/LeaseKeepAlive}, one for each request. An invalid request ends the stream
 * without an error, as in etcd.
 *
 * @param leases the service
 * @param requests reads the next request message; nothing after the last one
 * @param loop the event loop
 */
record KeepAliveResponses(Leases leases, Supplier<CompletableFuture<Optional<Bytes>>> requests, Executor loop)
        implements Responses {
    @Override
    public CompletableFuture<Optional<Bytes>> next() {
        return requests.get().thenComposeAsync(this::serve, loop).exceptionally(KeepAliveResponses::end);
    }

    private CompletableFuture<Optional<Bytes>> serve(Optional<Bytes> request) {
        if (request.isEmpty()) {
            return CompletableFuture.completedFuture(request);
        }
        return leases.keepAlive(
                        LeaseMethods.KEEP_ALIVE.request().decode(request.get()).id())
                .thenApplyAsync(
                        response ->
                                Optional.of(LeaseMethods.KEEP_ALIVE.response().encode(response)),
                        loop);
    }

    private static Optional<Bytes> end(Throwable failure) {
        if (EtcdException.causeOf(failure) instanceof JsonException) {
            return Optional.empty();
        }
        throw failure instanceof RuntimeException known ? known : new IllegalStateException(failure);
    }

    @Override
    public void pace(Supplier<Outbox> outbox) {
        var _ = outbox.get(); // counts the responses when they are written
    }

    @Override
    public void close() {
        // a stream holds nothing between its requests
    }
}
