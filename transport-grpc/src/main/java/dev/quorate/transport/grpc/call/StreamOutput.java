/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.memory.Outbox;
import dev.quorate.api.memory.Outboxes;
import io.grpc.ServerCall;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Unsent responses of a long-lived call, counted in an {@link Outbox}. Confined to the event loop.
 *
 * <p>A stuck call is reset with {@code REFUSED_STREAM}, which clients report as {@code UNAVAILABLE}; etcd's clients
 * then resume their watches. A status would wait behind the unsent responses, and free nothing.
 */
final class StreamOutput {
    private final ServerCall<?, ?> call;
    private final CallStream stream;
    private final Outbox outbox;

    /**
     * Starts to count. Must be called while gRPC starts the call.
     *
     * @param onRoom called when {@link #tryAdd} should be called again
     */
    StreamOutput(ServerCall<?, ?> call, Outboxes outboxes, Runnable onRoom) {
        this.call = call;
        stream = CallStream.ofStarting();
        call.setOnReadyThreshold(1); // ready means that everything is written
        ReplyQueue replies = ReplyQueue.ofThisLoop();
        outbox = outboxes.open(task -> {
            try {
                stream.channel().eventLoop().execute(() -> replies.offer(call, task));
            } catch (RejectedExecutionException e) {
                // the port and its connections are closed
            }
        });
        outbox.onRoom(onRoom);
        outbox.onStuck(stream::drop);
    }

    /** Counts a response that is about to be encoded, and returns true, unless the call has to wait. */
    boolean tryAdd(long bytes) {
        return outbox.tryAdd(bytes);
    }

    /** Returns whether the call may send a response of unknown size. */
    boolean hasRoom() {
        return outbox.hasRoom();
    }

    /** Counts a response that is sent in any case. */
    void add(long bytes) {
        outbox.add(bytes);
    }

    /** Runs a step of the call on the event loop after a delay. */
    void schedule(Runnable step, long delayNanos) {
        stream.channel()
                .eventLoop()
                .schedule(() -> ReplyQueue.ofThisLoop().offer(call, step), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Called when gRPC reports that the call is ready. */
    void onReady() {
        if (call.isReady()) {
            outbox.written(outbox.position());
        }
    }

    /** Called when the call is complete or canceled. */
    void close() {
        outbox.close();
    }
}
