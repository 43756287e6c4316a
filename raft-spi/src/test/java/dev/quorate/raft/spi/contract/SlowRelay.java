/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Relays connections on loopback, each direction of each at a limited rate. */
public final class SlowRelay implements AutoCloseable {
    private static final int BUFFER_BYTES = 16 << 10;

    private final ServerSocket server = new ServerSocket();
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger connections = new AtomicInteger();
    private final long bytesPerSecond;

    public SlowRelay(String target, long bytesPerSecond) throws IOException {
        this.bytesPerSecond = bytesPerSecond;
        server.setReceiveBufferSize(BUFFER_BYTES);
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        int port = URI.create(target).getPort();
        Thread.ofPlatform().daemon().start(() -> {
            while (!server.isClosed()) {
                try {
                    relay(server.accept(), port);
                } catch (IOException e) {
                    // the relay is closed, or its target does not listen yet
                }
            }
        });
    }

    private void relay(Socket client, int port) throws IOException {
        Socket target = new Socket();
        sockets.add(client);
        sockets.add(target);
        try {
            target.setReceiveBufferSize(BUFFER_BYTES);
            target.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        } catch (IOException e) {
            client.close();
            throw e;
        }
        connections.incrementAndGet();
        Thread.ofPlatform().daemon().start(() -> copy(client, target));
        Thread.ofPlatform().daemon().start(() -> copy(target, client));
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[Math.clamp(bytesPerSecond / 20, 1, 4 * BUFFER_BYTES)];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (int read; (read = from.getInputStream().read(buffer)) >= 0; ) {
                bytes.addAndGet(read);
                to.getOutputStream().write(buffer, 0, read);
                LockSupport.parkNanos(read * 1_000_000_000L / bytesPerSecond);
            }
        } catch (IOException e) {
            // one end has closed
        }
    }

    public String url() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    /** Returns the bytes of both directions so far. */
    public long bytes() {
        return bytes.get();
    }

    public int connections() {
        return connections.get();
    }

    @Override
    public void close() {
        try {
            server.close();
            for (Socket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
