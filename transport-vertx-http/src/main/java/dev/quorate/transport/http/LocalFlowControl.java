/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.memory.RequestMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Adds flow control to a connection between two local channels. Netty moves written data into an unbounded queue of the
 * peer channel at once, so both are always writable. With these handlers, a channel is writable only while its peer has
 * read all but a limited number of bytes.
 *
 * <p>Netty also discards unread data when a channel is closed. These handlers delay the close until the peer has read
 * everything or is closed itself.
 */
final class LocalFlowControl extends ChannelDuplexHandler {
    private static final int UNREAD_BYTES_MAX = 128 << 10;

    private static final int UNREAD_REQUEST_BYTES_MAX = 8 << 10;

    /** Index of the user-defined writability flag of this class. */
    private static final int WRITABILITY_FLAG = 1;

    private final Channel channel;
    private final AtomicLong unreadBytes;
    private final LocalFlowControl peer;
    private int unreadBytesMax = UNREAD_BYTES_MAX;

    /** Counts and acknowledges the bytes that the channel of the relay writes; null for the channel of Vert.x. */
    private @Nullable RelayMemory relayMemory;

    /**
     * Deferred close of the channel; null unless a close waits for the peer. Written on the event loop of the channel.
     */
    private volatile @Nullable Runnable pendingClose;

    private LocalFlowControl(Channel channel, Channel peer) {
        this.channel = channel;
        this.unreadBytes = new AtomicLong();
        this.peer = new LocalFlowControl(peer, this);
    }

    private LocalFlowControl(Channel channel, LocalFlowControl peer) {
        this.channel = channel;
        this.unreadBytes = new AtomicLong();
        this.peer = peer;
    }

    /** Adds flow control in both directions. Called before the channels are connected. */
    static void install(Channel server, Channel client, RequestMemory memory, boolean http1) {
        LocalFlowControl handler = new LocalFlowControl(server, client);
        RelayMemory relayMemory = new RelayMemory(server, memory, http1, handler.peer::acknowledge);
        handler.peer.relayMemory = relayMemory;
        handler.peer.unreadBytesMax = UNREAD_REQUEST_BYTES_MAX;
        server.pipeline().addFirst(handler, relayMemory);
        client.pipeline().addFirst(handler.peer);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        long length = lengthOf(message);
        if (relayMemory != null && !relayMemory.sent(length)) {
            ReferenceCountUtil.release(message);
            promise.tryFailure(new ClosedChannelException());
            context.close();
            return;
        }
        context.write(relayMemory == null ? message : onHeap((ByteBuf) message), promise);
        if (length > 0) {
            unreadBytes.addAndGet(length);
            updateWritability();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        long length = lengthOf(message);
        context.fireChannelRead(message);
        if (peer.relayMemory == null) {
            peer.acknowledge(length);
        }
    }

    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        pendingClose = () -> context.close(promise);
        if (unreadBytes.get() == 0 || !peer.channel.isActive()) {
            closeNow();
        } else if (relayMemory != null) { // the client is gone, so only bytes that Vert.x accepts at once are delivered
            peer.channel.eventLoop().execute(() -> channel.eventLoop().execute(this::closeNow));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closeNow();
        context.fireChannelInactive();
    }

    private void closeNow() {
        Runnable close = pendingClose;
        pendingClose = null;
        if (close != null) {
            close.run();
        }
    }

    /** Called on the event loop of the peer. */
    private void acknowledge(long length) {
        long left = unreadBytes.addAndGet(-length);
        if (left == 0 && pendingClose != null) {
            channel.eventLoop().execute(this::closeNow);
        }
        if (left < unreadBytesMax && left + length >= unreadBytesMax) {
            channel.eventLoop().execute(this::updateWritability);
        }
    }

    private void updateWritability() {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        if (buffer != null) { // null once the channel is closed
            buffer.setUserDefinedWritability(WRITABILITY_FLAG, unreadBytes.get() < unreadBytesMax);
        }
    }

    /** Vert.x releases only buffers of the allocators that it knows, so it must not get those of the client port. */
    private static ByteBuf onHeap(ByteBuf bytes) {
        try {
            return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(bytes));
        } finally {
            bytes.release();
        }
    }

    private static long lengthOf(Object message) {
        return message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    }
}
