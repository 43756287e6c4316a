/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.Outbox;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.WatchResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Responses of {@code etcdserverpb.Watch/Watch}. Requests are read only while the client reads responses. The stream
 * stays open after the last request, and after an invalid one, as in etcd. It fails if a request exceeds a limit.
 */
final class WatchResponses implements Responses {
    private final Supplier<CompletableFuture<Optional<Bytes>>> requests;
    private final Executor loop;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final WatchStream stream;
    private @Nullable CompletableFuture<Optional<Bytes>> requested; // confined, as the fields below, to the event loop
    private @Nullable Throwable refusal;
    private @Nullable Outbox outbox;
    private boolean readingRequest;
    private boolean awaitingRoom;
    private boolean closed;

    /**
     * Opens the stream.
     *
     * @param watches the service
     * @param requests reads the next request message; nothing after the last one
     * @param loop runs tasks on the event loop
     */
    WatchResponses(Watches watches, Supplier<CompletableFuture<Optional<Bytes>>> requests, Executor loop) {
        this.requests = requests;
        this.loop = loop;
        this.stream = watches.open(this::onAvailable);
    }

    private void onAvailable() {
        if (scheduled.compareAndSet(false, true)) {
            loop.execute(() -> {
                scheduled.set(false);
                deliver();
            });
        }
    }

    @Override
    public CompletableFuture<Optional<Bytes>> next() {
        CompletableFuture<Optional<Bytes>> response = new CompletableFuture<>();
        requested = response;
        deliver();
        readRequest();
        return response;
    }

    @Override
    public void pace(Supplier<Outbox> supplier) {
        Outbox opened = supplier.get();
        opened.onRoom(this::deliver);
        outbox = opened;
    }

    private void deliver() {
        CompletableFuture<Optional<Bytes>> waiting = requested;
        if (waiting == null || closed) {
            return;
        }
        long bytes = stream.nextBytes();
        awaitingRoom = outbox != null && !(bytes > 0 ? outbox.tryAdd(Responses.lineBytes(bytes)) : outbox.hasRoom());
        if (awaitingRoom) {
            return;
        }
        WatchResponse response = stream.poll();
        if (response != null && response.cancelReason().equals(EtcdException.OUTVOTED)) {
            requested = null;
            waiting.completeExceptionally(EtcdException.outvoted());
        } else if (response != null) {
            requested = null;
            ProtoWriter writer = new ProtoWriter(WatchMessages.sizeMax(response));
            WatchMessages.write(writer, response);
            waiting.complete(Optional.of(writer.toBytes()));
        } else if (refusal != null) {
            requested = null;
            waiting.completeExceptionally(refusal);
        } else {
            readRequest();
        }
    }

    private void readRequest() {
        if (readingRequest || requested == null || awaitingRoom || closed) {
            return;
        }
        readingRequest = true;
        requests.get()
                .whenCompleteAsync(
                        (request, failure) -> {
                            if (failure == null && request.isPresent() && !closed) {
                                readingRequest = false;
                                stream.serve(WatchMessages.request(new ProtoReader(request.get())));
                                deliver();
                                readRequest();
                            } else if (failure != null && EtcdException.causeOf(failure) instanceof EtcdException) {
                                refusal = failure;
                                deliver();
                            }
                        },
                        loop);
    }

    @Override
    public void close() {
        closed = true;
        stream.close();
    }
}
