/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.wire.rpc.OutgoingResponse;
import dev.quorate.wire.rpc.ReaderTimeout;
import dev.quorate.wire.rpc.UnaryRpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Call with one request and one response. One object is the listener of the call, the callback of the service and the
 * task that sends the response, because this is the path of most requests.
 */
final class UnaryCall<A> extends ServerCall.Listener<Bytes>
        implements BiConsumer<@Nullable A, @Nullable Throwable>, ReplyQueue.Reply {
    /** A longer transaction may have so many operations that decoding and checking it would block an event loop. */
    private static final int TXN_BYTES_ON_LOOP_MAX = 64 << 10;

    /**
     * Handler of the calls of one RPC.
     *
     * @param admission checks calls and returns the services for them
     * @param bytesOnLoopMax longest request that is decoded on the event loop
     * @param pool decodes longer requests
     * @param log logs slow calls
     * @param sentBytes counts responses that are sent in pieces
     */
    private record Method<A>(
            UnaryRpc<?, A> rpc,
            CallAdmission admission,
            int bytesOnLoopMax,
            Executor pool,
            CallLog log,
            Metrics.Counter sentBytes)
            implements ServerCallHandler<Bytes, Bytes> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, Bytes> call, Metadata headers) {
            call.request(2);
            return new UnaryCall<>(this, call, admission.refusal(rpc, headers), CallAdmission.callerOf(call, headers));
        }

        CompletableFuture<A> serve(Services services, Bytes request, ResponseMemory memory) {
            if (request.length() <= bytesOnLoopMax) {
                return rpc.call(services, request, memory);
            }
            try {
                return CompletableFuture.supplyAsync(() -> rpc.call(services, request, memory), pool)
                        .thenCompose(Function.identity());
            } catch (RejectedExecutionException e) {
                return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
            }
        }
    }

    private final Method<A> method;
    private final ServerCall<Bytes, Bytes> call;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private final @Nullable Status refusal;
    private final Caller caller;
    private final Services services;
    private final CallStream stream;
    private final ResponseMemory memory;
    private @Nullable ReaderTimeout timeout;
    private @Nullable PieceWriter pieces;
    private boolean served;
    private Bytes request = Bytes.EMPTY;
    private long startNanos;
    private @Nullable CompletableFuture<A> pending;
    private @Nullable A response;
    private @Nullable Throwable failure;

    private UnaryCall(Method<A> method, ServerCall<Bytes, Bytes> call, @Nullable Status refusal, Caller caller) {
        this.method = method;
        this.call = call;
        this.refusal = refusal;
        this.caller = caller;
        this.services = method.admission().servicesFor(caller);
        this.stream = CallStream.ofStarting();
        this.memory = method.admission().openResponse();
    }

    /** Returns the handler of the calls of an RPC. */
    static ServerCallHandler<Bytes, Bytes> handler(
            UnaryRpc<?, ?> rpc, CallAdmission admission, Executor pool, CallLog log, Metrics.Counter sentBytes) {
        return new Method<>(
                rpc,
                admission,
                rpc.name().equals(KvMethods.TXN.name()) ? TXN_BYTES_ON_LOOP_MAX : Integer.MAX_VALUE,
                pool,
                log,
                sentBytes);
    }

    /**
     * Serves the request before the client has closed its side, as grpc-go does. Otherwise clients could accumulate
     * unfinished requests.
     */
    @Override
    public void onMessage(Bytes message) {
        if (served) {
            return; // further requests are ignored
        }
        served = true;
        Status refused = refusal != null ? refusal : method.admission().refusal(message);
        if (refused != null) {
            close(refused, message);
            return;
        }
        request = message;
        startNanos = method.log().now();
        CompletableFuture<A> future;
        try {
            future = method.serve(services, message, memory);
        } catch (RuntimeException e) {
            accept(null, e);
            return;
        }
        pending = future;
        future.whenComplete(this);
    }

    @Override
    public void onHalfClose() {
        if (!served) {
            served = true;
            call.close(refusal != null ? refusal : Failures.NO_UNARY_REQUEST, new Metadata());
        }
    }

    @Override
    public ServerCall<?, ?> call() {
        return call;
    }

    @Override
    public void accept(@Nullable A result, @Nullable Throwable problem) {
        response = result;
        failure = problem;
        replies.offer(this);
    }

    @Override
    public void run() {
        Throwable problem = failure;
        if (problem != null || call.isCancelled()) {
            fail(problem);
            return;
        }
        EncodedResponse encoded;
        try {
            encoded = encode();
        } catch (EtcdException e) {
            fail(e);
            return;
        }
        int length = (int) encoded.lengthBytes();
        maybeLog(length);
        forgetResponse();
        send(encoded, length);
    }

    private void fail(@Nullable Throwable problem) {
        Bytes message = request;
        maybeLog(0);
        forgetResponse();
        memory.close();
        if (problem != null && !call.isCancelled()) {
            close(Failures.statusOf(problem), message);
        }
    }

    private void close(Status status, Bytes message) {
        method.log().stats.failed(method.rpc().name(), caller, message, String.valueOf(status.getDescription()));
        call.close(status, new Metadata());
    }

    /** The call lives until the client has read its response, and must not hold that twice. */
    private void forgetResponse() {
        request = Bytes.EMPTY;
        response = null;
        pending = null;
    }

    private void send(EncodedResponse encoded, int length) {
        if (length > ResponseMemory.FREE_BYTES || !encoded.isResident()) {
            timeout = stream.timeout(memory);
            timeout.restart();
            if (length > MemoryShare.SMALL_BYTES || !encoded.isResident()) {
                pieces = new PieceWriter(call, stream, timeout, method.pool(), method.sentBytes());
                pieces.start(new OutgoingResponse(encoded, memory), length);
                return;
            }
        }
        call.sendHeaders(new Metadata());
        call.sendMessage(encoded.next(length));
        call.close(Status.OK, new Metadata());
    }

    private void maybeLog(int responseBytes) {
        boolean slow = method.log().stats.isSlow(startNanos);
        method.log().stats.answered(method.rpc().name(), caller, slow, request, response, responseBytes);
        if (method.log().isDue(slow)) {
            method.log().log(call, startNanos, request, response, responseBytes);
        }
    }

    @SuppressWarnings("NullAway") // without a failure there is a response; RPCs with an empty one have null
    private EncodedResponse encode() {
        return method.rpc().encode(response, memory);
    }

    /** Called when the response and the trailers are written to the socket. */
    @Override
    public void onComplete() {
        release();
    }

    private void release() {
        memory.close();
        if (timeout != null) {
            timeout.stop();
        }
        if (pieces != null) {
            pieces.stop();
        }
    }

    @Override
    public void onCancel() {
        release();
        CompletableFuture<A> running = pending;
        if (running != null) {
            running.cancel(false);
        }
    }
}
