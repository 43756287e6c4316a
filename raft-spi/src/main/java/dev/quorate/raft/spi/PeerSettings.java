/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Configuration of a peer transport.
 *
 * @param identity identity of this member
 * @param listenUrls addresses to listen on, such as {@code http://127.0.0.1:2380}; port 0 selects a free port
 * @param tls certificates for {@code https} URLs; null if there are none
 * @param dialTimeoutNanos time limit for establishing a connection
 * @param requestBytesMax largest client request in bytes; a request becomes one log entry
 * @param sockets options of the connections
 */
@API(status = API.Status.STABLE)
public record PeerSettings(
        PeerIdentity identity,
        List<String> listenUrls,
        @Nullable PeerTls tls,
        long dialTimeoutNanos,
        int requestBytesMax,
        PeerSockets sockets) {
    /**
     * Largest client request that other members may have accepted. Their limit may be higher than that of this member,
     * now or in the past.
     */
    private static final long OTHER_MEMBERS_REQUEST_BYTES_MAX = 63L << 20;

    /** Reserve for the other entries of an append message, which are 1 MiB at most, and for the message fields. */
    private static final long RESERVE_BYTES = 1L << 20;

    /**
     * Creates settings with the default options for connections.
     *
     * @param identity identity of this member
     * @param listenUrls URLs to listen on
     * @param tls certificates; null for none
     * @param dialTimeoutNanos time limit for a new connection
     * @param requestBytesMax maximum size of a client request in bytes
     */
    public PeerSettings(
            PeerIdentity identity,
            List<String> listenUrls,
            @Nullable PeerTls tls,
            long dialTimeoutNanos,
            int requestBytesMax) {
        this(identity, listenUrls, tls, dialTimeoutNanos, requestBytesMax, PeerSockets.DEFAULTS);
    }

    /** Copies the list. */
    public PeerSettings {
        listenUrls = List.copyOf(listenUrls);
    }

    /**
     * Returns the maximum length of a received message. Members put entries of up to 1 MiB in one message, or a single
     * larger entry. Snapshots are streamed and have no limit.
     *
     * <p>This bounds the memory of each connection, not the number of connections. A peer port therefore needs TLS with
     * client certificates, see {@link PeerTls}.
     *
     * @return bytes, at least 64 MiB
     */
    public long messageBytesMax() {
        return Math.max(requestBytesMax, OTHER_MEMBERS_REQUEST_BYTES_MAX) + RESERVE_BYTES;
    }
}
