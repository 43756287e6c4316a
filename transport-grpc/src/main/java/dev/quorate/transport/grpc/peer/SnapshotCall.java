/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.transport.peer.Nanos;
import dev.quorate.transport.peer.SnapshotSender;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Blocking gRPC call that sends a snapshot. The methods are called by the sending thread, the callbacks by the event
 * loop.
 */
final class SnapshotCall extends ClientCall.Listener<EncodedMessage> implements AutoCloseable {
    private final GrpcPeer peer;
    private final PeerContext context;
    private final ManagedChannel channel;
    private final ClientCall<EncodedMessage, EncodedMessage> call;
    private boolean accepted;
    private @Nullable Status status; // null until the call has ended

    SnapshotCall(ResolvedAddress address, GrpcPeer peer, PeerContext context) {
        this.peer = peer;
        this.context = context;
        channel = context.channels().open(address);
        call = channel.newCall(PeerMethods.SNAPSHOT, CallOptions.DEFAULT);
    }

    /**
     * Waits until the receiver has accepted the call.
     *
     * @throws IOException if it was not reached or has rejected the call
     */
    void open() throws IOException, InterruptedException {
        call.start(this, context.identity().requestHeaders(peer.id()));
        call.request(2);
        await(() -> accepted, context.dialTimeoutNanos() + context.sockets().readTimeoutNanos());
    }

    /**
     * Sends a message. Waits while the connection accepts none.
     *
     * @throws IOException if the call has ended or the wait has timed out
     */
    void send(EncodedMessage message) throws IOException, InterruptedException {
        await(call::isReady, IncomingSnapshots.silenceNanos(context.sockets()));
        call.sendMessage(message);
    }

    /**
     * Waits until the receiver has saved the snapshot.
     *
     * @throws IOException if it has not
     */
    void finish() throws IOException, InterruptedException {
        call.halfClose();
        await(() -> status != null && status.isOk(), context.sockets().atLeast(SnapshotSender.RESPONSE_NANOS));
    }

    private synchronized void await(BooleanSupplier condition, long nanosMax) throws IOException, InterruptedException {
        long startNanos = Nanos.now();
        while (!condition.getAsBoolean()) {
            Status ended = status;
            if (ended != null) {
                throw new IOException(PeerStream.describe(ended));
            }
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(nanosMax - Nanos.since(startNanos));
            if (leftMillis <= 0) {
                throw new IOException("no progress for " + TimeUnit.NANOSECONDS.toSeconds(nanosMax) + " s");
            }
            wait(leftMillis);
        }
    }

    @Override
    public synchronized void onHeaders(Metadata headers) {
        accepted = true;
        notifyAll();
    }

    @Override
    public synchronized void onReady() {
        notifyAll();
    }

    @Override
    public void onClose(Status ended, Metadata trailers) {
        if (Rejection.REMOVED.matches(ended) || PeerStream.describe(ended).contains("removed member")) {
            peer.localMemberRemoved();
        }
        synchronized (this) {
            status = ended;
            notifyAll();
        }
    }

    /** Cancels the call if it has not ended, and closes the connection. */
    @Override
    public void close() {
        call.cancel("cancelled", null);
        channel.shutdownNow();
    }
}
