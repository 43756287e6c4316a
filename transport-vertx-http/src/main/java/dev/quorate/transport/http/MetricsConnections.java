/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.quorate.logging.Logs;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Limits the connections of a metrics port. A new connection replaces the one that has been idle longest, so that idle
 * clients cannot lock probes out. Confined to the event loop.
 */
final class MetricsConnections {
    /** A few probes and scrapers use the port. Its sockets may have a sixteenth of the file descriptors. */
    static final int CONNECTIONS_MAX =
            ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? Math.clamp(unix.getMaxFileDescriptorCount() / 32, 4, 256)
                    : 256;

    private static final Logger LOG = Logs.of(MetricsConnections.class);

    /** Latest response of each connection, or null before its first request; the least recently used comes first. */
    private final Map<HttpConnection, @Nullable HttpServerResponse> responses = new LinkedHashMap<>();

    /** Limits the sockets of a port. They include those in a TLS handshake, which are no connections yet. */
    static void limitSockets(ServerChannel port) {
        port.pipeline().addLast(new SocketLimit());
    }

    /** Stops accepting at twice the limit of connections. Confined to the event loop of the listening socket. */
    private static final class SocketLimit extends ChannelInboundHandlerAdapter {
        private int open;
        private boolean reported;

        @Override
        public void channelRead(ChannelHandlerContext port, Object socket) {
            count(port, 1);
            ((Channel) socket).closeFuture().addListener(closed -> {
                if (port.channel().isOpen()) {
                    port.executor().execute(() -> count(port, -1));
                }
            });
            port.fireChannelRead(socket);
        }

        private void count(ChannelHandlerContext port, int change) {
            open += change;
            port.channel().config().setAutoRead(open < 2 * CONNECTIONS_MAX);
            if (open > CONNECTIONS_MAX && !reported) {
                LOG.atWarn()
                        .addKeyValue("connections-max", CONNECTIONS_MAX)
                        .log("a metrics port has too many connections, so idle ones are closed; look for a client"
                                + " that leaks connections");
            }
            reported = open > (reported ? CONNECTIONS_MAX / 2 : CONNECTIONS_MAX);
        }
    }

    /** Called for a new connection. It is closed itself only if all older ones wait for a response. */
    void opened(HttpConnection connection) {
        responses.put(connection, null);
        connection.closeHandler(closed -> responses.remove(connection));
        if (responses.size() > CONNECTIONS_MAX) {
            HttpConnection idle = responses.entrySet().stream()
                    .filter(entry ->
                            entry.getValue() == null || entry.getValue().ended())
                    .findFirst()
                    .orElseThrow()
                    .getKey();
            responses.remove(idle);
            idle.close();
        }
    }

    /** Called for each request. */
    void used(HttpServerRequest request) {
        if (responses.keySet().remove(request.connection())) {
            responses.put(request.connection(), request.response());
        }
    }
}
