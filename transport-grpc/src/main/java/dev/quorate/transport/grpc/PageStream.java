/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.CallGuard;
import dev.quorate.transport.grpc.call.CallStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request for an HTTP page on a connection that gRPC serves. The HTTP endpoint gets it over a connection of HTTP/1.1
 * of its own, which counts in the memory budget like that of a client. Confined to the event loop of the connection.
 *
 * <p>The client may send more of its body when the endpoint has taken the previous part. The next part of the response
 * is read when the previous one is written to the socket.
 */
final class PageStream extends RequestMemory.Reservation {
    private static final int STREAM_BYTES = 2 * ClientConnections.CONNECTION_BYTES;
    private static final HttpDecoderConfig RESPONSES = new HttpDecoderConfig()
            .setMaxHeaderSize(4 * ClientConnections.METADATA_BYTES_MAX) // a redirect repeats the path, with escapes
            .setMaxChunkSize(4 * Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);

    private final StreamOwner calls;
    private final CallStream stream;
    private @Nullable PageRequest request;
    private @Nullable Channel endpoint;
    private boolean open = true;

    /** Body that the endpoint has not got; null once it has got the end. */
    private @Nullable ByteBuf body = Unpooled.buffer(0);

    private boolean bodyComplete;

    /** Bytes that have not been returned to the window of the client. */
    private int unreturnedBytes;

    private boolean answered;

    PageStream(StreamOwner calls, CallStream stream) {
        super(calls.memory());
        this.calls = calls;
        this.stream = stream;
    }

    /** Called with the headers of the request. */
    void start(HttpRelay relay, Http2Headers headers, boolean endOfStream) throws Http2Exception {
        PageRequest translated = PageRequest.of(headers, !endOfStream);
        if (translated == null) {
            refuse("400", "400 Bad Request: malformed method, path or header");
        } else if ((calls.memory().isNearlyFull() && calls.hasManyStreams())
                || !grow(translated.head().capacity())
                || !calls.connection().takeForStream(STREAM_BYTES, calls.hasManyStreams())) {
            refuseForMemory();
        } else {
            request = translated;
            bodyComplete = endOfStream;
            Response response = new Response(translated.headOnly(), relay.guard());
            relay.connect(stream.channel(), response, this::drop, this::connected);
        }
    }

    /** The memory of the connection counts until it is closed, also if the client has cancelled the stream before. */
    private void connected(@Nullable Channel connection) {
        if (connection == null) {
            calls.connection().releaseForStream(STREAM_BYTES);
            calls.later(() -> refuse("503", "the HTTP endpoint is not running; the log of the member has the cause"));
            return;
        }
        connection.closeFuture().addListener(closed -> calls.connection().releaseForStream(STREAM_BYTES));
        if (request == null) {
            connection.close();
        } else {
            endpoint = connection;
            ByteBuf head = request.head();
            request = new PageRequest(Unpooled.EMPTY_BUFFER, request.chunked(), request.headOnly());
            shrink(head.capacity());
            connection.writeAndFlush(head);
            calls.later(this::forward);
        }
    }

    /** Called with each DATA frame. */
    void receive(ByteBuf data, boolean endOfStream) throws Http2Exception {
        ByteBuf waiting = body;
        if (waiting == null) {
            return;
        }
        int capacity = waiting.capacity();
        unreturnedBytes += data.readableBytes();
        bodyComplete = endOfStream;
        waiting.writeBytes(data, data.readerIndex(), data.readableBytes());
        if (grow(waiting.capacity() - capacity)) {
            forward();
        } else {
            refuseForMemory();
        }
    }

    /** Passes on the body if the endpoint, which counts it from then on, has taken the previous part. */
    private void forward() throws Http2Exception {
        Channel connection = endpoint;
        ByteBuf waiting = body;
        PageRequest format = request;
        if (waiting == null || format == null) {
            return;
        }
        if (connection == null || !connection.isWritable()) {
            unfinished(waiting.isReadable());
            return;
        }
        body = bodyComplete ? null : Unpooled.buffer(0);
        unfinished(false);
        shrink(waiting.capacity());
        if (waiting.isReadable()) {
            connection.write(format.framed(waiting));
        }
        if (bodyComplete && format.chunked()) {
            connection.write(format.framed(Unpooled.EMPTY_BUFFER));
        }
        connection.flush();
        if (open && connection.isWritable()) {
            stream.consume(unreturnedBytes);
            unreturnedBytes = 0;
        }
    }

    @Override
    protected void displaced() {
        calls.later(this::refuseForMemory);
    }

    private void refuseForMemory() throws Http2Exception {
        refuse("429", String.valueOf(StreamOwner.NO_ROOM.getDescription()));
    }

    /** Ends the stream at once, with a text if flow control has room for it. */
    private void refuse(String status, String text) throws Http2Exception {
        if (open && !answered && !stream.hasSentHeaders()) {
            Http2Headers headers = new DefaultHttp2Headers().status(status);
            stream.write(headers.set("content-type", "text/plain; charset=utf-8"));
            stream.write(PageRequest.bytesOf(text + "\n"), true);
            stream.http2().encoder().flowController().writePendingBytes();
        }
        if (open) {
            stream.reset(stream.hasSentAll() ? Http2Error.NO_ERROR : Http2Error.ENHANCE_YOUR_CALM);
        }
    }

    /** Called on any thread when the client has not read a lasting response for too long. */
    private void drop() {
        calls.later(stream::drop);
    }

    /** Called when the stream is closed. */
    void end() {
        open = false;
        request = null;
        body = null;
        close();
        if (endpoint != null) {
            endpoint.close();
        }
    }

    /** Passes the response of the endpoint to the client. */
    private final class Response extends ChannelInboundHandlerAdapter {
        private final boolean headOnly;
        private final CallGuard guard;
        private ChannelFuture written = stream.channel().newSucceededFuture();
        private boolean interim;

        Response(boolean headOnly, CallGuard guard) {
            this.headOnly = headOnly;
            this.guard = guard;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            context.pipeline().addBefore(context.name(), null, new HttpResponseDecoder(RESPONSES) {
                @Override
                protected boolean isContentAlwaysEmpty(HttpMessage response) {
                    return headOnly || super.isContentAlwaysEmpty(response);
                }
            });
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof CompletableFuture<?> confirmation) {
                written.addListener(done -> confirmation.complete(null));
            } else if (!open
                    || answered
                    || ((HttpObject) message).decoderResult().isFailure()) {
                ReferenceCountUtil.release(message);
                context.close();
            } else if (message instanceof HttpResponse response) {
                interim = response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
                stream.write(HttpConversionUtil.toHttp2Headers(response, false));
            } else if (!interim) {
                answered = message instanceof LastHttpContent;
                context.channel().config().setAutoRead(false);
                ChannelFuture latest = stream.write(((HttpContent) message).content(), answered);
                written = latest;
                latest.addListener(done -> calls.later(() -> sent(context.channel(), latest)));
            }
        }

        private void sent(Channel connection, ChannelFuture part) {
            if (open && part.equals(written)) {
                if (answered) {
                    stream.reset(Http2Error.NO_ERROR); // the rest of the request is not needed
                } else {
                    connection.config().setAutoRead(true);
                }
            }
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            stream.channel().flush();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            calls.later(PageStream.this::forward);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            if (open && !answered) { // the endpoint has cut off the response, or has no room for the request
                stream.reset(Http2Error.INTERNAL_ERROR);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            guard.failed(context, cause);
        }
    }
}
