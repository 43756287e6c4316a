/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Receiver of OTLP over gRPC on the loopback interface.
 *
 * <p>Source of the field numbers: opentelemetry-proto, {@code trace.proto} and {@code common.proto}.
 */
final class SpanReceiver implements AutoCloseable {
    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";

    /** A span with its ids in hexadecimal. The error is empty unless the status is {@code ERROR}. */
    record Span(
            String trace, String id, String parent, String name, String kind, String error, Attributes attributes) {}

    /** The attributes of a span and of its resource, and its trace state. */
    record Attributes(Map<String, Object> own, Map<String, Object> resource, String state) {}

    private final Queue<Span> spans = new ConcurrentLinkedQueue<>();
    private final Server server;
    private final Queue<Consumer<StreamObserver<Empty>>> nextAnswers = new ConcurrentLinkedQueue<>();
    private volatile boolean silent;

    SpanReceiver(int port) throws IOException {
        this(NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
    }

    SpanReceiver(NettyServerBuilder listener) throws IOException {
        MethodDescriptor.Marshaller<Empty> any = ProtoUtils.marshaller(Empty.getDefaultInstance());
        server = listener.addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(
                                MethodDescriptor.newBuilder(any, any)
                                        .setType(MethodDescriptor.MethodType.UNARY)
                                        .setFullMethodName(SERVICE + "/Export")
                                        .build(),
                                ServerCalls.asyncUnaryCall(this::export))
                        .build())
                .build()
                .start();
    }

    int port() {
        return server.getPort();
    }

    List<Span> spans() {
        return List.copyOf(spans);
    }

    /** From now on, takes spans but never answers. */
    void stopAnswering() {
        silent = true;
    }

    /** Refuses one more batch, without taking its spans. */
    void refuseOnce(Status status) {
        nextAnswers.add(response -> response.onError(status.asException()));
    }

    /** Answers one more batch with a partial success that rejects one span. */
    void rejectOneSpan(String reason) {
        ByteString partial = ByteString.copyFromUtf8("\010\001\022" + (char) reason.length() + reason);
        UnknownFieldSet.Field field =
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(partial).build();
        nextAnswers.add(response -> {
            response.onNext(Empty.newBuilder()
                    .setUnknownFields(
                            UnknownFieldSet.newBuilder().addField(1, field).build())
                    .build());
            response.onCompleted();
        });
    }

    private void export(Empty request, StreamObserver<Empty> response) {
        Consumer<StreamObserver<Empty>> special = nextAnswers.poll();
        if (special != null) {
            special.accept(response);
            return;
        }
        for (UnknownFieldSet ofResource : messages(request.getUnknownFields(), 1)) {
            Map<String, Object> resource = attributes(message(ofResource, 1), 1);
            for (UnknownFieldSet ofScope : messages(ofResource, 2)) {
                messages(ofScope, 2).forEach(span -> spans.add(spanOf(span, resource)));
            }
        }
        if (!silent) {
            response.onNext(Empty.getDefaultInstance());
            response.onCompleted();
        }
    }

    private static Span spanOf(UnknownFieldSet span, Map<String, Object> resource) {
        UnknownFieldSet status = message(span, 15);
        return new Span(
                HexFormat.of().formatHex(bytes(span, 1).toByteArray()),
                HexFormat.of().formatHex(bytes(span, 2).toByteArray()),
                HexFormat.of().formatHex(bytes(span, 4).toByteArray()),
                bytes(span, 5).toStringUtf8(),
                List.of("", "INTERNAL", "SERVER", "CLIENT").get((int) number(span, 6)),
                number(status, 3) == 2 ? "ERROR " + bytes(status, 2).toStringUtf8() : "",
                new Attributes(attributes(span, 9), resource, bytes(span, 3).toStringUtf8()));
    }

    private static Map<String, Object> attributes(UnknownFieldSet owner, int field) {
        Map<String, Object> attributes = new TreeMap<>();
        for (UnknownFieldSet pair : messages(owner, field)) {
            UnknownFieldSet value = message(pair, 2);
            Object other =
                    value.hasField(3) ? number(value, 3) : '"' + bytes(value, 1).toStringUtf8() + '"';
            attributes.put(bytes(pair, 1).toStringUtf8(), value.hasField(2) ? number(value, 2) != 0 : other);
        }
        return attributes;
    }

    private static long number(UnknownFieldSet owner, int field) {
        return owner.getField(field).getVarintList().stream().findFirst().orElse(0L);
    }

    private static ByteString bytes(UnknownFieldSet owner, int field) {
        return ByteString.copyFrom(owner.getField(field).getLengthDelimitedList());
    }

    private static UnknownFieldSet message(UnknownFieldSet owner, int field) {
        return parse(bytes(owner, field));
    }

    private static List<UnknownFieldSet> messages(UnknownFieldSet owner, int field) {
        return owner.getField(field).getLengthDelimitedList().stream()
                .map(SpanReceiver::parse)
                .toList();
    }

    private static UnknownFieldSet parse(ByteString bytes) {
        try {
            return UnknownFieldSet.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
