/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.transport.http.route.HttpReservation;
import dev.quorate.transport.http.route.Page;
import io.vertx.core.Context;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.Map;

/** Memory of an open request and its head. Confined to the event loop. */
final class ExchangeMemory {
    static final Page NO_ROOM = Page.error(429, "etcdserver: too many requests");

    private static final int EXCHANGE_BYTES = 2 << 10;

    /** A longer head lets a request be displaced for as long as it lasts. */
    private static final int USUAL_HEAD_BYTES = 32 << 10;

    private final HttpServerRequest request;
    private final Connection connection;
    private final Context loop;
    private final HttpReservation reservation;
    private long headBytes;
    private long streamBytes;
    private boolean closed;

    ExchangeMemory(HttpServerRequest request, Connection connection, Context loop) {
        this.request = request;
        this.connection = connection;
        this.loop = loop;
        this.reservation = connection.reservation(loop, () -> request.response().reset());
        connection.calls().accept(1);
    }

    /** Counts the request, and returns whether there is room. */
    boolean open() {
        headBytes = 2L * request.uri().length(); // also decoded
        for (Map.Entry<String, String> header : request.headers()) {
            headBytes += RelayMemory.HEADER_BYTES
                    + header.getKey().length()
                    + header.getValue().length();
        }
        if (isMultiplexed() && connection.memory().requests().isNearlyFull()) {
            return false; // the last room is for clients that cannot open requests without end
        }
        reservation.unfinished(headBytes > USUAL_HEAD_BYTES);
        return reservation.cover(EXCHANGE_BYTES + headBytes);
    }

    /**
     * Moves a request with a lasting reply to the share for connections, and returns whether there is room. With
     * HTTP/1, a short head is part of the memory of its connection.
     */
    boolean becomeStream() {
        if (closed || headBytes > USUAL_HEAD_BYTES) {
            return true;
        }
        long bytes = isMultiplexed() ? EXCHANGE_BYTES + headBytes : Math.max(0, headBytes - EXCHANGE_BYTES);
        if (bytes > 0 && !connections().tryTake(bytes, connections().limitBytes() / 8 * 7)) {
            return false;
        }
        streamBytes = bytes;
        reservation.close();
        return true;
    }

    private boolean isMultiplexed() {
        return request.version() == HttpVersion.HTTP_2;
    }

    private MemoryShare connections() {
        return connection.memory().share(MemoryBudget.Use.CONNECTIONS);
    }

    void close() {
        if (!closed) {
            closed = true;
            reservation.close();
            connections().release(streamBytes);
            // Vert.x flushes a response only after the current read. Until then, the connection must not count as idle.
            loop.runOnContext(flushed -> connection.calls().accept(-1));
        }
    }
}
