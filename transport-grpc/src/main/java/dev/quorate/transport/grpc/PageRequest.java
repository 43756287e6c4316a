/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.transport.grpc.call.ResponseFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValidationUtil;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Headers.PseudoHeaderName;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Head of a request of HTTP/2, translated to HTTP/1.1. The decoder of HTTP/2 refuses headers such as
 * {@code transfer-encoding}, and compares {@code content-length} with the data.
 *
 * <p>Source: RFC 9113, sections 8.2 and 8.3.1.
 *
 * @param head the request line and the headers
 * @param chunked whether a body of unknown length follows
 * @param headOnly whether the response has no body, whatever its headers state
 */
record PageRequest(ByteBuf head, boolean chunked, boolean headOnly) {
    /** Returns whether a request is for the HTTP endpoint, and no call of gRPC. */
    static boolean isPage(Http2Headers headers) {
        CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return type == null || !AsciiString.of(type).startsWith(ResponseFrames.CONTENT_TYPE);
    }

    /** Returns null if the request is malformed, as with a character that would end a line of HTTP/1.1. */
    static @Nullable PageRequest of(Http2Headers headers, boolean hasBody) {
        CharSequence method = Objects.requireNonNullElse(headers.method(), "");
        CharSequence path = Objects.requireNonNullElse(headers.path(), "");
        CharSequence host = headers.authority() == null ? headers.get(HttpHeaderNames.HOST) : headers.authority();
        StringBuilder head = new StringBuilder(method + " " + path + " HTTP/1.1\r\n");
        boolean valid = isToken(method)
                && !path.isEmpty()
                && path.chars().allMatch(character -> character > ' ')
                && append(head, "host", host == null ? "" : host);
        boolean chunked = hasBody;
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            String name = header.getKey().toString();
            if (name.equals("content-length")) {
                chunked = false;
                valid &= !hasBody || append(head, name, header.getValue());
            } else if (!name.equals("host") && !name.endsWith("-bin") && !PseudoHeaderName.isPseudoHeader(name)) {
                valid &= append(head, name, header.getValue()); // gRPC has decoded the values of -bin
            }
        }
        head.append(chunked ? "transfer-encoding: chunked\r\n\r\n" : "\r\n");
        return valid ? new PageRequest(bytesOf(head.toString()), chunked, "HEAD".contentEquals(method)) : null;
    }

    private static boolean append(StringBuilder head, String name, CharSequence value) {
        head.append(name).append(": ").append(value).append("\r\n");
        return isToken(name) && HttpHeaderValidationUtil.validateValidHeaderValue(value) < 0;
    }

    private static boolean isToken(CharSequence text) {
        return !text.isEmpty() && HttpHeaderValidationUtil.validateToken(text) < 0;
    }

    /** Returns a piece of the body as HTTP/1.1 sends it. An empty piece ends the body. */
    ByteBuf framed(ByteBuf piece) {
        return chunked
                ? Unpooled.wrappedBuffer(
                        bytesOf(Integer.toHexString(piece.readableBytes()) + "\r\n"), piece, bytesOf("\r\n"))
                : piece;
    }

    static ByteBuf bytesOf(String text) {
        return Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
