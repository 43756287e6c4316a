/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Metrics;
import dev.quorate.wire.rpc.OutgoingResponse;
import dev.quorate.wire.rpc.ReaderTimeout;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the message of a unary call piece by piece, as the client reads it. gRPC would buffer the whole message, so it
 * sends only headers and trailers, and this class writes the DATA frames between them.
 *
 * <p>Pieces are read on the pool. Everything else is confined to the event loop.
 */
final class PieceWriter {
    /** Each written slice of this size counts as progress of the client. */
    private static final int SLICE_BYTES = 64 << 10;

    private final ServerCall<?, ?> call;
    private final CallStream stream;
    private final ReaderTimeout timeout;
    private final Executor pool;
    private final Metrics.Counter sentBytes;
    private final ReplyQueue replies = ReplyQueue.ofThisLoop();
    private @Nullable OutgoingResponse response; // null after the end
    private int unsentPrefix; // length of the message, until it is written

    PieceWriter(
            ServerCall<?, ?> call, CallStream stream, ReaderTimeout timeout, Executor pool, Metrics.Counter sentBytes) {
        this.call = call;
        this.stream = stream;
        this.timeout = timeout;
        this.pool = pool;
        this.sentBytes = sentBytes;
    }

    /** Sends a response and closes the call. */
    void start(OutgoingResponse message, int lengthBytes) {
        response = message;
        unsentPrefix = lengthBytes;
        call.sendHeaders(new Metadata());
        readLater(); // gRPC writes the headers in a task of the event loop, which is now ahead of ours
    }

    /** Called when the call has ended. */
    void stop() {
        response = null;
    }

    private void readLater() {
        stream.channel().eventLoop().execute(() -> replies.offer(call, this::read));
    }

    private void read() {
        OutgoingResponse message = response;
        if (message == null) {
            return;
        }
        timeout.pause();
        if (!message.mayBlock()) {
            write(message.nextParts(), message.isRead());
            return;
        }
        try {
            pool.execute(() -> replies.offer(call, readOnPool(message)));
        } catch (RejectedExecutionException e) {
            close(Failures.statusOf(EtcdError.TIMEOUT.exception())); // a change may have been applied
        }
    }

    private Runnable readOnPool(OutgoingResponse message) {
        try {
            List<Bytes> piece = message.nextParts();
            return () -> write(piece, message.isRead());
        } catch (RuntimeException | Error e) {
            return () -> close(Failures.statusOf(e));
        }
    }

    private void write(List<Bytes> piece, boolean last) {
        if (response == null) {
            return;
        }
        timeout.restart();
        if (unsentPrefix > 0) {
            stream.write(ResponseFrames.prefix(unsentPrefix));
            unsentPrefix = 0;
        }
        ByteBuf rest = Unpooled.wrappedBuffer(piece.stream()
                .map(part -> Unpooled.wrappedBuffer(part.sharedArray(), part.sharedOffset(), part.length()))
                .toArray(ByteBuf[]::new));
        sentBytes.add(rest.readableBytes());
        while (rest.isReadable()) {
            ByteBuf slice = rest.readRetainedSlice(Math.min(SLICE_BYTES, rest.readableBytes()));
            boolean readsNext = !last && !rest.isReadable();
            stream.write(slice).addListener(written -> sliceWritten(written.isSuccess(), readsNext));
        }
        rest.release();
        if (last) {
            close(Status.OK); // gRPC queues the trailers behind the data, and flushes
        } else {
            stream.channel().flush();
        }
    }

    private void sliceWritten(boolean success, boolean readsNext) {
        if (!success) {
            return; // the stream is closed, and gRPC cancels the call
        }
        timeout.restart();
        if (readsNext) {
            readLater();
        }
    }

    private void close(Status status) {
        if (response != null) {
            response = null;
            timeout.restart();
            call.close(status, new Metadata());
        }
    }
}
