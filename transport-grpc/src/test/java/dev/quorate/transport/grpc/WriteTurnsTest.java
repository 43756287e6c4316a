/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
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
    private final EmbeddedChannel channel = new EmbeddedChannel(fastClient, new WriteTurns());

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
    void anUploadLengthensOnlyOneTurnAndOnlyUpToTheLimit() {
        assertThat(round(0, 0)).isEqualTo(SHORT_TURN_BYTES);
        assertThat(round(100, FRAME_BYTES)).isEqualTo(LONG_TURN_BYTES);
        assertThat(round(0, 0)).isEqualTo(SHORT_TURN_BYTES);
    }
}
