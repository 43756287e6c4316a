/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tracing;

import dev.quorate.tracing.LastAnswer.Answer;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends batches to the collector. Confined to the thread of the SDK, which it blocks. */
final class Collector implements SpanExporter {
    private static final int TIMEOUT_SECONDS = 10;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("quorate-tracing", true), NioIoHandler.newFactory());
    private final SocketAddress address;
    private final Backlog backlog;
    private @Nullable Connection connection;

    private record Connection(ManagedChannel channel, SpanExporter otlp, LastAnswer answer) {}

    Collector(SocketAddress address, Backlog backlog) {
        this.address = address;
        this.backlog = backlog;
    }

    /** Repeats a batch each second while the collector is unavailable, so that its restart loses nothing. */
    @Override
    public CompletableResultCode export(Collection<SpanData> spans) {
        Answer answer = send(spans);
        for (int i = 0; i < TIMEOUT_SECONDS && answer.code() == Status.Code.UNAVAILABLE; i++) {
            if (backlog.stopping.join(1, TimeUnit.SECONDS).isDone()) {
                break;
            }
            answer = send(spans);
        }
        String cause = answer.code() == Status.Code.DEADLINE_EXCEEDED
                ? "no answer within " + TIMEOUT_SECONDS + " s"
                : answer.text();
        backlog.exported(spans.size(), Math.min(spans.size(), answer.rejectedSpans()), cause);
        return CompletableResultCode.ofSuccess(); // the backlog reports losses
    }

    /** A failure discards the channel, which would back off for up to two minutes, or keep a dead connection. */
    private Answer send(Collection<SpanData> spans) {
        try {
            Iterator<SocketAddress> others = connection == null ? resolve().iterator() : Collections.emptyIterator();
            while (true) {
                Connection current = connection == null ? connect(others.next()) : connection;
                Answer answer = current.answer()
                        .of(() -> current.otlp().export(spans).join(2L * TIMEOUT_SECONDS, TimeUnit.SECONDS));
                connection = answer.code() == Status.Code.OK ? current : null;
                if (connection == null) {
                    current.channel().shutdownNow();
                }
                if (answer.code() != Status.Code.UNAVAILABLE || !others.hasNext()) {
                    return answer;
                }
            }
        } catch (UnknownHostException | RuntimeException e) {
            return Answer.failed(Status.UNAVAILABLE.withCause(e));
        }
    }

    /** Returns IP addresses, because gRPC refuses the underscore that names of containers often have. */
    private List<SocketAddress> resolve() throws UnknownHostException {
        return address instanceof InetSocketAddress inet
                ? Stream.of(InetAddress.getAllByName(inet.getHostString()))
                        .<SocketAddress>map(host -> new InetSocketAddress(host.getHostAddress(), inet.getPort()))
                        .toList()
                : List.of(address);
    }

    @SuppressWarnings("deprecation") // a channel of the exporter's own hides the answers
    private Connection connect(SocketAddress target) {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(target);
        if (target instanceof InetSocketAddress) {
            builder.channelType(NioSocketChannel.class);
        } else {
            builder.channelType(NioDomainSocketChannel.class, target.getClass())
                    .withOption(ChannelOption.SO_KEEPALIVE, null)
                    .overrideAuthority("localhost");
        }
        LastAnswer answer = new LastAnswer();
        ManagedChannel channel = builder.eventLoopGroup(loop)
                .directExecutor()
                .usePlaintext()
                .intercept(answer)
                .build();
        SpanExporter otlp = OtlpGrpcSpanExporter.builder()
                .setChannel(channel)
                .setTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .build();
        return new Connection(channel, otlp, answer);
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
