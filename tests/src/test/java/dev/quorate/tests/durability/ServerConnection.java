/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import com.google.protobuf.Message;
import dev.quorate.tests.harness.Rpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;

/** Connection to a single server. It closes when the server is down. */
final class ServerConnection implements Client.Connection {
    private final ManagedChannel channel;
    private boolean closed;

    ServerConnection(ManagedChannel channel) {
        this.channel = channel;
    }

    @Override
    public boolean isOpen() {
        return !closed;
    }

    @Override
    public Message call(Message request) {
        return Rpc.call(channel, request);
    }

    /**
     * Closes the connection. If it was just being established, the client library reports an {@code IOException}
     * instead of {@code UNAVAILABLE}.
     */
    @Override
    public void onUnknownOutcome(StatusRuntimeException cause) {
        if (cause.getStatus().getCode() != Status.Code.UNAVAILABLE
                && !(cause.getStatus().getCause() instanceof IOException)) {
            throw cause;
        }
        closed = true;
    }
}
