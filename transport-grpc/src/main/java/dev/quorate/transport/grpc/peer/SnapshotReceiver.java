/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.transport.peer.SnapshotDelivery;
import dev.quorate.transport.peer.SnapshotThreads;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Receives one snapshot: the event loop receives the chunks, a thread of its own passes the content to the receiver.
 *
 * <p>Source: etcd v3.7.1, {@code snapshotHandler} in {@code rafthttp/http.go}.
 */
final class SnapshotReceiver extends ServerCall.Listener<EncodedMessage> implements IncomingSnapshots.Transfer {

    private static final int UNREAD_CHUNKS_MAX = 8;

    private final ServerCall<EncodedMessage, EncodedMessage> call;
    private final long senderId;
    private final PeerContext context;
    private final SnapshotThreads threads;
    private final IncomingSnapshots incoming;
    private final SnapshotStream content;
    private @Nullable Message message; // null until it was received
    private boolean closed;

    SnapshotReceiver(
            ServerCall<EncodedMessage, EncodedMessage> call,
            long senderId,
            PeerContext context,
            SnapshotThreads threads,
            IncomingSnapshots incoming) {
        this.call = call;
        this.senderId = senderId;
        this.context = context;
        this.threads = threads;
        this.incoming = incoming;
        this.content = new SnapshotStream(() -> context.loop().submit(() -> call.request(1)));
    }

    /** Accepts the call by sending the response headers. */
    void accept() {
        call.sendHeaders(context.identity().responseHeaders());
        call.request(UNREAD_CHUNKS_MAX);
    }

    // ---------------------------------------------------------------- called on the event loop

    @Override
    public void onMessage(EncodedMessage chunk) {
        if (closed) {
            return;
        }
        context.observer().received(senderId, chunk.size());
        try {
            read(new ProtoReader(chunk.bytes()));
        } catch (MalformedProtoException e) {
            SnapshotDelivery.warn(context.identity(), "failed to decode Raft message", senderId, FailureText.of(e));
            content.abort("malformed data");
            close(Status.INVALID_ARGUMENT.withDescription("failed to decode raft message (" + FailureText.of(e) + ")"));
        }
    }

    private void read(ProtoReader reader) {
        while (reader.next()) {
            switch (reader.field()) {
                case ProtoFields.SNAPSHOT_MESSAGE -> start(MessageBytes.readMessage(reader.message()));
                case ProtoFields.SNAPSHOT_DATA -> content.append(reader.bytes());
                case ProtoFields.SNAPSHOT_END -> readEnd(reader.message());
                default -> reader.skip();
            }
        }
    }

    private void start(Message first) {
        if (message != null || first.type() != MessageType.SNAPSHOT || first.snapshot() == null) {
            SnapshotDelivery.warn(
                    context.identity(),
                    "unexpected Raft message type",
                    senderId,
                    first.type().wireName());
            content.abort("wrong raft message type");
            close(Status.INVALID_ARGUMENT.withDescription("wrong raft message type"));
            return;
        }
        String rejected = first.from() == senderId
                ? context.filter().reject(first).orElse(null)
                : "cannot process message with the sender id of another member";
        if (rejected != null) {
            content.abort(rejected);
            close(Status.PERMISSION_DENIED.withDescription(rejected));
            return;
        }
        message = first;
        call.request(1); // the message was not a chunk of the content
        if (!threads.start("quorate-snapshot-receive", () -> deliver(first))) {
            close(Rejection.STOPPED.status());
        }
    }

    private void readEnd(ProtoReader reader) {
        long length = 0;
        long crc = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case ProtoFields.SNAPSHOT_END_LENGTH -> length = reader.varint();
                case ProtoFields.SNAPSHOT_END_CRC -> crc = reader.varint();
                default -> reader.skip();
            }
        }
        content.end(length, (int) crc);
    }

    @Override
    public void onHalfClose() {
        content.abort("the sender has closed the call early");
        if (message == null) {
            close(Status.INVALID_ARGUMENT.withDescription("no raft message"));
        }
    }

    @Override
    public void onCancel() {
        ended("connection lost");
    }

    @Override
    public void onComplete() {
        ended("call closed");
    }

    private void ended(String reason) {
        closed = true;
        content.abort(reason);
        incoming.end(this);
    }

    private void close(Status status) {
        if (!closed) {
            closed = true;
            if (status.isOk()) {
                call.sendMessage(EncodedMessage.of(new ProtoWriter(0)));
            }
            call.close(status, new Metadata());
        }
    }

    // ---------------------------------------------------------------- called on any thread

    @Override
    public long receivedBytes() {
        return content.receivedBytes();
    }

    @Override
    public boolean isAwaitingData() {
        return content.isAwaitingData();
    }

    /** Fails the content, so that the thread that reads it closes the call. */
    @Override
    public void abort(String reason) {
        content.abort(reason);
        context.loop().submit(() -> {
            if (message == null) { // no thread yet
                close(Status.ABORTED.withDescription(reason));
            }
        });
    }

    private void deliver(Message snapshot) {
        Status status = Status.OK;
        try {
            new SnapshotDelivery(context.identity(), context.filter(), context.observer())
                    .deliver(snapshot, content, this);
        } catch (IOException e) {
            status = Status.ABORTED.withDescription("failed to save KV snapshot (" + FailureText.of(e) + ")");
        } catch (RuntimeException | Error e) { // without a response, the leader would not send another snapshot
            status = Status.INTERNAL.withDescription("failed to save KV snapshot (" + FailureText.of(e) + ")");
            throw e;
        } finally {
            Status response = status;
            context.loop().submit(() -> close(response));
        }
    }
}
