/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;

/**
 * Turns long WebSocket frames into fragments, before Netty decodes them. Netty buffers each frame whole, outside the
 * limits of the gateway. With fragments, the gateway reads a frame of any length piece by piece, like the body of a
 * request. Validation is left to Netty. Confined to the event loop.
 *
 * <p>Source: RFC 6455, sections 5.2 and 5.4.
 */
final class FrameSplitter extends ChannelInboundHandlerAdapter {
    /** Below the frame limit of Vert.x. A multiple of the length of the mask, which thus fits each fragment. */
    private static final int FRAGMENT_BYTES = RelayMemory.SLICE_BYTES;

    private static final int FINAL = 0x80;
    private static final int CONTROL = 0x08;
    private static final int MASKED = 0x80;
    private static final int MASK_BYTES = 4;
    private static final int LENGTH_16 = 126;
    private static final int LENGTH_64 = 127;

    /** Header of the current frame; partial while {@link #frameLeft} is 0. */
    private final ByteBuf header =
            Unpooled.wrappedBuffer(new byte[2 + Long.BYTES + MASK_BYTES]).clear();

    private long frameLeft;
    private long fragmentLeft;

    /** Adds the handler after the flow control, which has to count the bytes as they were sent. */
    void install(ChannelPipeline pipeline) {
        ChannelHandlerContext flowControl = pipeline.context(RelayMemory.class);
        if (flowControl == null) {
            pipeline.addFirst(this);
        } else {
            pipeline.addAfter(flowControl.name(), null, this);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!(message instanceof ByteBuf bytes)) {
            context.fireChannelRead(message);
            return;
        }
        try {
            while (bytes.isReadable()) {
                if (frameLeft == 0) {
                    readHeader(context, bytes);
                } else {
                    readPayload(context, bytes);
                }
            }
        } finally {
            bytes.release();
        }
    }

    private void readHeader(ChannelHandlerContext context, ByteBuf bytes) {
        header.writeByte(bytes.readByte());
        if (header.writerIndex() < 2 || header.writerIndex() < 2 + lengthBytes() + maskBytes()) {
            return;
        }
        long length = switch (lengthBytes()) {
            case Long.BYTES -> header.getLong(2);
            case Short.BYTES -> header.getUnsignedShort(2);
            default -> header.getUnsignedByte(1) & ~MASKED;
        };
        frameLeft = Math.max(0, length);
        if (length <= FRAGMENT_BYTES || (header.getByte(0) & CONTROL) != 0) {
            fragmentLeft = frameLeft;
            context.fireChannelRead(Unpooled.copiedBuffer(header));
        }
        header.clear(); // keeps the content
    }

    private int lengthBytes() {
        int code = header.getUnsignedByte(1) & ~MASKED;
        return code == LENGTH_64 ? Long.BYTES : code == LENGTH_16 ? Short.BYTES : 0;
    }

    private int maskBytes() {
        return (header.getByte(1) & MASKED) == 0 ? 0 : MASK_BYTES;
    }

    private void readPayload(ChannelHandlerContext context, ByteBuf bytes) {
        if (fragmentLeft == 0) {
            fragmentLeft = Math.min(frameLeft, FRAGMENT_BYTES);
            context.fireChannelRead(fragmentHeader());
        }
        int length = (int) Math.min(fragmentLeft, bytes.readableBytes());
        fragmentLeft -= length;
        frameLeft -= length;
        context.fireChannelRead(bytes.readRetainedSlice(length));
    }

    private ByteBuf fragmentHeader() {
        int first = header.getUnsignedByte(0);
        header.setByte(0, first & FINAL); // later fragments are continuations
        int masked = header.getByte(1) & MASKED;
        ByteBuf fragment = Unpooled.buffer(header.capacity());
        fragment.writeByte(fragmentLeft == frameLeft ? first : first & ~FINAL);
        if (fragmentLeft < LENGTH_16) {
            fragment.writeByte(masked | (int) fragmentLeft);
        } else {
            fragment.writeByte(masked | LENGTH_16).writeShort((int) fragmentLeft);
        }
        return fragment.writeBytes(header, 2 + lengthBytes(), maskBytes());
    }
}
