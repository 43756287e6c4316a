/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stands between the frames of a connection and gRPC, and gives each stream an {@link InboundCall} that counts its
 * memory. Confined to the event loop of the connection.
 */
final class InboundCalls extends Http2FrameListenerDecorator {
    /**
     * Data that a client may send on a stream before its message has room. Fixed, because an adaptive window costs a
     * ping per request on connections with little traffic.
     */
    static final int STREAM_WINDOW_BYTES = 65_535;

    static final Status NO_ROOM = Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");

    /** So large that the streams which wait for room do not delay other streams. */
    private static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    /** A connection with more open streams leaves the last room to other connections. */
    private static final int MANY_STREAMS = 16;

    /** Memory of a header beside its name and value. */
    private static final int HEADER_BYTES = 48;

    /** The call whose headers gRPC is reading. gRPC starts a call in the same step, because it has no executor. */
    private static final FastThreadLocal<@Nullable InboundCall> STARTING = new FastThreadLocal<>();

    private final Http2ConnectionHandler http2;
    private final ClientConnections.Entry connection;
    private final RequestMemory memory;
    private final int messageBytesMax;
    private final Http2Connection.PropertyKey key;
    private final List<InboundCall> justRead = new ArrayList<>();
    private @Nullable ChannelHandlerContext context;
    private int lastStreamId;

    private InboundCalls(
            Http2ConnectionHandler http2,
            ClientConnections.Entry connection,
            RequestMemory memory,
            int messageBytesMax) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.connection = connection;
        this.memory = memory;
        this.messageBytesMax = messageBytesMax;
        this.key = http2.connection().newKey();
    }

    /**
     * Counts the calls of a connection that has not read a frame yet.
     *
     * @param messageBytesMax size above which gRPC refuses a message without receiving it
     * @return a handler for the pipeline of the connection
     */
    static ChannelInboundHandlerAdapter install(
            Http2ConnectionHandler http2,
            ClientConnections.Entry connection,
            RequestMemory memory,
            int messageBytesMax) {
        InboundCalls calls = new InboundCalls(http2, connection, memory, messageBytesMax);
        http2.decoder().frameListener(calls);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                calls.forget(stream);
            }
        });
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                context.fireChannelRead(message);
                calls.justRead.forEach(InboundCall::settle); // most have got their request with their headers
                calls.justRead.clear();
            }
        };
    }

    /** Returns the call that gRPC is starting on this thread; null on a server without these counts. */
    static @Nullable InboundCall starting() {
        return STARTING.get();
    }

    RequestMemory memory() {
        return memory;
    }

    ClientConnections.Entry connection() {
        return connection;
    }

    int messageBytesMax() {
        return messageBytesMax;
    }

    boolean hasManyStreams() {
        return http2.connection().numActiveStreams() > MANY_STREAMS;
    }

    /** The decoder calls this variant for all headers, with or without a priority. */
    @Override
    public void onHeadersRead(
            ChannelHandlerContext current,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endOfStream)
            throws Http2Exception {
        if (context == null) {
            context = current;
            widen(http2.connection().connectionStream(), CONNECTION_WINDOW_BYTES);
        }
        if (streamId <= lastStreamId) { // gRPC would start a second call on the stream
            throw Http2Exception.streamError(streamId, Http2Error.PROTOCOL_ERROR, "a request has no trailers");
        }
        lastStreamId = streamId;
        Http2Stream stream = http2.connection().stream(streamId);
        InboundCall call = new InboundCall(this, stream);
        stream.setProperty(key, call);
        connection.countCalls(1);
        if ((memory.isNearlyFull() && hasManyStreams()) || !call.open(sizeOf(headers))) {
            refuse(stream);
            return;
        }
        justRead.add(call);
        STARTING.set(call);
        try {
            super.onHeadersRead(current, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
        } finally {
            STARTING.set(null);
        }
    }

    private static int sizeOf(Http2Headers headers) {
        int bytes = lengthOf(headers.path()) + lengthOf(headers.authority());
        for (Map.Entry<CharSequence, CharSequence> header : headers) {
            bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
        }
        return bytes;
    }

    private static int lengthOf(@Nullable CharSequence text) {
        return text == null ? 0 : text.length();
    }

    @Override
    public int onDataRead(ChannelHandlerContext current, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        InboundCall call = http2.connection().stream(streamId).getProperty(key);
        if (call == null) {
            return data.readableBytes() + padding;
        }
        if (justRead.isEmpty() || justRead.get(justRead.size() - 1) != call) {
            justRead.add(call);
        }
        call.receive(data, endOfStream);
        return call.isOpen() ? padding : 0; // closing a stream has returned its bytes to the window
    }

    /** Gives data to gRPC, which returns it to the window of the stream as it reads. */
    void pass(Http2Stream stream, ByteBuf data, boolean endOfStream) throws Http2Exception {
        int unused = super.onDataRead(context, stream.id(), data, 0, endOfStream);
    }

    void widen(Http2Stream stream, int bytes) throws Http2Exception {
        http2.decoder().flowController().incrementWindowSize(stream, bytes);
    }

    /** Ends a call with {@link #NO_ROOM}. For gRPC, the client has cancelled it. */
    void refuse(Http2Stream stream) throws Http2Exception {
        ChannelHandlerContext current = context;
        if (current == null || !forget(stream)) {
            return;
        }
        super.onRstStreamRead(current, stream.id(), Http2Error.CANCEL.code());
        boolean blocked = http2.encoder().flowController().hasFlowControlled(stream);
        if (!blocked && stream.state().localSideOpen()) {
            Http2Headers trailers = new DefaultHttp2Headers();
            if (!stream.isHeadersSent()) {
                trailers.status("200").set("content-type", "application/grpc");
            }
            trailers.setInt("grpc-status", NO_ROOM.getCode().value()).set("grpc-message", NO_ROOM.getDescription());
            http2.encoder().writeHeaders(current, stream.id(), trailers, 0, true, current.newPromise());
        }
        Http2Error error = blocked ? Http2Error.ENHANCE_YOUR_CALM : Http2Error.NO_ERROR;
        http2.resetStream(current, stream.id(), error.code(), current.newPromise());
        stream.close(); // otherwise its data would stay until the reset is sent
    }

    private boolean forget(Http2Stream stream) {
        InboundCall call = stream.removeProperty(key);
        if (call != null) {
            call.end();
            connection.countCalls(-1);
        }
        return call != null;
    }

    /** Runs a step on the event loop, outside of a read. May be called on any thread. */
    void later(Step step) {
        Channel channel = connection.channel();
        ClientConnections.later(channel, () -> {
            try {
                step.run();
                channel.flush();
            } catch (Http2Exception e) {
                http2.onError(context, false, e);
            }
        });
    }

    /** Work on a stream. */
    interface Step {
        void run() throws Http2Exception;
    }
}
