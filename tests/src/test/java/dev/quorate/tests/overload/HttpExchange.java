/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;

/** One request over HTTP/1.1. Its result is the status and, for an error, the start of the body. */
final class HttpExchange extends Exchanges {
    private static final int PIECE_BYTES = 32 << 10;

    private int status;
    private String error = "";

    HttpExchange(Group group, Runnable whenDone) {
        super(group, whenDone);
    }

    @Override
    void begin(ChannelHandlerContext context) {
        start(0);
        sendInPieces(context, group.request.head().duplicate());
        sendInPieces(context, group.request.body().duplicate());
        send(context, Unpooled.EMPTY_BUFFER, true);
    }

    /** Pieces show how far the server has read. */
    private void sendInPieces(ChannelHandlerContext context, ByteBuf bytes) {
        while (bytes.isReadable()) {
            send(context, bytes.readSlice(Math.min(PIECE_BYTES, bytes.readableBytes())), false);
        }
    }

    @Override
    void read(ChannelHandlerContext context, Object part) {
        if (((HttpObject) part).decoderResult().isFailure()) {
            end(0, "closed within the response");
            return;
        }
        if (part instanceof HttpResponse response) {
            status = response.status().code();
        }
        if (part instanceof HttpContent content) {
            if (status < 300) {
                receive(0, content.content().readableBytes());
            } else if (error.isEmpty()) {
                error = content.content().toString(StandardCharsets.UTF_8);
            }
        }
        if (part instanceof LastHttpContent) {
            end(0, "http " + status + " " + (error.contains("too many requests") ? "too many requests" : error));
        }
    }
}
