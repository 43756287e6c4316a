/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.ResponseMemory;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Starts calls to the members on behalf of a caller. Thread-safe. */
final class Calls {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final Map<String, MethodDescriptor<Bytes, Bytes>> METHODS = new ConcurrentHashMap<>();

    private final Endpoints endpoints;
    private final int sendBytesMax;
    private final Caller caller;
    private final ResponseMemory memory;

    Calls(Endpoints endpoints, int sendBytesMax, Caller caller) {
        this(endpoints, sendBytesMax, caller, ResponseMemory.UNLIMITED);
    }

    private Calls(Endpoints endpoints, int sendBytesMax, Caller caller, ResponseMemory memory) {
        this.endpoints = endpoints;
        this.sendBytesMax = sendBytesMax;
        this.caller = caller;
        this.memory = memory;
    }

    /** Returns calls whose responses count in an account while they arrive, and fail if it has no room. */
    Calls within(ResponseMemory account) {
        return new Calls(endpoints, sendBytesMax, caller, account);
    }

    /**
     * Sends a request that has one response. If the returned future is canceled, the call is canceled, too.
     *
     * @param method full gRPC name
     * @param request writes the request
     * @param response decodes the response
     */
    <A> CompletableFuture<A> unary(
            String method, Consumer<ProtoWriter> request, Function<ProtoReader, @Nullable A> response) {
        ProtoWriter writer = new ProtoWriter();
        request.accept(writer);
        if (writer.size() > sendBytesMax) {
            return CompletableFuture.failedFuture(new EtcdException(
                    StatusCode.RESOURCE_EXHAUSTED,
                    "trying to send message larger than max (" + writer.size() + " vs. " + sendBytesMax + ")"));
        }
        UnaryResponse<A> listener = new UnaryResponse<>(response);
        CallOptions options = CallOptions.DEFAULT.withStreamTracerFactory(
                new ResponseMeter(memory, method.endsWith("/Range"), listener.future));
        ClientCall<Bytes, Bytes> call = newCall(method, MethodDescriptor.MethodType.UNARY, options);
        call.start(listener, headers(false));
        call.request(2); // as gRPC's own stubs, to detect a second response
        call.sendMessage(writer.toBytes());
        call.halfClose();
        // Only now: a member can refuse the request at once, and the calls above throw after a cancellation.
        listener.future.whenComplete((result, failure) -> {
            if (failure != null) {
                call.cancel("the response is no longer needed", null); // no effect on a closed call
            }
        });
        return listener.future;
    }

    /** Starts a call with streams of messages. The caller requests responses from the returned call. */
    ClientCall<Bytes, Bytes> stream(String method, boolean requireLeader, ClientCall.Listener<Bytes> listener) {
        ClientCall<Bytes, Bytes> call = newStream(method, CallOptions.DEFAULT);
        call.start(listener, headers(requireLeader));
        return call;
    }

    /** Returns such a call before its start, for which the caller passes {@link #headers}. */
    ClientCall<Bytes, Bytes> newStream(String method, CallOptions options) {
        return newCall(method, MethodDescriptor.MethodType.BIDI_STREAMING, options);
    }

    private ClientCall<Bytes, Bytes> newCall(String method, MethodDescriptor.MethodType type, CallOptions options) {
        MethodDescriptor<Bytes, Bytes> descriptor = METHODS.computeIfAbsent(
                method,
                name -> MethodDescriptor.<Bytes, Bytes>newBuilder()
                        .setType(type)
                        .setFullMethodName(name)
                        .setRequestMarshaller(MessageBytes.INSTANCE)
                        .setResponseMarshaller(MessageBytes.INSTANCE)
                        .build());
        return endpoints.next().newCall(descriptor, options);
    }

    Metadata headers(boolean requireLeader) {
        Metadata headers = new Metadata();
        if (!caller.token().isEmpty()) {
            headers.put(TOKEN, caller.token());
        }
        if (requireLeader) {
            headers.put(HAS_LEADER, "true");
        }
        return headers;
    }

    /** Converts the status of a failed call. */
    static EtcdException failureOf(Status status) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        Throwable cause = status.getCause();
        return new EtcdException(
                StatusCode.values()[status.getCode().value()],
                cause == null || cause.getMessage() == null ? text : text + ": " + cause.getMessage());
    }

    private static final class UnaryResponse<A> extends ClientCall.Listener<Bytes> {
        private final CompletableFuture<A> future = new CompletableFuture<>();
        private final Function<ProtoReader, @Nullable A> decoder;
        private @Nullable Bytes message; // confined to the thread of the call

        UnaryResponse(Function<ProtoReader, @Nullable A> decoder) {
            this.decoder = decoder;
        }

        @Override
        public void onMessage(Bytes response) {
            message = response;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            Bytes response = message;
            if (!status.isOk()) {
                future.completeExceptionally(failureOf(status));
            } else if (response == null) {
                future.completeExceptionally(new EtcdException(StatusCode.INTERNAL, "the member sent no response"));
            } else {
                try {
                    future.complete(decoder.apply(new ProtoReader(response)));
                } catch (MalformedProtoException e) {
                    future.completeExceptionally(new EtcdException(
                            StatusCode.INTERNAL, "the member sent a malformed response: " + e.getMessage()));
                }
            }
        }
    }
}
