/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** An HTTP/2 client that a test drives frame by frame. */
final class FrameClient implements AutoCloseable {
    record Frame(int type, int flags, int stream, ByteBuffer payload) {}

    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
    private final Socket socket;

    FrameClient(InetSocketAddress address) throws IOException {
        socket = new Socket(address.getAddress(), address.getPort());
        socket.setSoTimeout(30_000);
        socket.setTcpNoDelay(true);
        unsent.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        write(Http2FrameTypes.SETTINGS, 0, 0);
    }

    static Http2Headers headers(String method) {
        return new DefaultHttp2Headers()
                .method("POST")
                .scheme("http")
                .authority("localhost")
                .path("/" + method)
                .add("content-type", "application/grpc")
                .add("te", "trailers");
    }

    /** Returns a message with its prefix. */
    static byte[] framed(byte... message) {
        return ByteBuffer.allocate(5 + message.length)
                .put((byte) 0)
                .putInt(message.length)
                .put(message)
                .array();
    }

    void open(int stream, Http2Headers headers) throws IOException, Http2Exception {
        ByteBuf block = Unpooled.buffer();
        encoder.encodeHeaders(stream, headers, block);
        write(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, ByteBufUtil.getBytes(block));
    }

    void call(int stream, Http2Headers headers, byte... request) throws IOException, Http2Exception {
        open(stream, headers);
        write(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, framed(request));
    }

    void cancel(int stream) throws IOException {
        write(Http2FrameTypes.RST_STREAM, 0, stream, new byte[] {0, 0, 0, (byte) Http2Error.CANCEL.code()});
    }

    void write(int type, int flags, int stream, byte... payload) throws IOException {
        DataOutputStream out = new DataOutputStream(unsent);
        out.writeInt(payload.length << 8 | type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    /** Sends the written frames together. */
    void flush() throws IOException {
        unsent.writeTo(socket.getOutputStream());
        unsent.reset();
    }

    /** Sends the written frames, and reads one frame. */
    Frame read() throws IOException {
        flush();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int lengthAndType = in.readInt();
        int flags = in.readUnsignedByte();
        int stream = in.readInt();
        return new Frame(lengthAndType & 0xFF, flags, stream, ByteBuffer.wrap(in.readNBytes(lengthAndType >>> 8)));
    }

    Frame next(int type) throws IOException {
        Frame frame = read();
        while (frame.type() != type) {
            frame = read();
        }
        return frame;
    }

    @Override
    public void close() throws IOException {
        encoder.close();
        socket.close();
    }
}
