/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import com.google.protobuf.Message;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/** Ordinary requests to a loopback port: gRPC on one connection, HTTP on a new one each. No retries. Thread-safe. */
final class Calls implements AutoCloseable {
    /** Time after which a request counts as never answered. */
    private static final int TIMEOUT_MILLIS = 60_000;

    private final ManagedChannel channel;

    Calls(int port) {
        channel = Rpc.channelBuilder("127.0.0.1:" + port)
                .directExecutor()
                .disableRetry()
                .build();
    }

    PutResponse put(PutRequest request) {
        return call("KV/Put", request, PutResponse.getDefaultInstance());
    }

    RangeResponse get(RangeRequest request) {
        return call("KV/Range", request, RangeResponse.getDefaultInstance());
    }

    <Q extends Message, A extends Message> A call(String method, Q request, A responseType) {
        return ClientCalls.blockingUnaryCall(
                channel,
                method(method, request, responseType),
                CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS),
                request);
    }

    /** Opens a stream and sends its first message. */
    <Q extends Message, A extends Message> StreamObserver<Q> open(
            String method, Q first, A responseType, StreamObserver<A> responses) {
        StreamObserver<Q> requests = ClientCalls.asyncBidiStreamingCall(
                channel.newCall(method(method, first, responseType), CallOptions.DEFAULT), responses);
        requests.onNext(first);
        return requests;
    }

    private static <Q extends Message, A extends Message> MethodDescriptor<Q, A> method(
            String name, Q requestType, A responseType) {
        return MethodDescriptor.newBuilder(ProtoUtils.marshaller(requestType), ProtoUtils.marshaller(responseType))
                .setType(MethodDescriptor.MethodType.UNKNOWN)
                .setFullMethodName("etcdserverpb." + name)
                .build();
    }

    /** Returns the body of the response to a request such as {@code GET /metrics}, or fails unless it is a success. */
    static String http(int port, String line, String body) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            String type = body.startsWith("{") ? "json" : "x-www-form-urlencoded";
            String request =
                    "%s HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/%s\r\nContent-Length: %d\r\n\r\n%s"
                            .formatted(line, type, body.length(), body);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            String content =
                    response.substring(response.indexOf("\r\n\r\n") + 1).strip();
            if (!response.startsWith(" 20", "HTTP/1.0".length())) {
                throw new IOException(response.lines().findFirst().orElse("no response") + " " + content);
            }
            return content;
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
