/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** One TLS connection with HTTP/2 that carries any request, like that of a reverse proxy. Reads only while it waits. */
final class Http2Client implements AutoCloseable {
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
    private final Map<Integer, Stream> streams = new HashMap<>();
    private final SSLSocket socket;
    private int pongs;

    Http2Client(TlsClient tls, int port) throws IOException {
        socket = (SSLSocket) tls.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        write(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
        write(Http2FrameTypes.WINDOW_UPDATE, 0, 0, number(1 << 30));
    }

    static Http2Headers request(String method, String path) {
        return new DefaultHttp2Headers(false)
                .method(method)
                .scheme("https")
                .authority("localhost")
                .path(path);
    }

    /** A request and what has arrived of its response. */
    final class Stream {
        final Http2Headers headers = new DefaultHttp2Headers();
        final StringBuilder body = new StringBuilder();
        boolean ended;
        boolean reset;

        private final int id = 2 * streams.size() + 1;
        private int window = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
        private boolean paused;

        Stream send(byte[] data, boolean last) throws IOException, Http2Exception {
            for (int at = 0; at < data.length; ) {
                await(() -> window > 0);
                int end = Math.min(data.length, at + Math.min(window, Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE));
                int flags = last && end == data.length ? Http2Flags.END_STREAM : 0;
                write(Http2FrameTypes.DATA, flags, id, Arrays.copyOfRange(data, at, end));
                window -= end - at;
                at = end;
            }
            return this;
        }

        /** Stops returning data to the flow-control window. */
        void pause() {
            paused = true;
        }

        void resume() throws IOException {
            paused = false;
            write(Http2FrameTypes.WINDOW_UPDATE, 0, id, number(Http2CodecUtil.DEFAULT_WINDOW_SIZE));
        }

        void cancel() throws IOException {
            write(Http2FrameTypes.RST_STREAM, 0, id, number(8));
        }

        String status() throws IOException, Http2Exception {
            await(() -> headers.status() != null || reset);
            return String.valueOf(headers.status());
        }

        /** Waits for the end, and returns the status and the body. */
        String response() throws IOException, Http2Exception {
            await(() -> ended || reset);
            return ended ? headers.status() + " " + body : "reset";
        }

        void awaitText(String text) throws IOException, Http2Exception {
            await(() -> body.indexOf(text) >= 0 || ended || reset);
            assertThat(body).contains(text);
        }
    }

    Stream open(Http2Headers headers, boolean last) throws IOException, Http2Exception {
        Stream stream = new Stream();
        streams.put(stream.id, stream);
        ByteBuf block = Unpooled.buffer();
        encoder.encodeHeaders(stream.id, headers, block);
        int flags = Http2Flags.END_HEADERS | (last ? Http2Flags.END_STREAM : 0);
        write(Http2FrameTypes.HEADERS, flags, stream.id, ByteBufUtil.getBytes(block));
        return stream;
    }

    void ping() throws IOException, Http2Exception {
        int before = pongs;
        write(Http2FrameTypes.PING, 0, 0, new byte[8]);
        await(() -> pongs > before);
    }

    void await(BooleanSupplier condition) throws IOException, Http2Exception {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (!condition.getAsBoolean()) {
            int head = in.readInt();
            int flags = in.readUnsignedByte();
            int id = in.readInt();
            byte type = (byte) head;
            byte[] payload = in.readNBytes(head >>> 8);
            assertThat(type).isNotEqualTo(Http2FrameTypes.GO_AWAY);
            if (id != 0) {
                received(Objects.requireNonNull(streams.get(id)), type, flags, payload);
            } else if (type == Http2FrameTypes.PING) {
                pongs++;
            } else if (type == Http2FrameTypes.SETTINGS && flags == 0) {
                write(type, Http2Flags.ACK, 0, new byte[0]);
            }
        }
    }

    private void received(Stream stream, byte type, int flags, byte[] payload) throws IOException, Http2Exception {
        if (type == Http2FrameTypes.HEADERS) {
            stream.headers.setAll(decoder.decodeHeaders(stream.id, Unpooled.wrappedBuffer(payload)));
        } else if (type == Http2FrameTypes.WINDOW_UPDATE) {
            stream.window += ByteBuffer.wrap(payload).getInt();
        } else if (type == Http2FrameTypes.DATA && payload.length > 0) {
            stream.body.append(new String(payload, StandardCharsets.ISO_8859_1));
            if (!stream.paused && flags == 0) {
                write(Http2FrameTypes.WINDOW_UPDATE, 0, stream.id, number(payload.length));
            }
        }
        stream.reset |= type == Http2FrameTypes.RST_STREAM;
        stream.ended |= (flags & Http2Flags.END_STREAM) != 0;
    }

    private static byte[] number(int value) {
        return ByteBuffer.allocate(4).putInt(value).array();
    }

    private void write(int type, int flags, int stream, byte[] payload) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
        frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream);
        socket.getOutputStream().write(frame.put(payload).array());
    }

    @Override
    public void close() throws IOException {
        encoder.close();
        socket.close();
    }
}
