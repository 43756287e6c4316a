/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.ResponseFrames;
import io.grpc.Attributes;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2Exception;

/**
 * An HTTP/2 connection as its streams see it. A stream carries a gRPC call or a plain HTTP request
 * ({@link PageStream}). Confined to the event loop of the connection.
 */
interface StreamOwner {
    /**
     * Data that a client may send on a stream before memory is reserved for its message. Fixed, because an adaptive
     * window costs a ping per request on connections with little traffic.
     */
    int STREAM_WINDOW_BYTES = 65_535;

    /** Rejects a request for which the memory budget has no capacity. */
    Status NO_ROOM = Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");

    RequestMemory memory();

    ClientConnections.Entry connection();

    Attributes attributes();

    EventLoop loop();

    ResponseFrames responses();

    /** Returns whether the connection has so many open streams that it must leave memory for other connections. */
    boolean hasManyStreams();

    /** Runs a step on the event loop, outside of a read. May be called on any thread. */
    void later(Step step);

    /** Work on a stream. */
    interface Step {
        void run() throws Http2Exception;
    }
}
