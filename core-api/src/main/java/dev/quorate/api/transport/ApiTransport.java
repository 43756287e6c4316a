/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.inbound.Services;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.problem.Problem;
import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Transport that serves the API to clients. Found by {@link java.util.ServiceLoader}. A member with client URLs starts
 * every transport on the class path.
 */
@API(status = API.Status.STABLE)
public interface ApiTransport {
    /** Returns the name of the transport in logs. */
    String name();

    /**
     * Returns whether the transport listens on sockets at the addresses of its listen URLs. The member then reserves
     * them before it writes to its data directory, and releases them just before the transport listens.
     */
    default boolean listensOnSockets() {
        return false;
    }

    /**
     * Initializes the transport without opening its ports. This is slow, so a member calls it while it joins its
     * cluster.
     *
     * @param settings addresses and limits
     * @param metrics registry for the metrics of the transport
     * @param faults stops the member after a failure that it must not survive
     * @param stalls monitors the event loops
     * @return the transport; the caller closes it
     * @throws IOException if a certificate cannot be read or an address cannot be used; the message names it
     */
    Running prepare(
            Services services, ListenerSettings settings, Metrics metrics, FaultHandler faults, StallDetector stalls)
            throws IOException;

    /** Transport of one member. */
    interface Running extends AutoCloseable {
        /**
         * Starts to listen on the configured URLs. Requests are served when this method returns.
         *
         * @throws IOException if the transport cannot listen on an address; the message names the address
         */
        void listen() throws IOException;

        /**
         * Returns the URLs on which the transport listens.
         *
         * @return URLs with the actual port where the settings have port 0
         */
        List<String> clientUrls();

        /** Returns the current problems of the ports, such as a lack of file descriptors. Must not block. */
        @API(status = API.Status.INTERNAL)
        default List<Problem> problems() {
            return List.of();
        }

        /**
         * Rejects new calls, and waits a short time for active ones to finish. Before it closes the transport, the
         * member must fail calls that are still pending; otherwise their clients would not learn the reason.
         */
        void drain();

        /** Sends completed responses, aborts all other calls, and stops the transport. */
        @Override
        void close();
    }
}
