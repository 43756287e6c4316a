/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.transport.grpc.FrameClient.Frame;
import dev.quorate.transport.grpc.call.CallGuard;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Limits of streams and pings on the client port, frame by frame. */
@Timeout(60)
class Http2LimitsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int STREAMS_MAX = 2;
    private static final int ACK = 1;

    private Server server;
    private FrameClient client;

    @BeforeEach
    void connect() throws IOException {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0))
                .addService(new HealthStatusManager().getHealthService());
        HttpSide http = new HttpSide() {
            @Override
            public void take(ChannelHandlerContext context, boolean http2) {
                context.close();
            }

            @Override
            public boolean supportsHttp2() {
                return true;
            }
        };
        MemoryBudget memory = MemoryBudget.ofJvm();
        new SharedPort(
                        PortTraffic.GRPC_AND_HTTP,
                        http,
                        null,
                        new CallGuard(failure -> {}),
                        ClientConnections.ofProcess(memory.share(MemoryBudget.Use.CONNECTIONS)),
                        new SharedPort.Limits(STREAMS_MAX, TimeUnit.MINUTES.toNanos(5), 1 << 20, memory.requests()),
                        List.of())
                .install(builder);
        server = builder.directExecutor().build().start();
        client = new FrameClient(new InetSocketAddress(LOOPBACK, server.getPort()));
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        server.shutdownNow();
    }

    @Test
    void statesTheLimitsInTheFirstSettings() throws IOException {
        Frame first = client.read();

        Map<Integer, Integer> settings = new HashMap<>();
        while (first.payload().hasRemaining()) {
            settings.put((int) first.payload().getShort(), first.payload().getInt());
        }
        assertThat(first.type()).isEqualTo(Http2FrameTypes.SETTINGS);
        assertThat(settings).containsEntry(3, STREAMS_MAX).containsEntry(6, 1 << 20);
    }

    @Test
    void refusesOnlyTheExcessStreams() throws Exception {
        client.next(Http2FrameTypes.SETTINGS);
        client.write(Http2FrameTypes.SETTINGS, ACK, 0);
        for (int stream = 1; stream <= 7; stream += 2) {
            watchHealth(stream);
        }
        client.cancel(1);
        watchHealth(9);

        Map<Integer, Long> resets = new HashMap<>();
        for (Frame frame = client.read();
                frame.type() != Http2FrameTypes.DATA || frame.stream() != 9;
                frame = client.read()) {
            assertThat(frame.type()).isNotEqualTo(Http2FrameTypes.GO_AWAY);
            if (frame.type() == Http2FrameTypes.RST_STREAM) {
                resets.putIfAbsent(frame.stream(), (long) frame.payload().getInt());
            }
        }
        long refused = Http2Error.REFUSED_STREAM.code();
        assertThat(resets).isEqualTo(Map.of(5, refused, 7, refused));

        client.write(Http2FrameTypes.DATA, 0, 7, new byte[5]); // frames that were in flight during the refusal
        client.cancel(5);
        client.cancel(3);
        watchHealth(11);
        assertThat(client.next(Http2FrameTypes.DATA).stream()).isEqualTo(11);
    }

    @Test
    void answersFourPingsInARowBeforeItClosesTheConnection() throws Exception {
        watchHealth(1);
        client.next(Http2FrameTypes.DATA);

        for (int ping = 1; ping <= 4; ping++) {
            client.write(Http2FrameTypes.PING, 0, 0, new byte[8]);
            assertThat(client.read().type()).as("answer to ping %d", ping).isEqualTo(Http2FrameTypes.PING);
        }

        assertThat(new String(client.next(Http2FrameTypes.GO_AWAY).payload().array(), StandardCharsets.US_ASCII))
                .endsWith("too_many_pings");
    }

    /** Starts a call that gets one response and stays open. */
    private void watchHealth(int stream) throws IOException, Http2Exception {
        client.call(stream, FrameClient.headers("grpc.health.v1.Health/Watch"));
    }
}
