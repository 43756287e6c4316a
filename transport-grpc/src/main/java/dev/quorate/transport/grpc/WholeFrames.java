/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.CallGuard;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import org.jspecify.annotations.Nullable;

/**
 * Passes on only whole frames and whole header blocks of HTTP/2. The rest waits on the heap and counts as an unfinished
 * request; the decoder of Netty would keep it in direct memory, with the whole buffer in which it arrived. Closes the
 * connection if there is no room. Confined to the event loop.
 *
 * <p>Source: RFC 9113, sections 4.1 and 4.3.
 */
final class WholeFrames extends ChannelInboundHandlerAdapter {
    private static final int PREFACE_BYTES = 24;
    private static final int HEAD_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** The decoder closes the connection of a header block that is a quarter longer than the limit. */
    private static final int BLOCK_BYTES_MAX = ClientConnections.METADATA_BYTES_MAX / 2 * 3;

    /** A rest up to this size counts with the connection, so a preface or a renewal in two packets needs no room. */
    private static final int OWN_BYTES = 256;

    private final RequestMemory memory;
    private @Nullable ByteBuf rest;
    private RequestMemory.@Nullable Reservation reservation;
    private int claimedBytes;

    /** Distance from the first byte that was not passed on to the first frame that was not seen completely. */
    private int scannedBytes = PREFACE_BYTES;

    private boolean inBlock;
    private boolean ended;

    WholeFrames(RequestMemory memory) {
        this.memory = memory;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (rest != null && in.isReadable() && !ended) {
                complete(context, rest, in);
            }
            if (in.isReadable() && !ended) {
                int whole = scan(context, in);
                if (whole > 0) {
                    context.fireChannelRead(in.readRetainedSlice(whole));
                }
                if (in.isReadable() && !ended) {
                    int capacity = Math.min(2 * in.readableBytes(), endOfFrame(in));
                    rest = Unpooled.buffer(capacity).writeBytes(in);
                }
            }
            count(context);
        } finally {
            in.release();
        }
    }

    /** Adds bytes up to the end of the current frame or of its head. */
    private void complete(ChannelHandlerContext context, ByteBuf begun, ByteBuf in) {
        int end = endOfFrame(begun);
        int count = Math.min(in.readableBytes(), end - begun.writerIndex());
        if (begun.writableBytes() < count) {
            begun.capacity(Math.max(begun.writerIndex() + count, Math.min(2 * begun.capacity(), end + scannedBytes)));
        }
        begun.writeBytes(in, count);
        if (scan(context, begun) > 0) {
            rest = null;
            release();
            context.fireChannelRead(begun);
        }
    }

    /** Returns the distance to the end of the first incomplete frame, or of its head if that is incomplete. */
    private int endOfFrame(ByteBuf bytes) {
        int end = scannedBytes + HEAD_BYTES;
        return bytes.readableBytes() < end ? end : end + bytes.getUnsignedMedium(bytes.readerIndex() + scannedBytes);
    }

    /** Returns the number of bytes that can be passed on. The decoder gets frames that are too long, to refuse them. */
    private int scan(ChannelHandlerContext context, ByteBuf bytes) {
        int whole = 0;
        while (bytes.readableBytes() - scannedBytes >= HEAD_BYTES) {
            int at = bytes.readerIndex() + scannedBytes;
            int length = bytes.getUnsignedMedium(at);
            if (length > Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE || scannedBytes - whole > BLOCK_BYTES_MAX) {
                ended = true;
                return bytes.readableBytes();
            } else if (bytes.readableBytes() - scannedBytes < HEAD_BYTES + length) {
                break;
            }
            byte type = bytes.getByte(at + 3);
            if (type == Http2FrameTypes.DATA || type == Http2FrameTypes.HEADERS) {
                RecentRequests.received(context);
            }
            inBlock = (type == Http2FrameTypes.HEADERS || (inBlock && type == Http2FrameTypes.CONTINUATION))
                    && (bytes.getByte(at + 4) & Http2Flags.END_HEADERS) == 0;
            scannedBytes += HEAD_BYTES + length;
            whole = inBlock ? whole : scannedBytes;
        }
        scannedBytes -= whole;
        return whole;
    }

    private void count(ChannelHandlerContext context) {
        if (rest != null && !ended && rest.capacity() > Math.max(OWN_BYTES, claimedBytes)) {
            if (reservation == null) {
                reservation = new ConnectionReservation(memory, context.channel());
            }
            ended = !reservation.grow(rest.capacity() - claimedBytes);
            claimedBytes = rest.capacity();
        }
        if (ended) {
            rest = null;
            release();
            CallGuard.abort(context.channel());
        }
    }

    private void release() {
        if (reservation != null) {
            reservation.close();
            reservation = null;
            claimedBytes = 0;
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        ended = true;
        rest = null;
        release();
    }
}
