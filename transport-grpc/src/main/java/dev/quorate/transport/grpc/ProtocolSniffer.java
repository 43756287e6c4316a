/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;

/**
 * Distinguishes gRPC from other HTTP/2 connections by the content type of the first request. Does not consume the
 * bytes.
 *
 * <p>Source: RFC 9113, sections 3.4, 4.1 and 6.2.
 */
final class ProtocolSniffer {
    /** Protocol of a connection. */
    enum Protocol {
        /** More bytes are needed. */
        UNKNOWN,
        /** gRPC. Also unusual and invalid connections, because gRPC reports protocol errors to the client. */
        GRPC,
        /** HTTP/2 without gRPC. */
        HTTP
    }

    private static final int PREFACE_BYTES = 24;
    private static final int FRAME_HEAD_BYTES = 9;
    private static final int PRIORITY_BYTES = 5;
    private static final int FRAME_BYTES_MAX = 16_384;

    /** Limit for the frames before the first request, which stay buffered and are read again after each packet. */
    private static final int SKIPPED_BYTES_MAX = 65_536;

    private ProtocolSniffer() {}

    /**
     * Detects the protocol.
     *
     * @param in all bytes that the client has sent so far, starting with the preface
     * @return the protocol
     */
    static Protocol detect(ByteBuf in) {
        int at = in.readerIndex() + PREFACE_BYTES;
        while (in.writerIndex() - at >= FRAME_HEAD_BYTES) {
            int length = in.getUnsignedMedium(at);
            byte type = in.getByte(at + 3);
            short flags = in.getUnsignedByte(at + 4);
            int body = at + FRAME_HEAD_BYTES;
            if (length > FRAME_BYTES_MAX || at - in.readerIndex() > SKIPPED_BYTES_MAX) {
                return Protocol.GRPC;
            }
            if (in.writerIndex() - body < length) {
                return Protocol.UNKNOWN;
            }
            if (type == Http2FrameTypes.HEADERS) {
                return detect(in.slice(body, length), new Http2Flags(flags));
            }
            if (type != Http2FrameTypes.SETTINGS
                    && type != Http2FrameTypes.WINDOW_UPDATE
                    && type != Http2FrameTypes.PRIORITY) {
                return Protocol.GRPC; // such as a ping, which must be answered at once
            }
            at = body + length;
        }
        return Protocol.UNKNOWN;
    }

    private static Protocol detect(ByteBuf frame, Http2Flags flags) {
        int padding = flags.paddingPresent() && frame.isReadable() ? frame.readUnsignedByte() : 0;
        int skipped = flags.priorityPresent() ? PRIORITY_BYTES : 0;
        if (!flags.endOfHeaders() || !frame.isReadable() || frame.readableBytes() < padding + skipped) {
            return Protocol.GRPC;
        }
        frame.skipBytes(skipped);
        try {
            Http2Headers headers = new DefaultHttp2HeadersDecoder(false)
                    .decodeHeaders(1, frame.readSlice(frame.readableBytes() - padding));
            CharSequence type = headers.get("content-type");
            return type != null && type.toString().startsWith("application/grpc") ? Protocol.GRPC : Protocol.HTTP;
        } catch (Http2Exception e) {
            return Protocol.GRPC;
        }
    }
}
