/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.wire.rpc.ReaderTimeout;
import dev.quorate.wire.rpc.ResponseStream;
import dev.quorate.wire.rpc.ServerStreamRpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Call with one request and a stream of responses. Responses are produced in batches, and only while the connection is
 * writable, so a slow client costs the memory of one batch. A batch counts in the share for responses until it is
 * written.
 *
 * <p>Responses are produced on the pool and sent on the event loop.
 */
final class ServerStreamCall extends ServerCall.Listener<Bytes> {
    /** A batch ends with the response that reaches this size. Each batch costs two switches between threads. */
    private static final int BATCH_BYTES = 256 << 10;

    /**
     * Handler of the calls of one RPC.
     *
     * @param admission checks calls and returns the services for them
     * @param pool produces responses
     */
    record Method(ServerStreamRpc<?> rpc, CallAdmission admission, Executor pool)
            implements ServerCallHandler<Bytes, Bytes> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, Bytes> call, Metadata headers) {
            call.request(2);
            return new ServerStreamCall(
                    this, call, admission.refusal(rpc, headers), admission.servicesFor(call, headers));
        }
    }

    private final Method method;
    private final ServerCall<Bytes, Bytes> call;
    private final @Nullable Status refusal;
    private final Services services;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private final ResponseMemory memory;
    private final ReaderTimeout timeout;
    private @Nullable Bytes request;
    private @Nullable ResponseStream responses; // confined, as the fields below, to the event loop
    private boolean producing;
    private boolean headersSent;
    private boolean ended;

    private ServerStreamCall(
            Method method, ServerCall<Bytes, Bytes> call, @Nullable Status refusal, Services services) {
        this.method = method;
        this.call = call;
        this.refusal = refusal;
        this.services = services;
        this.memory = method.admission().openResponse();
        this.timeout = CallStream.ofStarting().timeout(memory);
    }

    @Override
    public void onMessage(Bytes message) {
        Status refused =
                request != null ? Failures.SEVERAL_REQUESTS : method.admission().refusal(message);
        if (refused != null) {
            end(refused);
            return;
        }
        request = message;
    }

    @Override
    public void onHalfClose() {
        Bytes message = request;
        if (refusal != null || message == null || ended) {
            end(refusal != null ? refusal : Failures.NO_REQUEST);
            return;
        }
        try {
            method.rpc()
                    .call(services, message, memory)
                    .whenComplete((opened, failure) -> replies.offer(call, () -> {
                        if (failure != null) {
                            end(Failures.statusOfStream(failure));
                        } else {
                            responses = opened;
                            produceNext();
                        }
                    }));
        } catch (RuntimeException e) {
            end(Failures.statusOfStream(e));
        }
    }

    @Override
    public void onReady() {
        produceNext();
    }

    @Override
    public void onCancel() {
        ended = true;
        closeResponses();
        onComplete();
    }

    @Override
    public void onComplete() {
        timeout.stop();
        memory.close();
    }

    private void produceNext() {
        if (ended) {
            closeResponses();
            return;
        }
        ResponseStream source = responses;
        if (source == null || producing || !call.isReady()) {
            return;
        }
        producing = true;
        timeout.pause();
        try {
            method.pool().execute(() -> produce(source));
        } catch (RejectedExecutionException e) {
            producing = false;
            end(Failures.statusOfStream(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception()));
        }
    }

    private void produce(ResponseStream source) {
        List<Bytes> batch = new ArrayList<>();
        Runnable then = fill(batch, source);
        replies.offer(call, () -> send(batch, then));
    }

    /** Adds responses to a batch. Returns the step that follows after they are sent. */
    private Runnable fill(List<Bytes> batch, ResponseStream source) {
        try {
            long bytes = 0;
            while (bytes < BATCH_BYTES) {
                Bytes response = source.next();
                if (response == null) {
                    return () -> end(Status.OK);
                }
                bytes += response.length();
                if (!memory.tryCover(bytes)) {
                    throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
                }
                batch.add(response);
            }
            return this::produceNext;
        } catch (RuntimeException | Error e) {
            return () -> end(Failures.statusOfStream(e));
        }
    }

    private void send(List<Bytes> batch, Runnable then) {
        try {
            for (int i = 0; i < batch.size() && !ended; i++) {
                sendHeaders();
                call.sendMessage(batch.get(i));
            }
        } finally {
            producing = false;
        }
        if (!ended) {
            timeout.restart();
        }
        then.run();
    }

    private void sendHeaders() {
        if (!headersSent) {
            headersSent = true;
            call.sendHeaders(new Metadata());
        }
    }

    private void end(Status status) {
        closeResponses();
        if (!ended) {
            ended = true;
            if (status.isOk()) {
                sendHeaders();
            }
            call.close(status, new Metadata());
        }
    }

    /**
     * Closes the source on the pool, because closing may block. While a response is being produced this does nothing;
     * {@link #send} then closes the source.
     */
    private void closeResponses() {
        ResponseStream source = responses;
        if (source == null || producing) {
            return;
        }
        responses = null;
        try {
            method.pool().execute(source::close);
        } catch (RejectedExecutionException e) {
            source.close();
        }
    }
}
