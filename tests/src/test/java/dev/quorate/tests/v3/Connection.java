/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.Rpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Connection to one server that sends and receives raw bytes. Thread-safe. */
public final class Connection implements AutoCloseable {
    private static final int ANSWER_BYTES_MAX = 64 << 20;

    private record Raw(String method, RevisionShift shift) implements MethodDescriptor.Marshaller<ByteString> {
        @Override
        public InputStream stream(ByteString value) {
            return shift.request(method, value).newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
            try {
                return shift.response(method, ByteString.readFrom(stream));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final ManagedChannel channel;
    private final RevisionShift shift;

    public Connection(String endpoint) {
        this(endpoint, RevisionShift.NONE);
    }

    Connection(String endpoint, RevisionShift shift) {
        this.shift = shift;
        channel = Rpc.channelBuilder(endpoint)
                .directExecutor()
                .maxInboundMessageSize(ANSWER_BYTES_MAX)
                .build();
    }

    /** Starts a call. All calls use the bidirectional type, because unary and streaming calls are equal on the wire. */
    public ClientCall<ByteString, ByteString> start(String method, List<String> headers, Listener listener) {
        MethodDescriptor<ByteString, ByteString> descriptor = MethodDescriptor.<ByteString, ByteString>newBuilder()
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .setFullMethodName(method)
                .setRequestMarshaller(new Raw(method, shift))
                .setResponseMarshaller(new Raw(method, shift))
                .build();
        Metadata metadata = new Metadata();
        for (int i = 0; i < headers.size(); i += 2) {
            metadata.put(Metadata.Key.of(headers.get(i), Metadata.ASCII_STRING_MARSHALLER), headers.get(i + 1));
        }
        ClientCall<ByteString, ByteString> call = channel.newCall(descriptor, CallOptions.DEFAULT);
        call.start(listener, metadata);
        call.request(Integer.MAX_VALUE);
        return call;
    }

    /** Starts a call, sends all messages and half-closes it. */
    public PendingCall send(Call request) {
        Collector collector = new Collector(request.method());
        ClientCall<ByteString, ByteString> call = start(request.method(), request.headers(), collector);
        request.messages().forEach(call::sendMessage);
        call.halfClose();
        return new PendingCall(call, collector.result);
    }

    /** Starts a call and cancels it after its first response. */
    PendingCall firstResponse(Call request) {
        CompletableFuture<StepResult> first = new CompletableFuture<>();
        ClientCall<ByteString, ByteString> call = start(request.method(), request.headers(), new Listener() {
            @Override
            public void onMessage(ByteString message) {
                first.complete(ResponseFormat.of(request.method(), List.of(message), Status.OK));
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                first.complete(ResponseFormat.of(request.method(), List.of(), status));
            }
        });
        request.messages().forEach(call::sendMessage);
        first.whenComplete((result, failure) -> call.cancel("the first response is enough", null));
        return new PendingCall(call, first);
    }

    /** Makes a call and waits for its result. */
    public StepResult call(Call request) {
        return send(request).await();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Receives the messages and the status of a call on the thread of the connection. */
    public abstract static class Listener extends ClientCall.Listener<ByteString> {
        @Override
        public abstract void onMessage(ByteString message);

        @Override
        public abstract void onClose(Status status, Metadata trailers);
    }

    private static final class Collector extends Listener {
        private final String method;
        private final List<ByteString> parts = new ArrayList<>(1);
        private final CompletableFuture<StepResult> result = new CompletableFuture<>();

        Collector(String method) {
            this.method = method;
        }

        @Override
        public void onMessage(ByteString message) {
            parts.add(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            try {
                result.complete(ResponseFormat.of(method, parts, status));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            }
        }
    }
}
