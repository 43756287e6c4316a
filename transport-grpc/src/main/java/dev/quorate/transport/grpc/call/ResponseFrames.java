/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Writes the responses of one connection without gRPC. Confined to its event loop.
 *
 * <p>A short response for which flow control has room becomes three frames in one buffer. Its headers are constants
 * that use no dynamic table, so Netty's encoder need not see them. That encoder writes everything else.
 *
 * <p>Source: gRPC, {@code doc/PROTOCOL-HTTP2.md}, Responses; RFC 7541, sections 4.2, 6.1 and 6.2.2.
 */
@API(status = API.Status.INTERNAL)
public final class ResponseFrames {
    /**
     * Type under which gRPC knows a unary method. With {@code UNARY} it would hold the headers back, and insist on a
     * message of its own; {@link PieceWriter} needs the opposite.
     */
    public static final MethodDescriptor.MethodType UNARY_TYPE = MethodDescriptor.MethodType.UNKNOWN;

    public static final AsciiString CONTENT_TYPE = AsciiString.of("application/grpc");
    public static final int PREFIX_BYTES = 5;

    /** Entry 8 of the static table, {@code :status 200}; the name of entry 31, {@code content-type}, and its value. */
    private static final byte[] HEADERS = latin1("\u0088" + "\u000f\u0010" + "\u0010application/grpc");
    /** A new name and its value. */
    private static final byte[] TRAILERS = latin1("\u0000\u000bgrpc-status" + "\u0001" + "0");

    private static final int FIXED_BYTES = 3 * Http2CodecUtil.FRAME_HEADER_LENGTH + HEADERS.length + TRAILERS.length;

    private final Http2ConnectionHandler http2;
    private final ChannelHandlerContext context;
    private final Http2RemoteFlowController windows;
    private final Runnable flush = this::flush;
    /** The client may have resized its table, which Netty's encoder confirms in the next headers that it writes. */
    private boolean newSettings = true;

    private boolean flushFollows;

    /** @param context that of the HTTP/2 handler */
    public ResponseFrames(Http2ConnectionHandler http2, ChannelHandlerContext context) {
        this.http2 = http2;
        this.context = context;
        windows = http2.encoder().flowController();
    }

    private static byte[] latin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the headers with which a response starts. */
    static Http2Headers headers() {
        return new DefaultHttp2Headers().status("200").set("content-type", CONTENT_TYPE);
    }

    /** Returns the headers that end a stream. */
    public static Http2Headers trailers(Http2Stream stream, Status status) {
        Metadata fields = new Metadata();
        fields.put(InternalStatus.CODE_KEY, status);
        if (status.getDescription() != null) {
            fields.put(InternalStatus.MESSAGE_KEY, status.getDescription());
        }
        byte[][] encoded = InternalMetadata.serialize(fields);
        Http2Headers trailers = stream.isHeadersSent() ? new DefaultHttp2Headers() : headers();
        for (int i = 0; i < encoded.length; i += 2) {
            trailers.add(new AsciiString(encoded[i], false), new AsciiString(encoded[i + 1], false));
        }
        return trailers;
    }

    /** Called when the client has sent settings. */
    public void settingsChanged() {
        newSettings = true;
    }

    /** Called before and after the connection reads. The HTTP/2 handler flushes after a read. */
    public void reading(boolean now) {
        flushFollows = now;
    }

    /**
     * Ends a stream whose client has ended its side.
     *
     * @param message the response; null if there is none, or it is queued already
     * @return completes when everything is written to the socket, or is discarded
     */
    public ChannelFuture end(Http2Stream stream, @Nullable Bytes message, Status status) {
        if (!flushFollows) {
            context.executor().execute(flush);
            flushFollows = true;
        }
        if (message != null && status.isOk() && fits(stream, PREFIX_BYTES + message.length())) {
            return writeWhole(stream, message);
        }
        if (message != null) {
            ByteBuf data = Unpooled.wrappedBuffer(
                    prefix(message.length()),
                    Unpooled.wrappedBuffer(message.sharedArray(), message.sharedOffset(), message.length()));
            http2.encoder().writeHeaders(context, stream.id(), headers(), 0, false, context.newPromise());
            newSettings = false;
            http2.encoder().writeData(context, stream.id(), data, 0, false, context.newPromise());
        }
        return http2.encoder()
                .writeHeaders(context, stream.id(), trailers(stream, status), 0, true, context.newPromise());
    }

    /** Returns the bytes before a message that is not compressed. */
    static ByteBuf prefix(int messageBytes) {
        return Unpooled.buffer(PREFIX_BYTES).writeByte(0).writeInt(messageBytes);
    }

    private boolean fits(Http2Stream stream, int dataBytes) {
        return !newSettings
                && dataBytes <= Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE
                && dataBytes <= windows.windowSize(stream)
                && dataBytes <= windows.windowSize(http2.connection().connectionStream())
                && context.channel().isWritable();
    }

    private ChannelFuture writeWhole(Http2Stream stream, Bytes message) {
        int dataBytes = PREFIX_BYTES + message.length();
        ByteBuf frames = context.alloc().buffer(FIXED_BYTES + dataBytes);
        head(frames, HEADERS.length, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream)
                .writeBytes(HEADERS);
        head(frames, dataBytes, Http2FrameTypes.DATA, 0, stream)
                .writeByte(0)
                .writeInt(message.length())
                .writeBytes(message.sharedArray(), message.sharedOffset(), message.length());
        head(frames, TRAILERS.length, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS | Http2Flags.END_STREAM, stream)
                .writeBytes(TRAILERS);
        try {
            windows.incrementWindowSize(http2.connection().connectionStream(), -dataBytes);
        } catch (Http2Exception e) {
            throw new IllegalStateException("a window that shrinks cannot overflow", e);
        }
        ChannelFuture written = context.write(frames);
        http2.closeStream(stream, written);
        return written;
    }

    private static ByteBuf head(ByteBuf frames, int length, byte type, int flags, Http2Stream stream) {
        return frames.writeInt(length << Byte.SIZE | type).writeByte(flags).writeInt(stream.id());
    }

    private void flush() {
        flushFollows = false;
        context.channel().flush();
    }
}
