/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.CallStream;
import dev.quorate.transport.grpc.call.ResponseFrames;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.EmptyHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stands between the frames of a connection and gRPC, and gives each stream an {@link InboundCall} that counts its
 * memory. The headers of a unary call wait here for its first data, which decides between a {@link DirectCall} and
 * gRPC. A request that is no call becomes a {@link PageStream}. Confined to the event loop of the connection.
 */
final class InboundCalls extends Http2FrameListenerDecorator implements InboundCall.Owner {
    /** So large that the streams which wait for room do not delay other streams. */
    private static final int CONNECTION_WINDOW_BYTES = 1 << 30;

    /** A connection with more open streams leaves the last room to other connections. */
    private static final int MANY_STREAMS = 16;

    private final Http2ConnectionHandler http2;
    private final ClientConnections.Entry connection;
    private final RequestMemory memory;
    private final int messageBytesMax;
    private final Http2Connection.PropertyKey key;
    private final Http2Connection.PropertyKey pageKey;
    private final @Nullable HttpRelay pages;
    private final DirectMethods methods;
    private final Attributes attributes;
    private final List<InboundCall> justRead = new ArrayList<>();
    private @Nullable ChannelHandlerContext context;
    private @Nullable ResponseFrames responses;
    private int lastStreamId;
    private boolean servedPages;
    private boolean gotSettings;

    /**
     * Creates the calls of a connection.
     *
     * @param attributes those of the direct calls
     * @param pages null if the port serves only gRPC
     */
    InboundCalls(
            Http2ConnectionHandler http2,
            ClientConnections.Entry connection,
            RequestMemory memory,
            int messageBytesMax,
            DirectMethods methods,
            Attributes attributes,
            @Nullable HttpRelay pages) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.connection = connection;
        this.memory = memory;
        this.messageBytesMax = messageBytesMax;
        this.methods = methods;
        this.attributes = attributes;
        this.pages = pages;
        this.key = http2.connection().newKey();
        this.pageKey = http2.connection().newKey();
    }

    /** Takes the frames of a connection that has not read one yet, and returns a handler for its pipeline. */
    ChannelInboundHandlerAdapter install() {
        http2.decoder().frameListener(this);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                if (!forget(stream)) {
                    forgetPage(stream);
                }
            }
        });
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                read(context, message);
            }
        };
    }

    private void read(ChannelHandlerContext before, Object message) {
        ResponseFrames frames = responses;
        if (frames != null) {
            frames.reading(true);
        }
        before.fireChannelRead(message);
        if (frames != null) {
            frames.reading(false);
        }
        for (int i = 0; i < justRead.size(); i++) {
            justRead.get(i).settle(); // most have got their request with their headers
            justRead.get(i).startTimer();
        }
        justRead.clear();
    }

    @Override
    public RequestMemory memory() {
        return memory;
    }

    @Override
    public ClientConnections.Entry connection() {
        return connection;
    }

    @Override
    public int messageBytesMax() {
        return messageBytesMax;
    }

    @Override
    public Attributes attributes() {
        return attributes;
    }

    @Override
    public EventLoop loop() {
        return connection.channel().eventLoop();
    }

    @Override
    public ResponseFrames responses() {
        return Objects.requireNonNull(responses);
    }

    @Override
    public CallStream streamOf(Http2Stream stream) {
        return new CallStream(connection.channel(), http2, stream.id());
    }

    boolean hasServedPages() {
        return servedPages;
    }

    @Override
    public boolean hasManyStreams() {
        return http2.connection().numActiveStreams() > MANY_STREAMS;
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext current, Http2Settings settings) throws Http2Exception {
        if (responses != null) {
            responses.settingsChanged();
        }
        if (gotSettings && settings.headerTableSize() != null) {
            dropHeaderTable();
        }
        gotSettings = true;
        super.onSettingsRead(current, settings);
    }

    /**
     * Leaves Netty's encoder with one size of its dynamic table to announce, 0. It would announce each size since its
     * last headers, and a client must close the connection at one that exceeds its newest limit. No limit is below 0.
     *
     * <p>Source: RFC 7541, sections 4.2 and 6.3.
     */
    private void dropHeaderTable() throws Http2Exception {
        Http2HeadersEncoder.Configuration table =
                http2.encoder().configuration().headersConfiguration();
        table.maxHeaderTableSize(1); // only a change is announced
        ((Http2HeadersEncoder) table).encodeHeaders(0, EmptyHttp2Headers.INSTANCE, Unpooled.buffer());
        table.maxHeaderTableSize(0);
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
            responses = new ResponseFrames(http2, current);
            widen(http2.connection().connectionStream(), CONNECTION_WINDOW_BYTES);
        }
        Http2Stream stream = http2.connection().stream(streamId);
        if (streamId <= lastStreamId) {
            PageStream page = stream.getProperty(pageKey);
            if (page == null) { // gRPC would start a second call on the stream
                throw Http2Exception.streamError(streamId, Http2Error.PROTOCOL_ERROR, "a request has no trailers");
            }
            page.receive(Unpooled.EMPTY_BUFFER, endOfStream);
            return;
        }
        lastStreamId = streamId;
        connection.countCalls(1);
        DirectMethods.Head head = endOfStream ? null : methods.headOf(headers);
        if (head == null && pages != null && PageRequest.isPage(headers)) {
            servedPages = true;
            PageStream page = new PageStream(this, streamOf(stream));
            stream.setProperty(pageKey, page);
            page.start(pages, headers, endOfStream);
            return;
        }
        InboundCall call = new InboundCall(this, stream);
        stream.setProperty(key, call);
        if ((memory.isNearlyFull() && hasManyStreams())
                || !call.open(head == null ? DirectMethods.bytesOf(headers) : head.bytes())) {
            refuse(stream);
            return;
        }
        justRead.add(call);
        if (head == null) {
            startInGrpc(call, streamId, headers, endOfStream);
        } else {
            call.head = head;
            call.timeoutNanos = head.timeoutNanos();
        }
    }

    private void startInGrpc(InboundCall call, int streamId, Http2Headers headers, boolean endOfStream)
            throws Http2Exception {
        CallStream.setStarting(call);
        try { // gRPC ignores priorities and the padding of headers
            super.onHeadersRead(
                    context, streamId, headers, 0, Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT, false, 0, endOfStream);
        } finally {
            CallStream.setStarting(null);
        }
    }

    @Override
    public int onDataRead(ChannelHandlerContext current, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        InboundCall call = http2.connection().stream(streamId).getProperty(key);
        if (call == null) {
            PageStream page = http2.connection().stream(streamId).getProperty(pageKey);
            if (page == null) {
                return data.readableBytes() + padding;
            }
            page.receive(data, endOfStream);
            return padding;
        }
        if (justRead.isEmpty() || justRead.getLast() != call) {
            justRead.add(call);
        }
        DirectMethods.Head head = call.head;
        // The window has room for a collected message, but not for padding.
        boolean collected = head != null && padding == 0 && call.collect(data);
        if (collected && !endOfStream && !call.isCollected()) {
            return padding;
        }
        boolean whole = collected ? call.isCollected() : !call.isBegun() && DirectCall.isOneMessage(data);
        // After GOAWAY, the end of the last stream would close the connection before its response is flushed.
        if (head != null && (!endOfStream || !whole || http2.connection().goAwaySent())) {
            call.head = null;
            call.timeoutNanos = 0; // gRPC keeps the time, unless the timer runs already
            startInGrpc(call, streamId, head.headers(), false);
        }
        call.passCollected(collected && endOfStream);
        if (call.isOpen() && !collected) {
            call.receive(data, endOfStream);
        }
        return call.isOpen() ? padding : 0; // closing a stream has returned its bytes to the window
    }

    @Override
    public void pass(InboundCall call, Http2Stream stream, ByteBuf data, boolean endOfStream) throws Http2Exception {
        DirectMethods.Head head = call.head;
        if (head == null) {
            var _ = super.onDataRead(context, stream.id(), data, 0, endOfStream);
            return;
        }
        // gRPC does not know the stream. It only notes that the client is alive, and postpones its next ping.
        super.onRstStreamRead(context, stream.id(), Http2Error.NO_ERROR.code());
        DirectCall direct = new DirectCall(head.method(), this, stream);
        boolean owned = data.readableBytes() > Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE; // so it was collected
        call.head = null;
        call.direct = direct;
        CallStream.setStarting(call);
        try {
            direct.serve(head, data, owned);
        } finally {
            CallStream.setStarting(null);
        }
    }

    @Override
    public void widen(Http2Stream stream, int bytes) throws Http2Exception {
        http2.decoder().flowController().incrementWindowSize(stream, bytes);
    }

    @Override
    public void refuse(Http2Stream stream) throws Http2Exception {
        ChannelHandlerContext current = context;
        if (current == null || !forget(stream)) {
            return;
        }
        super.onRstStreamRead(current, stream.id(), Http2Error.CANCEL.code());
        boolean blocked = http2.encoder().flowController().hasFlowControlled(stream);
        if (!blocked && stream.state().localSideOpen()) {
            Http2Headers trailers = ResponseFrames.trailers(stream, NO_ROOM);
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

    private void forgetPage(Http2Stream stream) {
        PageStream page = stream.removeProperty(pageKey);
        if (page != null) {
            page.end();
            connection.countCalls(-1);
        }
    }

    @Override
    public void later(Step step) {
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
}
