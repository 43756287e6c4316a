/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Router;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.AttributeKey;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** WebSocket frames that are longer than the limit of Vert.x, sent as the relay of the client port does. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LongFramesTest {
    private static final String ADDRESS = "frames-under-test";
    private static final int BINARY = 0x02;
    private static final int FINAL = 0x80;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    private final VertxHttpEndpoint endpoint = new VertxHttpEndpoint();
    private final CompletableFuture<Body> messages = new CompletableFuture<>();
    private final SplittableRandom random = new SplittableRandom(1);

    @BeforeEach
    void start() {
        Handler handler = request -> {
            messages.complete(request.body());
            return new CompletableFuture<Page>();
        };
        endpoint.start(
                ADDRESS,
                AccessRules.of(HttpSettings.DEFAULTS, List.of()),
                true,
                MemoryBudget.ofJvm(),
                vertx -> new Router(List.of(() -> Map.of("/v3/", handler))));
    }

    @AfterEach
    void stop() {
        endpoint.stop();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private Channel open() {
        Channel channel = new Bootstrap()
                .group(loop)
                .channel(LocalChannel.class)
                .attr(AttributeKey.valueOf(HttpEndpoint.CALLER_ATTRIBUTE), Caller.client("", "", "client"))
                .handler(new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, ByteBuf ignored) {}
                })
                .connect(new LocalAddress(ADDRESS))
                .syncUninterruptibly()
                .channel();
        String head = "GET /v3/watch HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        channel.writeAndFlush(Unpooled.copiedBuffer(head, StandardCharsets.US_ASCII));
        messages.join();
        return channel;
    }

    /** Sends the first bytes of a frame in pieces of random length, and returns them without the mask. */
    private byte[] send(Channel channel, int type, long length, int sentBytes) {
        ByteBuf frame = Unpooled.buffer().writeByte(type);
        if (length < 126) {
            frame.writeByte(0x80 | (int) length);
        } else if (length < 1 << 16) {
            frame.writeByte(0x80 | 126).writeShort((int) length);
        } else {
            frame.writeByte(0x80 | 127).writeLong(length);
        }
        byte[] mask = new byte[4];
        byte[] payload = new byte[sentBytes];
        random.nextBytes(mask);
        random.nextBytes(payload);
        frame.writeBytes(mask);
        for (int i = 0; i < sentBytes; i++) {
            frame.writeByte(payload[i] ^ mask[i % mask.length]);
        }
        while (frame.isReadable()) {
            int piece = 1 + random.nextInt(frame.readerIndex() < 14 ? 5 : 50_000);
            channel.writeAndFlush(frame.readRetainedSlice(Math.min(piece, frame.readableBytes())));
        }
        frame.release();
        return payload;
    }

    private Bytes receive(int bytesMin) {
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        while (received.size() < bytesMin) {
            Bytes piece = messages.join().next().join();
            assertThat(piece.isEmpty()).as("the socket is closed").isFalse();
            received.writeBytes(piece.toArray());
        }
        return Bytes.wrap(received.toByteArray());
    }

    @Test
    @Tag("slow")
    void deliversFramesOfAnyLength() {
        Channel channel = open();
        for (int length : new int[] {90_000, 0, 1, 125, 126, 32_768, 32_769, 32_768 + 126, 65_536, 3_000_001}) {
            for (int type : new int[] {FINAL | BINARY, BINARY, FINAL}) { // a whole message, and one in two fragments
                Bytes sent = Bytes.wrap(send(channel, type, length, length));
                assertThat(receive(length)).as("%d bytes", length).isEqualTo(sent);
            }
        }
    }

    @Test
    void deliversTheStartOfAnUnfinishedFrame() {
        Bytes sent = Bytes.wrap(send(open(), FINAL | BINARY, 1L << 40, 200_000));

        Bytes received = receive(100_000);

        assertThat(received).isEqualTo(sent.slice(0, received.length()));
    }
}
