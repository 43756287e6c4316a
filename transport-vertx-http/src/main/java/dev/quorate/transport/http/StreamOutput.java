/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.Outbox;
import dev.quorate.api.memory.Outboxes;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Unsent pieces of a long-lived reply, counted in an {@link Outbox} until the relay has written them to the socket of
 * the client. Confined to the event loop.
 */
final class StreamOutput {
    /** Set on relayed connections: closes the socket of the client at once. */
    static final AttributeKey<Runnable> ABORT = AttributeKey.valueOf("dev.quorate.http.abort");

    private final Channel channel;
    private final @Nullable Runnable abort;
    private final Outbox outbox;
    private final ChannelFutureListener onClosed = closed -> close();
    private long writtenPosition; // passed to Vert.x
    private long relayedPosition; // passed to the relay
    private boolean confirming;
    private boolean ended;

    /**
     * Starts to count.
     *
     * @param reset ends a stream of HTTP/2 that waits for its flow-control window; null for other protocols
     */
    StreamOutput(Outboxes outboxes, Channel channel, @Nullable Runnable reset) {
        this.channel = channel;
        abort = channel.attr(ABORT).get();
        outbox = outboxes.open(this::onLoop);
        outbox.onStuck(() -> {
            if (reset != null && channel.isWritable() && !confirming) {
                close();
                reset.run();
            } else if (abort != null) {
                abort.run();
            } else {
                channel.close();
            }
        });
        channel.closeFuture().addListener(onClosed);
    }

    /** Creates the outboxes of a server. */
    static Outboxes outboxes(MemoryBudget memory) {
        return new Outboxes(
                memory.share(MemoryBudget.Use.WATCHES),
                CompletableFuture.delayedExecutor(Outboxes.TICK_MILLIS, TimeUnit.MILLISECONDS, Runnable::run));
    }

    private void onLoop(Runnable task) {
        try {
            channel.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            // the endpoint and its connections are closed
        }
    }

    Outbox outbox() {
        return outbox;
    }

    /** Called when a piece was passed to Vert.x. Counts what the body has not counted of it. */
    void writing(int bytes, Future<?> write) {
        long counted = outbox.position() - writtenPosition;
        if (counted < bytes) {
            outbox.add(bytes - counted);
        }
        long position = outbox.position();
        writtenPosition = position;
        write.onComplete(done -> {
            relayedPosition = Math.max(relayedPosition, position);
            confirm();
        });
    }

    /**
     * Finds out when the relayed pieces have reached the client's socket. A write completes as soon as the relay has
     * the piece, which is too early. So a future follows the pieces through the channel as a marker, past the HTTP
     * encoders, and the relay completes it once it has written all that came before.
     */
    private void confirm() {
        if (confirming) {
            return;
        }
        long position = relayedPosition;
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (abort == null || first == null) {
            confirmed(position);
            return;
        }
        confirming = true;
        CompletableFuture<Void> marker = new CompletableFuture<>();
        marker.thenRun(() -> onLoop(() -> confirmed(position)));
        first.writeAndFlush(marker);
    }

    private void confirmed(long position) {
        confirming = false;
        outbox.written(position);
        if (relayedPosition > position) {
            confirm();
        } else if (ended && position == writtenPosition) {
            close();
        }
    }

    /** Called when the reply has ended or is canceled. Its pieces count until they are written or discarded. */
    void end() {
        ended = true;
        if (!confirming && relayedPosition == writtenPosition) {
            close();
        }
    }

    private void close() {
        channel.closeFuture().removeListener(onClosed);
        outbox.close();
    }
}
