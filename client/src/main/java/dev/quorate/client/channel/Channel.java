/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.channel;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.rpc.Method;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * gRPC calls to one endpoint. A channel replaces its connection when that is lost, silent or used up, and keeps to the
 * server's limit of streams. It never repeats a call that the server may have processed.
 *
 * <p>No method blocks. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface Channel extends AutoCloseable {
    /** Returns whether a call would be sent at once. */
    boolean isConnected();

    /**
     * Tries once to connect now, unless an attempt is in progress.
     *
     * @return completes when the server has spoken HTTP/2; fails with an {@link EtcdException} that names the cause
     */
    CompletableFuture<Void> connect();

    /**
     * Starts a call. Without a connection, it waits for one attempt to connect.
     *
     * @param request the only request, or the first one of a stream in both directions
     */
    Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener);

    /**
     * Gives up the present connections, because a new one may lead to another member. Calls in flight may finish on
     * theirs, which closes after the last one.
     */
    void disconnect();

    /**
     * Returns the channel for the renewals of leases: this one, or one to the same endpoint with a connection and a
     * thread of its own. This channel disconnects and closes it together with itself.
     */
    default Channel renewals() {
        return this;
    }

    /** Ends all calls. Later calls end at once. */
    @Override
    void close();

    /** A started call. After its end, the methods have no effect. */
    interface Call {
        /** Queues a further request on a stream in both directions. */
        void send(Bytes request);

        /** Allows one more response. The first one is allowed from the start. */
        void next();

        /** Ends the call on both sides. */
        void cancel();
    }

    /** Receives the results of a call, one at a time and maybe before {@link #start} returns. Must not block. */
    interface Listener {
        /** Learns that a part of the next response has arrived. A channel may leave out parts, or their size. */
        default void onArriving(long bytes) {}

        /** Receives a response. */
        void onResponse(Bytes response);

        /**
         * Called exactly once, last.
         *
         * @param failure null if the server has ended the call with success
         * @param unprocessed whether the server has certainly not seen the call, or has refused it in HTTP/2 or for its
         *     size
         */
        void onEnd(@Nullable EtcdException failure, boolean unprocessed);
    }
}
