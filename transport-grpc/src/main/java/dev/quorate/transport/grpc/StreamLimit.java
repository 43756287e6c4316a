/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * Refuses the streams of a connection that exceed its limit, and keeps the connection open.
 *
 * <p>Replaces the check of Netty, which does not record the id of a refused stream. The next frame of that stream then
 * counts as a protocol error, which ends the connection. Confined to the event loop of the connection.
 *
 * <p>Source: RFC 9113, 5.1.2.
 */
final class StreamLimit extends Http2FrameListenerDecorator {
    private final Http2ConnectionHandler http2;
    private final int streamsMax;
    private int lastStreamId;

    private StreamLimit(Http2ConnectionHandler http2, int streamsMax) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.streamsMax = streamsMax;
    }

    /** Adds the limit to a connection that has not read a frame yet. */
    static void install(Http2ConnectionHandler http2, int streamsMax) {
        StreamLimit limit = new StreamLimit(http2, streamsMax);
        http2.decoder().frameListener(limit);
        limit.disableCheckOfNetty();
    }

    private void disableCheckOfNetty() {
        http2.connection().remote().maxActiveStreams(Integer.MAX_VALUE);
    }

    @Override
    public void onSettingsAckRead(ChannelHandlerContext context) throws Http2Exception {
        disableCheckOfNetty(); // the decoder has just applied the acknowledged settings
        super.onSettingsAckRead(context);
    }

    /** The decoder calls this variant for all headers, with or without a priority. */
    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int streamId,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endOfStream)
            throws Http2Exception {
        Http2Connection connection = http2.connection();
        boolean opens = streamId > lastStreamId;
        lastStreamId = Math.max(lastStreamId, streamId);
        if (opens && connection.remote().numActiveStreams() > streamsMax) {
            Http2Stream excess = connection.stream(streamId);
            http2.resetStream(context, streamId, Http2Error.REFUSED_STREAM.code(), context.newPromise());
            excess.close(); // otherwise it would count until the reset is sent
        } else {
            super.onHeadersRead(context, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
        }
    }
}
