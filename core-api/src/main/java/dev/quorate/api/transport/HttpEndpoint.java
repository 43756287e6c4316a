/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import org.apiguardian.api.API;

/**
 * Serves HTTP requests other than gRPC on the shared client port. Found by {@link java.util.ServiceLoader} by the
 * transport that owns the port, which relays connections to it inside the JVM.
 */
@API(status = API.Status.INTERNAL)
public interface HttpEndpoint {
    /** Suffix of the local address for HTTP/2 connections. The address without it accepts HTTP/1.x. */
    String HTTP2_SUFFIX = "-http2";

    /**
     * Name of the attribute by which a relayed connection states its {@link dev.quorate.api.inbound.Caller}: the
     * network address of the client and the name in its certificate.
     */
    String CALLER_ATTRIBUTE = "dev.quorate.caller";

    /** Name of the attribute by which a relayed connection states whether it is encrypted, as a {@link Boolean}. */
    String SECURE_ATTRIBUTE = "dev.quorate.secure";

    /** Name of the attribute that states whether the port is bound to a loopback address, as a {@link Boolean}. */
    @API(status = API.Status.INTERNAL)
    String LOOPBACK_ATTRIBUTE = "dev.quorate.loopback";

    /**
     * Name of the attribute with a {@link java.util.function.IntConsumer}, which the endpoint calls with 1 when a
     * request starts and with -1 when it ends. A connection without requests may be closed to make room for another.
     */
    @API(status = API.Status.INTERNAL)
    String CALLS_ATTRIBUTE = "dev.quorate.calls";

    /**
     * Name of the channel attribute with a {@link Runnable} that closes the socket of the client and discards unsent
     * bytes. If it is set, the endpoint may also write a {@code CompletableFuture} to the channel, which the relay
     * completes when it has written everything before it to the socket.
     */
    @API(status = API.Status.INTERNAL)
    String ABORT_ATTRIBUTE = "dev.quorate.abort";

    /**
     * Starts to listen on a local address, and on the same address with {@link #HTTP2_SUFFIX}.
     *
     * @param localAddress name of an address inside the JVM; not a network address
     * @param services services of the member
     * @param settings settings of the client ports
     * @param metrics registry for the metrics of the endpoint; {@code /metrics} reports it if the endpoint has created
     *     it
     * @throws IllegalStateException if the endpoint is already running
     */
    void start(String localAddress, Services services, ListenerSettings settings, Metrics metrics);

    /**
     * Registers the threads of the running endpoint, so that health checks fail while one of them hangs. Called after
     * each start. By default, nothing is registered.
     *
     * @param stalls monitors the threads
     */
    default void watchWorkers(StallDetector stalls) {}

    /** Asks each client, with its next response, to send no further request on its connection. Must not block. */
    @API(status = API.Status.INTERNAL)
    default void drain() {}

    /** Stops the endpoint. */
    void stop();
}
