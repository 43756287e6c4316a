/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/** A port on loopback that forwards to a member, and later to another one. */
final class MovableAddress implements AutoCloseable {
    private final ServerSocket port = new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    private final List<Socket> sockets = new ArrayList<>(); // guarded by this, like the next field
    private int target;

    MovableAddress(String url) throws IOException {
        target = URI.create(url).getPort();
        start(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + port.getLocalPort();
    }

    /** Ends all connections, and forwards later ones to a URL. */
    synchronized void moveTo(String url) throws IOException {
        target = URI.create(url).getPort();
        disconnect();
    }

    private synchronized void disconnect() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    private void accept() {
        try {
            while (true) {
                forward(port.accept());
            }
        } catch (IOException e) {
            // the port is closed
        }
    }

    private synchronized void forward(Socket client) throws IOException {
        Socket member = new Socket(port.getInetAddress(), target);
        for (Socket socket : List.of(client, member)) {
            sockets.add(socket);
            socket.setTcpNoDelay(true);
        }
        start(() -> copy(client, member));
        start(() -> copy(member, client));
    }

    private static void copy(Socket from, Socket to) {
        try (from;
                to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException e) {
            // one side has ended the connection
        }
    }

    private static void start(Runnable work) {
        Thread thread = new Thread(work, "movable-address");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        port.close();
        disconnect();
    }
}
