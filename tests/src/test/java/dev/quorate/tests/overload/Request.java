/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/**
 * Request that is encoded once. All connections send the same buffers, so that a load costs the generator little.
 *
 * @param head the HPACK block of a gRPC call, or the request line and headers of HTTP/1.1
 * @param body the body; for gRPC, a message with its prefix
 */
record Request(Api api, ByteBuf head, ByteBuf body, End end) {
    enum Api {
        GRPC,
        GATEWAY,
        V2
    }

    /** Point at which the client stops sending. */
    enum End {
        COMPLETE,
        /** After the body, without closing the stream. */
        OPEN,
        IN_BODY,
        IN_HEAD
    }

    /** Returns a call of a method such as {@code KV/Range}. Headers are names and values in turn. */
    static Request grpc(String method, MessageLite message, String... headers) {
        return grpc(method, 0, message.toByteArray(), List.of(headers));
    }

    static Request compressedGrpc(String method, MessageLite message) {
        return grpc(method, 1, gzip(message.toByteArray()), List.of("grpc-encoding", "gzip"));
    }

    private static Request grpc(String method, int flag, byte[] message, List<String> headers) {
        List<String> fields = new ArrayList<>(List.of(":method", "POST", ":scheme", "http", ":authority", "test"));
        fields.addAll(List.of(":path", "/etcdserverpb." + method, "content-type", "application/grpc"));
        fields.addAll(List.of("te", "trailers"));
        fields.addAll(headers);
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        for (int i = 0; i < fields.size(); i += 2) {
            block.write(0); // literal field without indexing, RFC 7541, 6.2.2
            writeLiteral(block, fields.get(i));
            writeLiteral(block, fields.get(i + 1));
        }
        ByteBuffer body = ByteBuffer.allocate(5 + message.length);
        body.put((byte) flag).putInt(message.length).put(message);
        return new Request(Api.GRPC, shared(block.toByteArray()), shared(body.array()), End.COMPLETE);
    }

    private static void writeLiteral(ByteArrayOutputStream block, String text) {
        block.write(Math.min(text.length(), 127));
        for (int rest = text.length() - 127; rest >= 0; rest = rest < 128 ? -1 : rest >> 7) {
            block.write(rest < 128 ? rest : (rest & 127) | 128);
        }
        block.writeBytes(ascii(text));
    }

    /** Returns a request for a path below {@code /v3/}. Single quotes in the JSON stand for double quotes. */
    static Request gateway(String path, String json, String... headerLines) {
        return http(Api.GATEWAY, "POST /v3/" + path, ascii(json.replace('\'', '"')), List.of(headerLines));
    }

    static Request v2Get(String path, String... headerLines) {
        return http(Api.V2, "GET /v2/keys" + path, new byte[0], List.of(headerLines));
    }

    static Request v2Put(String path, String form) {
        return http(
                Api.V2, "PUT /v2/keys" + path, ascii(form), List.of("Content-Type: application/x-www-form-urlencoded"));
    }

    private static Request http(Api api, String line, byte[] body, List<String> headerLines) {
        StringBuilder head = new StringBuilder(line + " HTTP/1.1\r\nHost: localhost\r\n");
        headerLines.forEach(header -> head.append(header).append("\r\n"));
        head.append("Content-Length: ").append(body.length).append("\r\n\r\n");
        return new Request(api, shared(ascii(head.toString())), shared(body), End.COMPLETE);
    }

    /** Returns this HTTP/1.1 request with a compressed body. */
    Request compressed() {
        byte[] plain = new byte[body.readableBytes()];
        body.getBytes(0, plain);
        byte[] packed = gzip(plain);
        String text = head.toString(StandardCharsets.US_ASCII)
                .replaceFirst("Content-Length: \\d+", "Content-Encoding: gzip\r\nContent-Length: " + packed.length);
        return new Request(api, shared(ascii(text)), shared(packed), end);
    }

    /** Returns this call with a stream that the client keeps open. */
    Request open() {
        return new Request(api, head, body, End.OPEN);
    }

    Request withoutLastByte() {
        return new Request(api, head, body.slice(0, body.readableBytes() - 1), End.IN_BODY);
    }

    Request withoutEndOfHeaders() {
        return new Request(api, head.slice(0, head.readableBytes() - 2), Unpooled.EMPTY_BUFFER, End.IN_HEAD);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] gzip(byte[] plain) {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream stream = new GZIPOutputStream(packed)) {
            stream.write(plain);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return packed.toByteArray();
    }

    /** Returns a buffer that sockets send without a copy, and that only the garbage collector frees. */
    private static ByteBuf shared(byte[] content) {
        return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(
                ByteBuffer.allocateDirect(content.length).put(content).flip()));
    }
}
