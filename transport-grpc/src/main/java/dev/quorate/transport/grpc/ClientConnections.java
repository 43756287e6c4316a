/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Connections of clients. The number of those that have not sent a request yet is limited: a new connection displaces
 * the oldest one, so that clients which connect and remain silent cannot lock out others. Thread-safe.
 */
final class ClientConnections {
    /** Upper limit, also for the memory of silent connections. */
    private static final int CONNECTIONS_MAX = 4096;

    /** Fraction of the file descriptors that silent connections may use. */
    private static final int DESCRIPTOR_SHARE = 4;

    private static final int CLOSE_MILLIS_MAX = 1000;
    private static final String OPEN_FILES = "Max open files";

    private final int limit;
    private final Set<Channel> connections = new LinkedHashSet<>(); // without a request
    private final ChannelGroup grpc = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

    ClientConnections(int limit) {
        this.limit = limit;
    }

    /** Creates an empty set with a limit that suits the process. */
    static ClientConnections ofProcess() {
        return new ClientConnections((int) Math.max(1, Math.min(CONNECTIONS_MAX, descriptorsMax() / DESCRIPTOR_SHARE)));
    }

    /** Returns the limit of open files. Prefers Linux's file, because the management beans take 25 ms to load. */
    static long descriptorsMax() {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
                if (line.startsWith(OPEN_FILES)) {
                    return Long.parseLong(
                            line.substring(OPEN_FILES.length()).strip().split(" ", 2)[0]);
                }
            }
        } catch (IOException | NumberFormatException e) {
            // not Linux
        }
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    /** Adds a new connection, and closes the oldest one if there are too many. */
    void add(Channel connection) {
        Channel displaced = addAndRemoveOldest(connection);
        if (displaced != null) {
            displaced.close();
        }
    }

    private synchronized @Nullable Channel addAndRemoveOldest(Channel connection) {
        connections.add(connection);
        if (connections.size() <= limit) {
            return null;
        }
        Iterator<Channel> oldest = connections.iterator();
        Channel displaced = oldest.next();
        oldest.remove();
        return displaced;
    }

    /** Adds a connection that turned out to be a gRPC connection. */
    void addGrpc(Channel connection) {
        grpc.add(connection);
    }

    /**
     * Closes the sockets of all gRPC connections. Clients then continue their watches at another member. If the calls
     * were cancelled instead, clients would give up.
     */
    void closeGrpc() {
        for (Channel connection : grpc) {
            ChannelHandlerContext first = connection.pipeline().firstContext();
            if (first != null) {
                first.close(); // not through the HTTP/2 handler, which would wait for the calls
            }
        }
        grpc.newCloseFuture().awaitUninterruptibly(CLOSE_MILLIS_MAX);
    }

    /** Removes a connection that has sent a request or was closed. */
    synchronized void remove(Channel connection) {
        connections.remove(connection);
    }
}
