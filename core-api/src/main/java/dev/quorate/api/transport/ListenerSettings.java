/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.security.Tls;
import java.time.Duration;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the client ports of a member. Immutable.
 *
 * @param clientUrls URLs to listen on, such as {@code http://127.0.0.1:2379}; port 0 lets the system choose. The same
 *     address can be listed with {@code http} and with {@code https}
 * @param advertiseUrls URLs at which clients reach these ports
 * @param httpSettings settings of HTTP on the client ports
 * @param tls certificates for {@code https} URLs; null for none
 * @param certificateUsers whether the common name of a client certificate is a user
 * @param requestBytesMax maximum size of a request in bytes, which the service checks; see {@link #messageBytesMax}
 * @param concurrentStreamsMax maximum number of streams of a connection
 * @param keepAlive pings on client connections
 * @param monitoring measurements and log lines of calls
 * @param reusePort whether other processes may listen on the same ports
 */
@API(status = API.Status.STABLE)
// More than seven components: one per kind of setting
public record ListenerSettings(
        List<String> clientUrls,
        List<String> advertiseUrls,
        HttpSettings httpSettings,
        @Nullable Tls tls,
        boolean certificateUsers,
        int requestBytesMax,
        long concurrentStreamsMax,
        KeepAlive keepAlive,
        CallMonitoring monitoring,
        boolean reusePort) {
    private static final int MESSAGE_ROOM_BYTES = 512 << 10;

    /** Copies the lists. */
    public ListenerSettings {
        clientUrls = List.copyOf(clientUrls);
        advertiseUrls = List.copyOf(advertiseUrls);
    }

    /**
     * Creates settings that neither measure nor log calls.
     *
     * @param clientUrls URLs to listen on
     * @param httpSettings settings of HTTP on the client ports
     * @param tls certificates for {@code https} URLs; null for none
     * @param certificateUsers whether the common name of a client certificate is a user
     * @param requestBytesMax maximum size of a request in bytes
     * @param concurrentStreamsMax maximum number of streams of a connection
     * @param keepAlive pings on client connections
     */
    public ListenerSettings(
            List<String> clientUrls,
            HttpSettings httpSettings,
            @Nullable Tls tls,
            boolean certificateUsers,
            int requestBytesMax,
            long concurrentStreamsMax,
            KeepAlive keepAlive) {
        this(
                clientUrls,
                List.of(),
                httpSettings,
                tls,
                certificateUsers,
                requestBytesMax,
                concurrentStreamsMax,
                keepAlive,
                CallMonitoring.NONE,
                false);
    }

    /**
     * Creates settings without TLS.
     *
     * @param clientUrls URLs to listen on
     * @param requestBytesMax maximum size of a request in bytes
     * @param concurrentStreamsMax maximum number of streams of a connection
     * @param keepAliveMinNanos connections of clients that ping more often are closed
     * @param keepAliveIntervalNanos idle time after which the server pings the client
     * @param keepAliveTimeoutNanos time without a response to a ping after which the server closes the connection
     */
    public ListenerSettings(
            List<String> clientUrls,
            int requestBytesMax,
            long concurrentStreamsMax,
            long keepAliveMinNanos,
            long keepAliveIntervalNanos,
            long keepAliveTimeoutNanos) {
        this(
                clientUrls,
                HttpSettings.DEFAULTS,
                null,
                false,
                requestBytesMax,
                concurrentStreamsMax,
                new KeepAlive(
                        Duration.ofNanos(keepAliveMinNanos),
                        Duration.ofNanos(keepAliveIntervalNanos),
                        Duration.ofNanos(keepAliveTimeoutNanos)));
    }

    /**
     * Returns the maximum size of a request message that a transport accepts. It is 512 KiB above that of a request, so
     * that the service can refuse requests between the limits with its own error.
     */
    public int messageBytesMax() {
        return (int) Math.min(Integer.MAX_VALUE, (long) requestBytesMax + MESSAGE_ROOM_BYTES);
    }

    /**
     * Returns the minimum interval between pings of a client.
     *
     * @return nanoseconds
     */
    public long keepAliveMinNanos() {
        return keepAlive.clientIntervalMin().toNanos();
    }

    /**
     * Returns the idle time after which the server pings the client.
     *
     * @return nanoseconds
     */
    public long keepAliveIntervalNanos() {
        return keepAlive.interval().toNanos();
    }

    /**
     * Returns the time that a client has to respond to a ping.
     *
     * @return nanoseconds
     */
    public long keepAliveTimeoutNanos() {
        return keepAlive.timeout().toNanos();
    }
}
