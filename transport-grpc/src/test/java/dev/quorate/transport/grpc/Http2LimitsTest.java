/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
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
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
    private Server server;
    private Socket socket;

    private record Frame(int type, int stream, ByteBuffer payload) {}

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
        SharedPort.install(
                builder,
                PortTraffic.GRPC_AND_HTTP,
                http,
                null,
                new CallGuard(failure -> {}),
                ClientConnections.ofProcess(memory.share(MemoryBudget.Use.CONNECTIONS)),
                new SharedPort.Limits(STREAMS_MAX, TimeUnit.MINUTES.toNanos(5), 1 << 20, memory.requests()));
        server = builder.directExecutor().build().start();
        socket = new Socket(LOOPBACK, server.getPort());
        socket.setSoTimeout(30_000);
        unsent.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        write(Http2FrameTypes.SETTINGS, 0, 0);
    }

    @AfterEach
    void close() throws IOException {
        encoder.close();
        socket.close();
        server.shutdownNow();
    }

    @Test
    void statesTheLimitsInTheFirstSettings() throws IOException {
        Frame first = read();

        Map<Integer, Integer> settings = new HashMap<>();
        while (first.payload().hasRemaining()) {
            settings.put((int) first.payload().getShort(), first.payload().getInt());
        }
        assertThat(first.type()).isEqualTo(Http2FrameTypes.SETTINGS);
        assertThat(settings).containsEntry(3, STREAMS_MAX).containsEntry(6, 1 << 20);
    }

    @Test
    void refusesOnlyTheExcessStreams() throws Exception {
        next(Http2FrameTypes.SETTINGS);
        write(Http2FrameTypes.SETTINGS, ACK, 0);
        for (int stream = 1; stream <= 7; stream += 2) {
            watchHealth(stream);
        }
        cancel(1);
        watchHealth(9);

        Map<Integer, Long> resets = new HashMap<>();
        for (Frame frame = read(); frame.type() != Http2FrameTypes.DATA || frame.stream() != 9; frame = read()) {
            assertThat(frame.type()).isNotEqualTo(Http2FrameTypes.GO_AWAY);
            if (frame.type() == Http2FrameTypes.RST_STREAM) {
                resets.putIfAbsent(frame.stream(), (long) frame.payload().getInt());
            }
        }
        long refused = Http2Error.REFUSED_STREAM.code();
        assertThat(resets).isEqualTo(Map.of(5, refused, 7, refused));

        write(Http2FrameTypes.DATA, 0, 7, new byte[5]); // frames that were in flight during the refusal
        cancel(5);
        cancel(3);
        watchHealth(11);
        assertThat(next(Http2FrameTypes.DATA).stream()).isEqualTo(11);
    }

    @Test
    void answersFourPingsInARowBeforeItClosesTheConnection() throws Exception {
        watchHealth(1);
        next(Http2FrameTypes.DATA);

        for (int ping = 1; ping <= 4; ping++) {
            write(Http2FrameTypes.PING, 0, 0, new byte[8]);
            assertThat(read().type()).as("answer to ping %d", ping).isEqualTo(Http2FrameTypes.PING);
        }

        assertThat(new String(next(Http2FrameTypes.GO_AWAY).payload().array(), StandardCharsets.US_ASCII))
                .endsWith("too_many_pings");
    }

    /** Starts a call that gets one response and stays open. */
    private void watchHealth(int stream) throws IOException, Http2Exception {
        ByteBuf block = Unpooled.buffer();
        encoder.encodeHeaders(
                stream,
                new DefaultHttp2Headers()
                        .method("POST")
                        .scheme("http")
                        .authority("localhost")
                        .path("/grpc.health.v1.Health/Watch")
                        .add("content-type", "application/grpc")
                        .add("te", "trailers"),
                block);
        write(Http2FrameTypes.HEADERS, END_HEADERS, stream, ByteBufUtil.getBytes(block));
        write(Http2FrameTypes.DATA, END_STREAM, stream, new byte[5]);
    }

    private void cancel(int stream) throws IOException {
        write(Http2FrameTypes.RST_STREAM, 0, stream, new byte[] {0, 0, 0, (byte) Http2Error.CANCEL.code()});
    }

    private void write(int type, int flags, int stream, byte... payload) throws IOException {
        DataOutputStream out = new DataOutputStream(unsent);
        out.writeInt(payload.length << 8 | type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    /** Sends the written frames together, and reads one frame. */
    private Frame read() throws IOException {
        unsent.writeTo(socket.getOutputStream());
        unsent.reset();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int lengthAndType = in.readInt();
        in.readByte(); // flags
        int stream = in.readInt();
        return new Frame(lengthAndType & 0xFF, stream, ByteBuffer.wrap(in.readNBytes(lengthAndType >>> 8)));
    }

    private Frame next(int type) throws IOException {
        Frame frame = read();
        while (frame.type() != type) {
            frame = read();
        }
        return frame;
    }
}
