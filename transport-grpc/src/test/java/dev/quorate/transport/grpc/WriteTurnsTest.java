/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A writer that, like HTTP/2, continues for as long as the channel is writable. */
class WriteTurnsTest {
    private static final int FRAME_BYTES = 16 << 10;
    private static final int SHORT_TURN_BYTES = 256 << 10;
    private static final int LONG_TURN_BYTES = 4 << 20;

    private final ChannelOutboundHandlerAdapter fastClient = new ChannelOutboundHandlerAdapter() {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            ReferenceCountUtil.release(message);
            promise.setSuccess();
        }
    };
    private final MockTicker clock = Ticker.newMockTicker();
    private final EmbeddedChannel channel = connection(fastClient, new WriteTurns());

    /** The thread of the test is the event loop of all its connections. */
    @BeforeEach
    void forgetEarlierConnections() {
        FastThreadLocal.removeAll();
    }

    private EmbeddedChannel connection(ChannelHandler... handlers) {
        return EmbeddedChannel.builder()
                .channelId(DefaultChannelId.newInstance())
                .ticker(clock)
                .handlers(handlers)
                .build();
    }

    /** Receives the preface and one frame of HTTP/2. */
    private static void receive(EmbeddedChannel connection, byte type) {
        ByteBuf bytes = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        bytes.writeMedium(8).writeByte(type).writeByte(0).writeInt(1).writeLong(0);
        connection.pipeline().addLast(new WholeFrames(new MemoryBudget(64 << 20).requests()));
        connection.writeInbound(bytes);
        connection.releaseInbound();
        connection.pipeline().removeLast();
    }

    /** Runs one round of the event loop, which first reads requests, and returns the written bytes. */
    private int round(int requests, int requestBytes) {
        for (int i = 0; i < requests; i++) {
            channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(new byte[requestBytes]));
        }
        assertThat(channel.inboundMessages()).hasSize(requests);
        channel.releaseInbound();
        channel.runPendingTasks();
        byte[] frame = new byte[FRAME_BYTES];
        int written = 0;
        while (channel.isWritable() && written <= LONG_TURN_BYTES) {
            channel.pipeline().write(Unpooled.wrappedBuffer(frame));
            written += FRAME_BYTES;
        }
        return written;
    }

    @Test
    void pausesAfterEachTurnThoughTheClientReadsAtOnce() {
        for (int turn = 0; turn < 3; turn++) {
            assertThat(round(0, 0)).isEqualTo(SHORT_TURN_BYTES);
        }
    }

    @Test
    void keepsTurnsShortBesideSmallRequests() {
        for (int turn = 0; turn < 20; turn++) {
            assertThat(round(16, 100)).isEqualTo(SHORT_TURN_BYTES);
        }
    }

    @Test
    void sendsAPageInFewRoundsBesideUpdatesOfItsObjects() {
        int objectBytes = 11_000;
        int rounds = 0;
        for (int unsent = 500 * objectBytes; unsent > 0 && rounds < 100; rounds++) {
            unsent -= round(3, objectBytes);
        }
        assertThat(rounds).isLessThanOrEqualTo(4);
    }

    @Test
    void keepsTurnsShortForASecondAfterARequestOfAnotherConnection() {
        round(0, 0);
        receive(connection(), Http2FrameTypes.DATA);
        assertThat(round(4, FRAME_BYTES)).isEqualTo(SHORT_TURN_BYTES);
        clock.advanceMillis(999);
        receive(channel, Http2FrameTypes.DATA);
        receive(channel, Http2FrameTypes.DATA);
        assertThat(round(4, FRAME_BYTES)).isEqualTo(SHORT_TURN_BYTES);
        clock.advanceMillis(1);
        assertThat(round(4, FRAME_BYTES)).isEqualTo(LONG_TURN_BYTES);
    }

    @Test
    void keepsTurnsShortBesideHttp1() {
        round(0, 0);
        assertThat(connection(new RecentRequests.Http1()).writeInbound("GET /health"))
                .isTrue();
        assertThat(round(4, FRAME_BYTES)).isEqualTo(SHORT_TURN_BYTES);
    }

    @Test
    void pingsAndWindowUpdatesOfOtherConnectionsLeaveTurnsLong() {
        round(0, 0);
        receive(connection(), Http2FrameTypes.PING);
        receive(connection(), Http2FrameTypes.WINDOW_UPDATE);
        assertThat(round(4, FRAME_BYTES)).isEqualTo(LONG_TURN_BYTES);
    }

    @Test
    void anUploadLengthensOnlyOneTurnAndOnlyUpToTheLimit() {
        assertThat(round(0, 0)).isEqualTo(SHORT_TURN_BYTES);
        assertThat(round(100, FRAME_BYTES)).isEqualTo(LONG_TURN_BYTES);
        assertThat(round(0, 0)).isEqualTo(SHORT_TURN_BYTES);
    }
}
