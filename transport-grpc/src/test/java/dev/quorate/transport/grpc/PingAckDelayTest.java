/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Delay of ping acknowledgements, and rejection of clients that ping too often. */
class PingAckDelayTest {
    private static final int PING = 6;
    private static final int WINDOW_UPDATE = 8;

    private boolean calls;
    private int refusals;
    private final EmbeddedChannel channel = new EmbeddedChannel(new PingAckDelay(
            new PingAckDelay.Connection() {
                @Override
                public boolean hasCalls() {
                    return calls;
                }

                @Override
                public void refusePings(ChannelHandlerContext context) {
                    refusals++;
                }
            },
            TimeUnit.SECONDS.toNanos(5)));

    @BeforeEach
    void freezeTime() {
        channel.freezeTime();
    }

    @AfterEach
    void close() {
        pass();
        channel.finishAndReleaseAll();
    }

    @Test
    void holdsOnlyAnAcknowledgementThatFollowsAnotherClosely() {
        for (int round = 0; round < 3; round++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            assertThat(sent()).isEqualTo(17);
            channel.writeAndFlush(frame(PING, 1, 8));
            channel.writeAndFlush(frame(0, 0, 100));
            assertThat(sent()).isEqualTo(109);
            pass();
            assertThat(sent()).isEqualTo(17);
            pass();
        }
    }

    @Test
    void sendsAHeldAcknowledgementBetweenFramesOnceMuchWasSent() {
        channel.writeAndFlush(frame(PING, 1, 8));
        channel.writeAndFlush(frame(PING, 1, 8));
        channel.advanceTimeBy(10, TimeUnit.MILLISECONDS);
        ByteBuf large = frame(0, 0, 40_000);
        channel.writeAndFlush(large.readRetainedSlice(39_000));
        assertThat(sent()).isEqualTo(17 + 39_000);
        channel.writeAndFlush(large);
        assertThat(sent()).isEqualTo(1009 + 17);
    }

    @Test
    void letsTheClientMeasureLargeResponsesForTenMilliseconds() {
        channel.writeAndFlush(frame(PING, 1, 8));
        channel.writeAndFlush(frame(0, 0, 40_000));
        channel.writeAndFlush(frame(PING, 1, 8));
        channel.advanceTimeBy(9, TimeUnit.MILLISECONDS);
        channel.writeAndFlush(frame(0, 0, 40_000));
        assertThat(sent()).isEqualTo(17 + 2 * 40_009);
        channel.advanceTimeBy(1, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        assertThat(sent()).isEqualTo(17);
    }

    @Test
    void sendsOtherFramesImmediately() {
        channel.writeAndFlush(frame(PING, 1, 8));
        channel.writeAndFlush(frame(PING, 0, 8));
        channel.writeAndFlush(frame(WINDOW_UPDATE, 0, 4));
        channel.writeAndFlush(frame(0, 1, 8));
        assertThat(sent()).isEqualTo(17 + 17 + 13 + 17);
    }

    @Test
    void doesNotTakeTheContentOfAFrameForAnAcknowledgement() {
        channel.writeAndFlush(frame(PING, 1, 8));
        for (int value = 0; value < 5; value++) {
            channel.write(frame(0, 0, 17).writerIndex(9));
            channel.writeAndFlush(frame(PING, 1, 8));
        }
        assertThat(sent()).isEqualTo(17 + 5 * 26);
        assertThat(refusals).isZero();
    }

    @Test
    void rejectsTheFourthPingInARow() {
        channel.writeAndFlush(frame(4, 0, 0)); // settings
        for (int ping = 1; ping <= 3; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            pass();
        }
        assertThat(refusals).isZero();
        channel.writeAndFlush(frame(PING, 1, 8));
        assertThat(refusals).isOne();
    }

    @Test
    void rejectsPingsInOnePacket() {
        for (int ping = 1; ping <= 4; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
        }
        assertThat(refusals).isOne();
    }

    @Test
    void acceptsPingsAfterAResponseOrTheMinimumInterval() {
        for (int ping = 1; ping <= 10; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            channel.writeAndFlush(frame(0, 0, 100));
        }
        calls = true;
        for (int ping = 1; ping <= 10; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            pass();
            channel.advanceTimeBy(5, TimeUnit.SECONDS);
        }
        assertThat(refusals).isZero();
        calls = false; // the minimum interval is now two hours
        for (int ping = 1; ping <= 3; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            pass();
            channel.advanceTimeBy(1, TimeUnit.HOURS);
        }
        assertThat(refusals).isOne();
    }

    @Test
    void acceptsPingsAtExactlyTheMinimumInterval() {
        calls = true;
        for (int ping = 1; ping <= 10; ping++) {
            channel.writeAndFlush(frame(PING, 1, 8));
            pass();
            channel.advanceTimeBy(4_900, TimeUnit.MILLISECONDS);
        }
        assertThat(refusals).isZero();
    }

    private void pass() {
        channel.advanceTimeBy(100, TimeUnit.MILLISECONDS);
        channel.runScheduledPendingTasks();
        channel.runPendingTasks();
    }

    private int sent() {
        int bytes = 0;
        for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            bytes += out.readableBytes();
            out.release();
        }
        return bytes;
    }

    private static ByteBuf frame(int type, int flags, int payload) {
        return Unpooled.buffer(9 + payload)
                .writeMedium(payload)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(0)
                .writeZero(payload);
    }
}
