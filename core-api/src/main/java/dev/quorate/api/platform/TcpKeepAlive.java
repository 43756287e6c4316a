/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.net.SocketOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Timing of TCP keep-alive, which ends a connection whose other host has lost power or network. Java enables it on no
 * socket, and the operating system waits two hours by default.
 *
 * <p>Source: etcd v3.7.1, {@code client/pkg/transport/keepalive_listener.go}.
 */
@API(status = API.Status.INTERNAL)
public final class TcpKeepAlive {
    /** Idle time before the first probe, and time between probes. */
    public static final int SECONDS = 30;

    private TcpKeepAlive() {}

    /**
     * Returns the options to set to {@link #SECONDS} on a socket of the JDK.
     *
     * @param supported options of the socket; not every platform has the timers
     */
    @SuppressWarnings("unchecked") // the type is checked
    public static List<SocketOption<Integer>> timers(Set<SocketOption<?>> supported) {
        List<SocketOption<Integer>> timers = new ArrayList<>();
        for (SocketOption<?> option : supported) {
            boolean timer =
                    option.name().equals("TCP_KEEPIDLE") || option.name().equals("TCP_KEEPINTERVAL");
            if (timer && option.type() == Integer.class) {
                timers.add((SocketOption<Integer>) option);
            }
        }
        return timers;
    }
}
