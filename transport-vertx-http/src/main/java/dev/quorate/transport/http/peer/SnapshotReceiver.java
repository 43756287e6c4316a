/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.transport.peer.SnapshotDelivery;
import io.vertx.core.http.HttpServerResponse;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.Optional;

/**
 * Receives one snapshot, on a thread of its own.
 *
 * <p>Source: etcd v3.7.1, {@code snapshotHandler} in {@code rafthttp/http.go}.
 */
final class SnapshotReceiver implements Runnable, IncomingSnapshots.Transfer {

    /** As in etcd. Applies to the message only; the content after it has no limit. */
    private static final long MESSAGE_BYTES_MAX = 64L << 20;

    private static final int CHUNK_BYTES = 64 << 10;

    private final HttpServerResponse response;
    private final SnapshotBody body;
    private final PeerContext context;
    private final IncomingSnapshots incoming;

    SnapshotReceiver(HttpServerResponse response, SnapshotBody body, PeerContext context, IncomingSnapshots incoming) {
        this.response = response;
        this.body = body;
        this.context = context;
        this.incoming = incoming;
    }

    @Override
    public long receivedBytes() {
        return body.receivedBytes();
    }

    @Override
    public boolean isAwaitingData() {
        return body.isAwaitingData();
    }

    @Override
    public void abort(String reason) {
        body.abort(reason);
    }

    @Override
    public void run() {
        try {
            receive();
        } catch (RuntimeException | Error e) { // without a response, the leader would not send another snapshot
            respond(PeerResponses.INTERNAL_ERROR, "failed to save KV snapshot (" + FailureText.of(e) + ")");
            throw e;
        } finally {
            incoming.end(this);
        }
    }

    private void receive() {
        Message message;
        try {
            message = readMessage();
        } catch (IOException | MalformedProtoException e) {
            SnapshotDelivery.warn(context.identity(), "failed to decode Raft message", 0, FailureText.of(e));
            respond(PeerResponses.BAD_REQUEST, "failed to decode raft message (" + FailureText.of(e) + ")");
            return;
        }
        if (message.type() != MessageType.SNAPSHOT || message.snapshot() == null) {
            SnapshotDelivery.warn(
                    context.identity(),
                    "unexpected Raft message type",
                    message.from(),
                    message.type().wireName());
            respond(PeerResponses.BAD_REQUEST, "wrong raft message type");
            return;
        }
        Optional<String> rejected = context.filter().reject(message);
        if (rejected.isPresent()) {
            context.network().execute(() -> PeerResponses.json(response, PeerResponses.FORBIDDEN, rejected.get()));
            return;
        }
        try {
            new SnapshotDelivery(context.identity(), context.filter(), context.observer()).deliver(message, body, this);
            context.observer().received(message.from(), body.receivedBytes());
            context.network().execute(() -> PeerResponses.empty(response));
        } catch (IOException e) {
            respond(PeerResponses.INTERNAL_ERROR, "failed to save KV snapshot (" + FailureText.of(e) + ")");
        }
    }

    private Message readMessage() throws IOException {
        byte[] prefix = body.readNBytes(Long.BYTES);
        if (prefix.length < Long.BYTES) {
            throw new EOFException("EOF");
        }
        long length = BigEndian.read(prefix, 0);
        if (length < 0 || length > MESSAGE_BYTES_MAX) {
            throw new IOException("rafthttp: error limit exceeded");
        }
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        while (message.size() < length) {
            byte[] chunk = body.readNBytes((int) Math.min(CHUNK_BYTES, length - message.size()));
            if (chunk.length == 0) {
                throw new EOFException("unexpected EOF");
            }
            message.writeBytes(chunk);
        }
        return MessageBytes.readMessage(new ProtoReader(message.toByteArray(), 0, message.size()));
    }

    private void respond(int status, String text) {
        context.network().execute(() -> {
            response.putHeader("Connection", "close"); // the rest of the body is not read
            PeerResponses.text(response, status, text);
        });
    }
}
