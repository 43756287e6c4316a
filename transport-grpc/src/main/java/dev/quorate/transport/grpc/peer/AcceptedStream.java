/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/** Server side of a message stream: another member has dialled. Confined to the event loop. */
final class AcceptedStream extends ServerCall.Listener<EncodedMessage> implements PeerStream.Call {
    private final ServerCall<EncodedMessage, EncodedMessage> call;
    private final GrpcPeer peer;
    private final Metadata trailers;
    private final PeerStream stream;
    private boolean closed;

    /** Accepts the stream by sending the response headers. */
    AcceptedStream(ServerCall<EncodedMessage, EncodedMessage> call, GrpcPeer peer, IdentityMetadata identity) {
        this.call = call;
        this.peer = peer;
        trailers = identity.responseHeaders();
        call.sendHeaders(identity.responseHeaders());
        call.request(Integer.MAX_VALUE); // no flow control: the event loop processes frames at once
        stream = new PeerStream(this, peer, false);
        Arrivals.onServer(stream::resetSilence);
    }

    PeerStream stream() {
        return stream;
    }

    @Override
    public void onMessage(EncodedMessage frame) {
        stream.read(frame);
    }

    @Override
    public void onReady() {
        peer.flush();
    }

    @Override
    public void onHalfClose() {
        stream.closed(Status.UNAVAILABLE.withDescription("EOF"));
        close(Status.OK);
    }

    @Override
    public void onCancel() {
        stream.closed(Status.CANCELLED.withDescription("EOF"));
    }

    /** Called after the call was closed: by this member, or by gRPC after an exception of a callback. */
    @Override
    public void onComplete() {
        stream.closed(Status.CANCELLED.withDescription("closed"));
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    @Override
    public void send(EncodedMessage frame) {
        try {
            call.sendMessage(frame);
        } catch (Error e) {
            closed = true; // gRPC closes the call after an error
            throw e;
        }
    }

    @Override
    public void close(Status reason) {
        if (!closed && !call.isCancelled()) {
            closed = true;
            call.close(reason, trailers);
        }
    }
}
