/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.ClockDriftCheck;
import dev.quorate.transport.peer.OutboundMessage;
import dev.quorate.transport.peer.RemotePeer;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Connections to another member. Each side dials while it has no stream, so there may be two streams for a while.
 * Messages use one of them until it is lost, which keeps their order.
 *
 * <p>A peer that is not a member is not dialled. It receives messages over the stream that it has opened.
 */
final class GrpcPeer extends RemotePeer {
    private static final Logger LOG = Logs.of(GrpcPeer.class);
    private static final String STREAM_NAME = "stream Messages";

    private final long messageBytesMax;
    private final long readTimeoutNanos;
    private final ClockDriftCheck clockDrift;
    private final Dialer dialer;
    private final CallChannel callChannel;
    private volatile boolean hadLongProposal;
    private @Nullable PeerStream dialled;
    private @Nullable PeerStream accepted;
    private @Nullable PeerStream current; // one of the two; null if there are none

    GrpcPeer(long id, PeerContext context) {
        super(id, context.filter(), context.observer());
        this.messageBytesMax = context.messageBytesMax();
        this.readTimeoutNanos = context.sockets().readTimeoutNanos();
        this.clockDrift = new ClockDriftCheck(id, context.observer());
        this.dialer = new Dialer(this, context);
        this.callChannel = new CallChannel(context.channels());
    }

    CallChannel callChannel() {
        return callChannel;
    }

    @Override
    public List<PeerUrl> urls() {
        return dialer.urls();
    }

    @Override
    protected void connect(List<PeerUrl> urls) {
        dialer.update(urls);
    }

    @Override
    protected void disconnect(boolean removed) {
        dialer.stop();
        callChannel.close();
        Status reason = removed ? Rejection.REMOVED.status() : Rejection.STOPPED.status();
        PeerStream one = dialled;
        PeerStream other = accepted;
        dialled = null;
        accepted = null;
        current = null;
        if (one != null) {
            one.close(reason);
        }
        if (other != null) {
            other.close(reason);
        }
    }

    // ---------------------------------------------------------------- outgoing messages

    /**
     * Messages that do not fit in one frame are sent in parts, from the bulk queue. After such a proposal, all
     * proposals use that queue, so that a short one does not overtake a long one.
     */
    @Override
    protected boolean isBulk(OutboundMessage message) {
        boolean split = FrameWriter.isSplit(message);
        if (message.message().type() != MessageType.PROPOSE) {
            return super.isBulk(message) || split;
        } else if (split) {
            hadLongProposal = true;
        }
        return hadLongProposal;
    }

    FrameWriter newWriter() {
        return new FrameWriter(urgent(), bulk());
    }

    StreamKeepAlive newKeepAlive() {
        return new StreamKeepAlive(readTimeoutNanos);
    }

    FrameReader newReader(FrameReader.KeepAliveListener listener) {
        return new FrameReader(listener, messageBytesMax);
    }

    @Override
    public boolean isConnected() {
        return current != null;
    }

    /** Returns whether messages are sent over a stream. The other stream carries pings only. */
    boolean isCurrent(PeerStream stream) {
        return stream.equals(current);
    }

    @Override
    protected long writeQueued() {
        return write(dialled) + write(accepted);
    }

    private long write(@Nullable PeerStream stream) {
        return stream == null ? 0 : stream.write(isCurrent(stream));
    }

    // ---------------------------------------------------------------- streams

    /** Called when a stream is established. Replaces the previous one of the same direction. */
    void streamOpened(PeerStream stream) {
        if (isStopped()) {
            stream.close(Rejection.STOPPED.status());
            return;
        }
        PeerStream previous = stream.isDialled() ? dialled : accepted;
        if (previous != null) {
            previous.close(Status.CANCELLED.withDescription("replaced by a new stream"));
            remove(previous);
        }
        if (stream.isDialled()) {
            dialled = stream;
        } else {
            accepted = stream;
        }
        if (current == null) {
            current = stream;
        }
        log("established streaming connection with remote peer", stream, null);
        connected();
        flush();
    }

    /** Called when a stream has ended. Messages in flight may be lost. */
    void streamClosed(PeerStream stream, String reason) {
        if (isStopped() || !remove(stream)) {
            return;
        }
        log("lost streaming connection with remote peer", stream, reason);
        if (current == null) {
            status().deactivate("read", STREAM_NAME, reason);
            dialer.redial();
        } else {
            flush();
        }
    }

    private boolean remove(PeerStream stream) {
        if (stream.equals(dialled)) {
            dialled = null;
        } else if (stream.equals(accepted)) {
            accepted = null;
        } else {
            return false;
        }
        if (stream.equals(current)) {
            current = dialled == null ? accepted : dialled;
            observer().sendFailed(id());
            reportLoss();
        }
        return true;
    }

    /**
     * Called when an address could not be reached. Once all addresses have failed, the queued messages are dropped:
     * they would be outdated after a retry.
     */
    void dialFailed(String reason, boolean allFailed) {
        if (current != null) {
            return;
        }
        status().deactivate("dial", STREAM_NAME, reason);
        if (allFailed && !(urgent().isEmpty() && bulk().isEmpty())) {
            urgent().clear();
            bulk().clear();
            observer().sendFailed(id());
            reportLoss();
        }
    }

    /**
     * Checks the streams for silence.
     *
     * @param paused whether this process was suspended, in which case silence does not indicate a failed peer
     */
    void tick(boolean paused) {
        tick(dialled, paused);
        tick(accepted, paused);
        flush();
    }

    private static void tick(@Nullable PeerStream stream, boolean paused) {
        if (stream != null && paused) {
            stream.resetSilence();
        } else if (stream != null) {
            stream.tick();
        }
    }

    /** Called when the peer has answered a ping. */
    void pingAnswered(long roundTripNanos, long clockMillis) {
        observer().roundTrip(id(), roundTripNanos);
        clockDrift.check(clockMillis, roundTripNanos);
    }

    private void log(String text, PeerStream stream, @Nullable String error) {
        var event = (error == null ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("dialled", stream.isDialled())
                .addKeyValue("remote-peer-id", Long.toHexString(id()));
        (error == null ? event : event.addKeyValue("error", error)).log(text);
    }
}
