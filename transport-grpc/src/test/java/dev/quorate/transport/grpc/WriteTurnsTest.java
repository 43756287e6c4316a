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

    @Test
    void pausesAfterEachTurnThoughTheClientReadsAtOnce() {
        ChannelOutboundHandlerAdapter fastClient = new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                ReferenceCountUtil.release(message);
                promise.setSuccess();
            }
        };
        EmbeddedChannel channel = new EmbeddedChannel(fastClient, new WriteTurns());

        for (int turn = 0; turn < 3; turn++) {
            int written = 0;
            while (channel.isWritable() && written <= WriteTurns.TURN_BYTES) {
                channel.pipeline().write(Unpooled.wrappedBuffer(new byte[FRAME_BYTES]));
                written += FRAME_BYTES;
            }
            assertThat(written).isEqualTo(WriteTurns.TURN_BYTES);
            channel.runPendingTasks();
        }
    }
}
