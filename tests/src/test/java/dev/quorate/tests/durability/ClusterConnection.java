/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import com.google.protobuf.Message;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Rpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Connection to the members of a cluster. It uses one member and switches to the next one after a failure. */
final class ClusterConnection implements Client.Connection {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

    private final List<ManagedChannel> channels;
    private final BooleanSupplier open;
    private final Workload.Pace pace;
    private int current;

    ClusterConnection(List<ManagedChannel> channels, int first, BooleanSupplier open, Workload.Pace pace) {
        this.pace = pace;
        this.channels = channels;
        this.current = first % channels.size();
        this.open = open;
    }

    @Override
    public boolean isOpen() {
        return open.getAsBoolean();
    }

    @Override
    public Message call(Message request) {
        Conditions.pause(pace.pause());
        return Rpc.call(channels.get(current), request, pace.responseMillisMax());
    }

    /** Switches to the next member. The current one may be down, without a leader, or unreachable. */
    @Override
    public void onUnknownOutcome(StatusRuntimeException cause) {
        Status.Code code = cause.getStatus().getCode();
        if (code != Status.Code.UNAVAILABLE
                && code != Status.Code.DEADLINE_EXCEEDED
                && !isConnectFailure(cause.getStatus())) {
            throw cause;
        }
        channels.get(current).resetConnectBackoff();
        current = (current + 1) % channels.size();
        Conditions.pause(Duration.ofNanos(PAUSE_NANOS));
    }

    /**
     * Returns whether the connection broke while it was being established. The client library reports this with codes
     * of its own.
     */
    private static boolean isConnectFailure(Status status) {
        return status.getCode() == Status.Code.UNKNOWN
                && (status.getCause() instanceof IOException || "channel closed".equals(status.getDescription()));
    }
}
