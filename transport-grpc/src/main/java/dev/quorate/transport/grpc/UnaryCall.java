/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Services;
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
 *
 * @param <A> type of the response
 */
final class UnaryCall<A> extends ServerCall.Listener<Bytes>
        implements BiConsumer<@Nullable A, @Nullable Throwable>, ReplyQueue.Reply {
    private static final String TXN = "etcdserverpb.KV/Txn";

    /** A longer transaction may have so many operations that decoding and checking it would block an event loop. */
    private static final int TXN_BYTES_ON_LOOP_MAX = 64 << 10;

    /**
     * Handler of the calls of one RPC.
     *
     * @param <A> type of the response
     * @param rpc the RPC
     * @param admission checks calls and returns the services for them
     * @param bytesOnLoopMax longest request that is decoded on the event loop
     * @param pool decodes longer requests
     * @param log logs slow calls
     */
    private record Method<A>(
            UnaryRpc<?, A> rpc, CallAdmission admission, int bytesOnLoopMax, Executor pool, CallLog log)
            implements ServerCallHandler<Bytes, ResponseParts> {
        @Override
        public ServerCall.Listener<Bytes> startCall(ServerCall<Bytes, ResponseParts> call, Metadata headers) {
            call.request(2);
            return new UnaryCall<>(this, call, admission.refusal(rpc, headers), admission.servicesFor(call, headers));
        }

        CompletableFuture<A> serve(Services services, Bytes request) {
            if (request.length() <= bytesOnLoopMax) {
                return rpc.call(services, new ProtoReader(request));
            }
            try {
                return CompletableFuture.supplyAsync(() -> rpc.call(services, new ProtoReader(request)), pool)
                        .thenCompose(Function.identity());
            } catch (RejectedExecutionException e) {
                return CompletableFuture.failedFuture(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
            }
        }
    }

    private final Method<A> method;
    private final ServerCall<Bytes, ResponseParts> call;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private final @Nullable Status refusal;
    private final Services services;
    private boolean served;
    private Bytes request = Bytes.EMPTY;
    private long startNanos;
    private @Nullable CompletableFuture<A> pending;
    private @Nullable A response;
    private @Nullable Throwable failure;

    private UnaryCall(
            Method<A> method, ServerCall<Bytes, ResponseParts> call, @Nullable Status refusal, Services services) {
        this.method = method;
        this.call = call;
        this.refusal = refusal;
        this.services = services;
    }

    /** Returns the handler of the calls of an RPC. */
    static ServerCallHandler<Bytes, ResponseParts> handler(
            UnaryRpc<?, ?> rpc, CallAdmission admission, Executor pool, CallLog log) {
        return new Method<>(
                rpc, admission, rpc.name().equals(TXN) ? TXN_BYTES_ON_LOOP_MAX : Integer.MAX_VALUE, pool, log);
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
            call.close(refused, new Metadata());
            return;
        }
        request = message;
        startNanos = method.log().now();
        CompletableFuture<A> future;
        try {
            future = method.serve(services, message);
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
            maybeLog(0);
            if (problem != null && !call.isCancelled()) {
                call.close(Failures.statusOf(problem), new Metadata());
            }
            return;
        }
        ResponseParts encoded = encode();
        maybeLog(encoded.available());
        response = null; // gRPC copies the encoded response; a large one should not be in memory three times
        call.sendHeaders(new Metadata());
        call.sendMessage(encoded);
        call.close(Status.OK, new Metadata());
    }

    private void maybeLog(int responseBytes) {
        if (method.log().isDue(startNanos)) {
            method.log().log(call, startNanos, request, response, responseBytes);
        }
    }

    @SuppressWarnings("NullAway") // without a failure there is a response; RPCs with an empty one have null
    private ResponseParts encode() {
        return new ResponseParts(method.rpc().encoder().apply(response));
    }

    @Override
    public void onCancel() {
        CompletableFuture<A> running = pending;
        if (running != null) {
            running.cancel(false);
        }
    }
}
