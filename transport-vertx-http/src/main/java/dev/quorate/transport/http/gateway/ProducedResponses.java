/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.wire.rpc.ReaderTimeout;
import dev.quorate.wire.rpc.ResponseStream;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Responses that are produced on demand, on a thread that may block. */
final class ProducedResponses implements Responses {
    private final ResponseStream source;
    private final ResponseMemory memory;
    private final Executor loop;
    private final Executor pool;
    private final ReaderTimeout timeout;
    private boolean producing; // confined, as the field below, to the event loop
    private boolean closed;

    ProducedResponses(ResponseStream source, ResponseMemory memory, Executor loop, Executor pool) {
        this.source = source;
        this.memory = memory;
        this.loop = loop;
        this.pool = pool;
        timeout = LongMessage.timeout(memory, loop, this::close);
    }

    @Override
    public CompletableFuture<Optional<Bytes>> next() {
        if (closed) {
            return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        }
        timeout.pause();
        producing = true;
        return CompletableFuture.supplyAsync(this::produce, pool)
                .whenCompleteAsync(
                        (response, failure) -> {
                            producing = false;
                            if (closed) {
                                source.close();
                            } else {
                                timeout.restart();
                            }
                        },
                        loop);
    }

    private Optional<Bytes> produce() {
        Bytes response = source.next();
        if (response != null && !memory.tryCover(2L * response.length())) { // as message and as text
            throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
        }
        return Optional.ofNullable(response);
    }

    /** Closes the source, which is not thread-safe, once no response is being produced. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            timeout.stop();
            memory.close();
            if (!producing) {
                source.close();
            }
        }
    }
}
