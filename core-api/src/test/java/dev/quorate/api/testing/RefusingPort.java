/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * A loopback port that refuses connections, and that no server can take meanwhile. It is the client's end of a
 * connection, because macOS silently drops connection attempts to a socket that is only bound.
 */
public final class RefusingPort implements AutoCloseable {
    private final ServerSocket server;
    private final Socket client;

    /** Takes a port. */
    public RefusingPort() throws IOException {
        server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        client = new Socket(server.getInetAddress(), server.getLocalPort());
    }

    /** Returns the port's number. */
    public int number() {
        return client.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        try (server) {
            client.close();
        }
    }
}
