/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Options of sockets. Immutable.
 *
 * @param reusePort whether other processes may listen on the client and peer ports of the member
 * @param readTimeout time without received data after which the connection to another member is closed
 * @param writeTimeout time without progress after which a write closes the connection to another member
 * @param localAddress source IP address of connections to other members; empty to let the system choose
 */
@API(status = API.Status.STABLE)
public record SocketConfig(boolean reusePort, Duration readTimeout, Duration writeTimeout, String localAddress) {
    /** Defaults of etcd. */
    public static final SocketConfig DEFAULTS =
            new SocketConfig(false, Duration.ofSeconds(5), Duration.ofSeconds(5), "");
}
