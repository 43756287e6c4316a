/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import javax.net.SocketFactory;

/** Sockets of a network in which a connection needs a round trip, and one port never answers. */
public final class DistantSockets extends SocketFactory {
    static final int SILENT_PORT = 1;
    private static final int ROUND_TRIP_MILLIS = 50;

    /** Called by the driver. */
    public DistantSockets() {}

    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public void connect(SocketAddress address, int timeoutMillis) throws IOException {
                if (((InetSocketAddress) address).getPort() == SILENT_PORT) {
                    try (ServerSocket idle = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                        idle.setSoTimeout(timeoutMillis);
                        idle.accept().close(); // no client comes, so this times out
                    }
                } else if (timeoutMillis >= ROUND_TRIP_MILLIS) {
                    super.connect(address, timeoutMillis);
                    return;
                }
                throw new SocketTimeoutException("Connect timed out");
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
        throw new UnsupportedOperationException();
    }
}
