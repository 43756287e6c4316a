/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import org.apiguardian.api.API;

/** Receives what clients do wrong, for the problems of a member. Thread-safe; its methods return at once. */
@API(status = API.Status.INTERNAL)
public interface ClientEvents {
    ClientEvents NONE = new ClientEvents() {};

    /** Reason for closing the connection of a client that pings too often. */
    String TOO_MANY_PINGS = "too_many_pings";

    /** Error for a request to the v2 API of a member that does not serve it. */
    String V2_DISABLED = "The v2 API and the discovery service are off: start the server with --enable-v2.";

    /** Stands for the error of a request to the JSON gateway of a member that does not serve it. */
    String GATEWAY_DISABLED = "the JSON gateway is off";

    /**
     * Called when a request has failed.
     *
     * @param error the text that the client receives
     * @param key the first key of the request; empty if it is unknown
     */
    default void rejected(Caller caller, String error, Bytes key) {}

    /** Called after a read of many keys at once. */
    default void listed(Caller caller, Bytes key, int responseBytes) {}

    /** Called when the member closes a connection because of its TLS handshake, or {@link #TOO_MANY_PINGS}. */
    default void disconnected(String address, String reason) {}
}
