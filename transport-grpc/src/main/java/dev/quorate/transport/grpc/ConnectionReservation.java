/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.memory.RequestMemory;
import dev.quorate.transport.grpc.call.CallGuard;
import io.netty.channel.Channel;

/** Memory of bytes that belong to no request yet. If it is displaced, their connection is closed. */
final class ConnectionReservation extends RequestMemory.Reservation {
    private final Channel connection;

    ConnectionReservation(RequestMemory memory, Channel connection) {
        super(memory);
        this.connection = connection;
        unfinished(true);
    }

    @Override
    protected void displaced() {
        ClientConnections.later(connection, () -> CallGuard.abort(connection));
    }
}
