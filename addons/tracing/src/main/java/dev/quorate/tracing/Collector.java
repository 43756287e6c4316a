/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import dev.quorate.api.text.FailureText;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends batches to the collector, and repeats none. Confined to the thread of the SDK, which it blocks. */
final class Collector implements SpanExporter, ClientInterceptor {
    private static final int TIMEOUT_SECONDS = 10;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("quorate-tracing", true), NioIoHandler.newFactory());
    private final InetSocketAddress address;
    private final Backlog backlog;
    private volatile Status lastStatus = Status.UNKNOWN;
    private @Nullable Connection connection;

    private record Connection(ManagedChannel channel, SpanExporter otlp) {}

    Collector(InetSocketAddress address, Backlog backlog) {
        this.address = address;
        this.backlog = backlog;
    }

    @Override
    public CompletableResultCode export(Collection<SpanData> spans) {
        String failure;
        try {
            failure = send(spans) ? null : describe(lastStatus);
        } catch (UnknownHostException | RuntimeException e) {
            failure = FailureText.of(e);
        }
        backlog.exported(spans.size(), failure);
        return failure == null ? CompletableResultCode.ofSuccess() : CompletableResultCode.ofFailure();
    }

    /** A failure discards the channel, which would back off for up to two minutes, or keep a dead connection. */
    private boolean send(Collection<SpanData> spans) throws UnknownHostException {
        InetAddress[] hosts =
                connection == null ? InetAddress.getAllByName(address.getHostString()) : new InetAddress[0];
        int next = 0;
        do {
            Connection current = connection == null ? connect(hosts[next++]) : connection;
            connection = current;
            if (current.otlp()
                    .export(spans)
                    .join(2L * TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .isSuccess()) {
                return true;
            }
            current.channel().shutdownNow();
            connection = null;
        } while (lastStatus.getCode() != Status.Code.DEADLINE_EXCEEDED && next < hosts.length);
        return false;
    }

    @SuppressWarnings("deprecation") // a channel of the exporter's own hides the cause of a failure
    private Connection connect(InetAddress host) {
        // By its IP address, because gRPC refuses the underscore that names of containers often have.
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(host.getHostAddress(), address.getPort()))
                .eventLoopGroup(loop)
                .channelType(NioSocketChannel.class)
                .directExecutor()
                .usePlaintext()
                .intercept(this)
                .build();
        return new Connection(
                channel,
                OtlpGrpcSpanExporter.builder()
                        .setChannel(channel)
                        .setTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .build());
    }

    private static String describe(Status status) {
        return status.getCode() == Status.Code.DEADLINE_EXCEEDED
                ? "no answer within " + TIMEOUT_SECONDS + " s"
                : FailureText.of(status.asException());
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                var observer = new SimpleForwardingClientCallListener<>(listener) {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        lastStatus = status;
                        super.onClose(status, trailers);
                    }
                };
                super.start(observer, headers);
            }
        };
    }

    @Override
    public CompletableResultCode flush() {
        return CompletableResultCode.ofSuccess(); // export has waited
    }

    @Override
    public CompletableResultCode shutdown() {
        loop.shutdownGracefully();
        return CompletableResultCode.ofSuccess();
    }
}
