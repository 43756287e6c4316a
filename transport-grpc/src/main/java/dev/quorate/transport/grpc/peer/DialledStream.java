/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Client side of a message stream, with a connection of its own. Confined to the event loop. */
final class DialledStream extends ClientCall.Listener<EncodedMessage> implements PeerStream.Call {
    /** Result of dialling. One of the methods is called, once. */
    interface Outcome {
        /** Called when the other member has accepted the stream. Returns false if it is no longer needed. */
        boolean connected(PeerStream stream);

        /** Called when the other member was not reached or has rejected the stream. */
        void failed(Status status, Metadata trailers);
    }

    private final GrpcPeer peer;
    private final PeerContext context;
    private final Outcome outcome;
    private final ManagedChannel channel;
    private final ClientCall<EncodedMessage, EncodedMessage> call;
    private @Nullable PeerStream stream;
    private @Nullable Future<?> timeout;

    DialledStream(ResolvedAddress address, GrpcPeer peer, PeerContext context, Outcome outcome) {
        this.peer = peer;
        this.context = context;
        this.outcome = outcome;
        channel = context.channels().open(address);
        call = channel.newCall(
                PeerMethods.MESSAGES, CallOptions.DEFAULT.withStreamTracerFactory(Arrivals.onClient(() -> {
                    if (stream != null) {
                        stream.resetSilence();
                    }
                })));
    }

    void dial() {
        timeout = context.loop()
                .schedule(
                        context.dialTimeoutNanos() + context.sockets().readTimeoutNanos(),
                        () -> call.cancel(
                                "timed out", null)); // a suspended process accepts connections but never responds
        call.start(this, context.identity().requestHeaders(peer.id()));
        call.request(Integer.MAX_VALUE); // no flow control: the event loop processes frames at once
    }

    @Override
    public void onHeaders(Metadata headers) {
        cancelTimeout();
        PeerStream opened = new PeerStream(this, peer, true);
        stream = opened;
        if (!outcome.connected(opened)) {
            opened.close(Status.CANCELLED.withDescription("no longer needed"));
        }
    }

    private void cancelTimeout() {
        Future<?> scheduled = timeout;
        if (scheduled != null) {
            scheduled.cancel(false);
        }
    }

    @Override
    public void onMessage(EncodedMessage frame) {
        if (stream != null) {
            stream.read(frame);
        }
    }

    @Override
    public void onReady() {
        if (stream != null) {
            peer.flush();
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        cancelTimeout();
        channel.shutdownNow();
        if (stream == null) {
            outcome.failed(status, trailers);
            return;
        }
        if (Rejection.REMOVED.matches(status)) {
            peer.localMemberRemoved();
        }
        stream.closed(status);
    }

    @Override
    public boolean isReady() {
        return stream != null && call.isReady();
    }

    @Override
    public void send(EncodedMessage frame) {
        call.sendMessage(frame);
    }

    @Override
    public void close(Status reason) {
        call.cancel(reason.getDescription(), null);
    }
}
