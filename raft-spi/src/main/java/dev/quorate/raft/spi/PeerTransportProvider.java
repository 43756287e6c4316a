/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Creates peer transports of one kind. Located by {@link java.util.ServiceLoader} and selected by name. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface PeerTransportProvider {
    /**
     * A peer transport.
     *
     * @param transport messages and snapshots; closing it also ends the calls
     * @param calls remote procedure calls
     */
    record Peers(PeerTransport transport, PeerCalls calls) {}

    /**
     * Response to a call of a process that does not belong to a cluster yet.
     *
     * @param clusterId id of the responding member's cluster, unsigned
     */
    record Answer(long clusterId, Bytes body) {}

    /**
     * Returns the name of the transport.
     *
     * @return such as {@code http}
     */
    String name();

    /**
     * Returns whether the transport listens on sockets at the addresses of its listen URLs. The member then reserves
     * them before it writes to its data directory, and releases them just before the transport listens.
     */
    default boolean listensOnSockets() {
        return false;
    }

    /**
     * Creates a transport. It neither listens nor connects before {@link PeerTransport#start}.
     *
     * @param settings configuration
     * @param observer receives events for metrics
     * @throws IllegalArgumentException if the settings are not supported; the message names the reason
     */
    Peers open(PeerSettings settings, PeerObserver observer);

    /**
     * Calls a member at a given address. Used by a process that does not belong to a cluster yet.
     *
     * @param name name of the call, see {@link PeerCallNames}
     * @param tls certificates; null for none
     * @param sockets options of the connection
     * @param timeoutNanos time limit for the response
     * @return the response; fails with a {@link PeerCallException}
     */
    CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos);
}
