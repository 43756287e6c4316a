/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Parallel gRPC calls on one connection, in plain HTTP/2 frames: a gRPC library would neither leave a message
 * unfinished nor leave its socket unread. Obeys the flow control of the server. A result is the status and its message.
 */
final class GrpcExchanges extends Exchanges {
    private static final int FRAME_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
    private static final int WINDOW_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

    private final DefaultHttp2HeadersDecoder headers = new DefaultHttp2HeadersDecoder(false, FRAME_BYTES);
    private final Map<Integer, Upload> uploads = new LinkedHashMap<>();
    private long connectionWindow = WINDOW_BYTES;
    private long initialWindow = WINDOW_BYTES;

    /** Unsent part of a body, and the window that its stream has beyond the initial one. */
    private static final class Upload {
        final ByteBuf rest;
        long credit;

        Upload(ByteBuf rest) {
            this.rest = rest;
        }
    }

    GrpcExchanges(Group group, Runnable whenDone) {
        super(group, whenDone);
    }

    @Override
    void begin(ChannelHandlerContext context) {
        send(context, Http2CodecUtil.connectionPrefaceBuf(), false);
        ByteBuf settings = Unpooled.buffer(6)
                .writeShort(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE)
                .writeInt(group.reading == Group.Reading.STOPPED ? 2 * Group.DATA_BYTES : Integer.MAX_VALUE);
        frame(context, Http2FrameTypes.SETTINGS, 0, 0, settings, false);
        frame(context, Http2FrameTypes.WINDOW_UPDATE, 0, 0, Unpooled.copyInt(Integer.MAX_VALUE - WINDOW_BYTES), false);
        boolean unfinished = group.request.end() == Request.End.IN_HEAD;
        for (int stream = 1; stream < 2 * group.streams; stream += 2) {
            start(stream);
            ByteBuf head = group.request.head().duplicate();
            for (byte type = Http2FrameTypes.HEADERS; head.isReadable(); type = Http2FrameTypes.CONTINUATION) {
                ByteBuf piece = head.readSlice(Math.min(FRAME_BYTES, head.readableBytes()));
                int flags = head.isReadable() || unfinished ? 0 : Http2Flags.END_HEADERS;
                frame(context, type, flags, stream, piece, unfinished && !head.isReadable());
            }
            uploads.put(stream, new Upload(group.request.body().duplicate()));
        }
        upload(context);
    }

    private void upload(ChannelHandlerContext context) {
        uploads.entrySet()
                .removeIf(entry ->
                        !isOpen(entry.getKey()) || !entry.getValue().rest.isReadable());
        uploads.forEach((stream, upload) -> {
            while (true) {
                long window = Math.min(connectionWindow, initialWindow + upload.credit);
                int size = (int) Math.min(window, Math.min(FRAME_BYTES, upload.rest.readableBytes()));
                if (size <= 0) {
                    return;
                }
                connectionWindow -= size;
                upload.credit -= size;
                ByteBuf piece = upload.rest.readSlice(size);
                boolean last = !upload.rest.isReadable();
                int flags = last && group.request.end() == Request.End.COMPLETE ? Http2Flags.END_STREAM : 0;
                frame(context, Http2FrameTypes.DATA, flags, stream, piece, last);
            }
        });
    }

    private void frame(ChannelHandlerContext context, byte type, int flags, int stream, ByteBuf payload, boolean last) {
        ByteBuf header = context.alloc().ioBuffer(Http2CodecUtil.FRAME_HEADER_LENGTH);
        header.writeMedium(payload.readableBytes());
        send(context, header.writeByte(type).writeByte(flags).writeInt(stream), false);
        send(context, payload, last);
    }

    @Override
    void read(ChannelHandlerContext context, Object part) throws Http2Exception {
        ByteBuf frame = ((ByteBuf) part).skipBytes(3);
        byte type = frame.readByte();
        Http2Flags flags = new Http2Flags(frame.readUnsignedByte());
        int stream = frame.readInt();
        switch (type) {
            case Http2FrameTypes.DATA -> receive(stream, frame.readableBytes());
            case Http2FrameTypes.HEADERS -> {
                Http2Headers fields = headers.decodeHeaders(stream, frame.skipBytes(flags.getNumPriorityBytes()));
                if (fields.contains("grpc-status")) {
                    end(stream, "grpc " + fields.get("grpc-status") + " " + fields.get("grpc-message", ""));
                } else if (flags.endOfStream()) {
                    end(stream, "http " + fields.status());
                }
            }
            case Http2FrameTypes.RST_STREAM -> end(stream, "reset " + frame.readInt());
            case Http2FrameTypes.WINDOW_UPDATE -> {
                Upload upload = uploads.get(stream);
                if (stream == 0) {
                    connectionWindow += frame.readInt();
                } else if (upload != null) {
                    upload.credit += frame.readInt();
                }
            }
            case Http2FrameTypes.SETTINGS, Http2FrameTypes.PING -> {
                if (!flags.ack()) {
                    acknowledge(context, type, frame);
                }
            }
            default -> {} // after GOAWAY, the server closes the connection
        }
    }

    private void acknowledge(ChannelHandlerContext context, byte type, ByteBuf payload) {
        while (type == Http2FrameTypes.SETTINGS && payload.isReadable()) {
            char setting = payload.readChar();
            int value = payload.readInt();
            if (setting == Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE) {
                initialWindow = value;
            }
        }
        if (group.request.end() != Request.End.IN_HEAD) { // no frame may interrupt a header block
            frame(context, type, Http2Flags.ACK, 0, payload.copy(), false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        upload(context);
        context.flush();
    }
}
