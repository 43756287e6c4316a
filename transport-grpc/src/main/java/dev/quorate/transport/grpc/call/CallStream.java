/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.wire.rpc.ReaderTimeout;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.FastThreadLocal;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/2 stream of a call or a page, for what gRPC does not offer: writing a part of a message, and discarding
 * unsent messages. Confined to the event loop of the connection.
 */
@API(status = API.Status.INTERNAL)
public record CallStream(Channel channel, Http2ConnectionHandler http2, int id) {
    /** gRPC starts a call while it reads its headers, because it has no executor. */
    private static final FastThreadLocal<@Nullable Source> STARTING = new FastThreadLocal<>();

    /** A call as its connection knows it. */
    public interface Source {
        CallStream stream();

        /** Called when gRPC has copied a message that its handler gets later. */
        default void parsed() {}
    }

    /** Called by a connection before it starts the handler of a call, and with null afterwards. */
    public static void setStarting(@Nullable Source call) {
        STARTING.set(call);
    }

    /** Returns the call that is starting on this thread; null if its connection does not report it. */
    public static @Nullable Source starting() {
        return STARTING.get();
    }

    /** Returns the stream of the call that is starting. */
    static CallStream ofStarting() {
        return Objects.requireNonNull(STARTING.get()).stream();
    }

    /** Returns a timeout that resets this stream. */
    ReaderTimeout timeout(ResponseMemory memory) {
        return new ReaderTimeout(
                memory,
                task -> channel.eventLoop().schedule(task, 1, TimeUnit.SECONDS),
                () -> reset(Http2Error.ENHANCE_YOUR_CALM));
    }

    /** Queues DATA frames. The future completes when they are written to the socket. */
    ChannelFuture write(ByteBuf data) {
        if (!hasSentHeaders()) { // a direct call
            write(ResponseFrames.headers());
        }
        return write(data, false);
    }

    public ChannelFuture write(ByteBuf data, boolean endOfStream) {
        ChannelHandlerContext context = channel.pipeline().context(http2);
        if (context == null || http2.connection().stream(id) == null) {
            data.release();
            return channel.newFailedFuture(new ClosedChannelException());
        }
        return http2.encoder().writeData(context, id, data, 0, endOfStream, context.newPromise());
    }

    public void write(Http2Headers headers) {
        ChannelHandlerContext context = channel.pipeline().context(http2);
        if (context != null && http2.connection().stream(id) != null) {
            http2.encoder().writeHeaders(context, id, headers, 0, false, context.newPromise());
        }
    }

    public boolean hasSentHeaders() {
        Http2Stream stream = http2.connection().stream(id);
        return stream == null || stream.isHeadersSent();
    }

    public boolean hasSentAll() {
        Http2Stream stream = http2.connection().stream(id);
        return stream == null || !stream.state().localSideOpen();
    }

    /** Returns bytes of the request to the flow-control window of the client. */
    public void consume(int bytes) throws Http2Exception {
        http2.decoder().flowController().consumeBytes(http2.connection().stream(id), bytes);
    }

    /** Ends the stream of a client that does not read, or its connection if only that frees the memory. */
    public void drop() {
        if (waitsForSocket()) {
            CallGuard.abort(channel);
            return;
        }
        ChannelFuture sent = reset(Http2Error.REFUSED_STREAM);
        if (!sent.isDone()) { // frames in the buffer of the socket keep their whole response in memory
            Runnable check = () -> {
                if (!sent.isDone()) {
                    CallGuard.abort(channel);
                }
            };
            channel.eventLoop().schedule(check, 1, TimeUnit.SECONDS);
        }
    }

    /**
     * Cancels the call and discards its unsent frames. Clients report {@code ENHANCE_YOUR_CALM} as
     * {@code RESOURCE_EXHAUSTED}.
     *
     * @return completes when the reset is written to the socket
     */
    public ChannelFuture reset(Http2Error error) {
        ChannelHandlerContext context = channel.pipeline().context(http2);
        Http2Stream stream = http2.connection().stream(id);
        if (context == null || stream == null) {
            return channel.newSucceededFuture();
        }
        ChannelFuture sent = http2.resetStream(context, id, error.code(), context.newPromise());
        try {
            http2.decoder().frameListener().onRstStreamRead(context, id, Http2Error.CANCEL.code()); // informs gRPC
        } catch (Http2Exception e) {
            http2.onError(context, false, e);
        }
        stream.close(); // otherwise it would keep its frames until the reset is sent
        channel.flush();
        return sent;
    }

    /** Returns whether frames of the stream wait for the socket, and not for the flow-control window. */
    boolean waitsForSocket() {
        Http2Stream stream = http2.connection().stream(id);
        return stream != null
                && channel.unsafe().outboundBuffer() != null
                && channel.unsafe().outboundBuffer().totalPendingWriteBytes() > 0
                && http2.encoder().flowController().hasFlowControlled(stream)
                && http2.encoder().flowController().windowSize(stream) > 0;
    }
}
