/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.GuardedReceiver;
import io.grpc.Status;

/** Message stream between this member and another one, whichever of them has dialled. Confined to the event loop. */
final class PeerStream implements FrameReader.KeepAliveListener {
    /** The gRPC call of a stream: its client side or its server side. */
    interface Call {
        /**
         * Returns whether the connection accepts another frame without buffering much. {@link GrpcPeer#flush} is called
         * when it does so again.
         */
        boolean isReady();

        void send(EncodedMessage frame);

        /** Ends the call. {@link #closed} may be called during this method or later. */
        void close(Status reason);
    }

    private final Call call;
    private final GrpcPeer peer;
    private final boolean dialled;
    private final FrameWriter writer;
    private final FrameReader reader;
    private final StreamKeepAlive keepAlive;
    private boolean closed;

    /** Creates the stream of a call that both members have accepted. */
    PeerStream(Call call, GrpcPeer peer, boolean dialled) {
        this.call = call;
        this.peer = peer;
        this.dialled = dialled;
        this.writer = peer.newWriter();
        this.reader = peer.newReader(this);
        this.keepAlive = peer.newKeepAlive();
    }

    /** Returns whether this member has dialled. */
    boolean isDialled() {
        return dialled;
    }

    /**
     * Writes frames until the connection accepts no more.
     *
     * @param withMessages whether to send the queued messages, otherwise only pings and their answers
     * @return number of bytes
     */
    long write(boolean withMessages) {
        long sum = 0;
        while (!closed && call.isReady()) {
            keepAlive.write(writer);
            EncodedMessage frame = withMessages ? writer.next() : writer.finish();
            if (frame == null) {
                break;
            }
            sum += frame.size();
            send(frame);
        }
        return sum;
    }

    private void send(EncodedMessage frame) {
        try {
            call.send(frame);
        } catch (OutOfMemoryError e) {
            if (!GuardedReceiver.isOutOfDirectMemory(e)) {
                throw e;
            }
            fail(Status.RESOURCE_EXHAUSTED.withDescription(FailureText.of(e)));
        }
    }

    /** Called when a frame has arrived. */
    void read(EncodedMessage frame) {
        if (closed) {
            return;
        }
        keepAlive.received();
        peer.received(frame.size());
        try {
            peer.receive(reader.read(frame.bytes()));
        } catch (MalformedProtoException e) {
            peer.receiveFailed();
            fail(Status.INVALID_ARGUMENT.withDescription("malformed frame: " + e.getMessage()));
        }
    }

    @Override
    public void ping(long number) {
        keepAlive.pingReceived(number);
        write(peer.isCurrent(this));
    }

    @Override
    public void pong(long number, long clockMillis) {
        long roundTripNanos = keepAlive.pongReceived(number);
        if (roundTripNanos >= 0) {
            peer.pingAnswered(roundTripNanos, clockMillis);
        }
    }

    /** Restarts the timeout for silence, for example because a part of a frame has arrived. */
    void resetSilence() {
        keepAlive.received();
    }

    void tick() {
        if (!keepAlive.tick()) {
            fail(Status.UNAVAILABLE.withDescription("i/o timeout"));
        }
    }

    private void fail(Status reason) {
        if (!closed) {
            closed = true;
            call.close(reason);
            peer.streamClosed(this, String.valueOf(reason.getDescription()));
        }
    }

    /** Called when the call has ended. */
    void closed(Status status) {
        if (!closed) {
            closed = true;
            peer.streamClosed(this, describe(status));
        }
    }

    /** Closes the stream on behalf of the peer, which is not notified. */
    void close(Status reason) {
        if (!closed) {
            closed = true;
            call.close(reason);
        }
    }

    /** Returns the description and the cause of a status, without the names of Netty's classes in further lines. */
    static String describe(Status status) {
        String text = status.getDescription() == null ? status.getCode().name() : status.getDescription();
        Throwable cause = status.getCause();
        return cause == null ? text : text.split("\n", 2)[0] + ": " + FailureText.of(cause);
    }
}
