/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import io.netty.channel.ChannelHandlerContext;

/** Serves the connections of the client port that do not speak gRPC. */
interface HttpSide {
    /**
     * Takes over a connection: adds handlers behind a context. The bytes that were read already are passed to them
     * afterwards.
     *
     * @param context the handler that detected the protocol; it is removed afterwards
     * @param http2 whether the connection speaks HTTP/2; only if {@link #supportsHttp2}
     */
    void take(ChannelHandlerContext context, boolean http2);

    /** Returns whether the HTTP/2 connections of a port without gRPC are served. Otherwise gRPC gets them. */
    boolean supportsHttp2();

    /** Starts in the background without waiting for a connection. */
    default void startEarly() {}

    /** Asks clients to send no further request on their connections. */
    default void drain() {}

    /** Stops serving. */
    default void stop() {}
}
