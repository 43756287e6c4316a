/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.tests.harness.ServerCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Loopback port that forwards TCP connections to other ones, and can cut or silence them. Thread-safe. */
public final class Relay implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Pattern SENDER = Pattern.compile("(?i)\r\nX-PeerURLs: (\\S+)\r\n");

    private final ServerSocket listener;
    private final IntSupplier targets;
    private final List<Link> links = new ArrayList<>(); // guarded by this, like the next field
    private Predicate<Link> cut = link -> false;
    private volatile Predicate<Link> silenced = link -> false;

    /** A connection and its continuation to a port. */
    static final class Link {
        final int port;

        /** The peer URL of the member that has connected; empty for a client. */
        volatile String sender = "";

        private final Socket in;
        private final Socket out = new Socket();

        private Link(Socket in, int port) {
            this.in = in;
            this.port = port;
        }
    }

    /** Starts to listen. The argument chooses the port for each new connection. */
    public Relay(IntSupplier targets) throws IOException {
        this.targets = targets;
        listener = new ServerSocket(0, 200, LOOPBACK);
        start(this::accept);
    }

    String url() {
        return ServerCommand.url(listener.getLocalPort());
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Closes the open connections, and forwards later ones. */
    public synchronized void closeConnections() {
        links().forEach(this::end);
    }

    /** Returns the open connections, the oldest first. */
    synchronized List<Link> links() {
        return List.copyOf(links);
    }

    /** Closes some connections, also later ones. */
    synchronized void cut(Predicate<Link> which) {
        cut = which;
        links().stream().filter(which).forEach(this::end);
    }

    /** Discards the data of some connections, also of later ones, but leaves them open. */
    void silence(Predicate<Link> which) {
        silenced = which;
    }

    /** Discards the data of all connections, also of later ones, but leaves them open. */
    public void silenceAll() {
        silence(link -> true);
    }

    /** Forwards all connections again. The silenced ones have lost data, and are closed. */
    public synchronized void heal() {
        cut(silenced);
        cut = link -> false;
        silenced = link -> false;
    }

    private void accept() {
        try {
            while (true) {
                Socket in = listener.accept();
                Link link = new Link(in, targets.getAsInt());
                start(() -> connect(link));
            }
        } catch (IOException e) {
            cut(link -> true); // the relay is closed
        }
    }

    private void connect(Link link) {
        synchronized (this) {
            links.add(link);
        }
        try {
            if (passes(link)) {
                link.out.connect(new InetSocketAddress(LOOPBACK, link.port));
                start(() -> forward(link, link.out, link.in));
                forward(link, link.in, link.out);
            }
        } catch (IOException e) {
            end(link); // the member is down
        }
    }

    private void forward(Link link, Socket from, Socket to) {
        byte[] buffer = new byte[16_384];
        try {
            to.setTcpNoDelay(true);
            int length = from.getInputStream().read(buffer);
            if (length > 0 && from.equals(link.in)) {
                Matcher sender = SENDER.matcher(new String(buffer, 0, length, StandardCharsets.ISO_8859_1));
                link.sender = sender.find() ? sender.group(1) : "";
            }
            for (; length > 0 && passes(link); length = from.getInputStream().read(buffer)) {
                if (!silenced.test(link)) {
                    to.getOutputStream().write(buffer, 0, length);
                }
            }
        } catch (IOException e) {
            // one side has closed the connection
        }
        end(link);
    }

    private synchronized boolean passes(Link link) {
        if (cut.test(link)) {
            end(link);
        }
        return links.contains(link);
    }

    private synchronized void end(Link link) {
        links.remove(link);
        for (Socket socket : List.of(link.in, link.out)) {
            try {
                socket.close();
            } catch (IOException e) {
                // it is closed all the same
            }
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
