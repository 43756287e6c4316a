/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;

/**
 * Options of the connections between members. Immutable.
 *
 * @param reusePort whether other processes may listen on the same port
 * @param readTimeoutNanos time without received data after which a connection for messages is closed
 * @param writeTimeoutNanos time without progress after which a write closes its connection
 * @param localAddress IP source address of outgoing connections; empty to let the system choose
 */
@API(status = API.Status.STABLE)
public record PeerSockets(boolean reusePort, long readTimeoutNanos, long writeTimeoutNanos, String localAddress) {
    /** Defaults of etcd. */
    public static final PeerSockets DEFAULTS =
            new PeerSockets(false, TimeUnit.SECONDS.toNanos(5), TimeUnit.SECONDS.toNanos(5), "");

    /** Returns a fixed timeout, or the longer of the configured ones if it would undercut that. */
    @API(status = API.Status.INTERNAL)
    public long atLeast(long fixedNanos) {
        return Math.max(fixedNanos, Math.max(readTimeoutNanos, writeTimeoutNanos));
    }
}
