/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.transport;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Pings on client connections. Immutable.
 *
 * @param clientIntervalMin connections of clients that ping more often are closed
 * @param interval idle time after which the server pings the client
 * @param timeout time without a response to a ping after which the server closes the connection
 */
@API(status = API.Status.STABLE)
public record KeepAlive(Duration clientIntervalMin, Duration interval, Duration timeout) {
    /** Defaults of etcd. */
    public static final KeepAlive DEFAULTS =
            new KeepAlive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));
}
