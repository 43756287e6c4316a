/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** A TCP proxy on loopback whose connections can stay open without passing data on. */
final class FreezingProxy implements AutoCloseable {
    private static final int SYNC_BYTES = 5;

    private final ServerSocket listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicBoolean freezes = new AtomicBoolean();

    FreezingProxy(int target) throws IOException {
        Lane.thread("proxy", () -> accept(target)).start();
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Freezes the next client that sends, just before the message Sync, which would end its transaction. */
    void freezeNext() {
        freezes.set(true);
    }

    private void accept(int target) {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(listener.getInetAddress(), target);
                sockets.addAll(List.of(client, server));
                Lane.thread("proxy", () -> copy(client, server, freezes)).start();
                Lane.thread("proxy", () -> copy(server, client, new AtomicBoolean()))
                        .start();
            }
        } catch (IOException ignored) {
            // The proxy was closed.
        }
    }

    private static void copy(Socket from, Socket to, AtomicBoolean freeze) {
        byte[] buffer = new byte[8192];
        try {
            for (int n = from.getInputStream().read(buffer);
                    n > 0;
                    n = from.getInputStream().read(buffer)) {
                if (n > SYNC_BYTES && freeze.getAndSet(false)) {
                    to.getOutputStream().write(buffer, 0, n - SYNC_BYTES);
                    return;
                }
                to.getOutputStream().write(buffer, 0, n);
            }
            to.close();
        } catch (IOException ignored) {
            // One side has closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
