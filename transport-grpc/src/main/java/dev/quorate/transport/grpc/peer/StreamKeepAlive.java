/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.transport.peer.Nanos;

/**
 * Pings the other end of a stream and detects silence. Any received byte shows that the other end is alive. Confined to
 * the event loop.
 */
final class StreamKeepAlive {
    private final long silenceNanosMax;
    private final long pingIntervalNanos;

    private long lastReceivedNanos = Nanos.now();
    private long lastPingNanos = lastReceivedNanos;
    private long pingNumber = 1;
    private boolean pingPending = true;
    private long pendingPong; // number of the ping to answer, 0 for none

    StreamKeepAlive(long silenceNanosMax) {
        this.silenceNanosMax = silenceNanosMax;
        pingIntervalNanos = Math.min(silenceNanosMax, PeerSockets.DEFAULTS.readTimeoutNanos()) / 3;
    }

    /** Called when data has arrived. */
    void received() {
        lastReceivedNanos = Nanos.now();
    }

    /** Called when the other end has sent a ping. Only the last one is answered. */
    void pingReceived(long number) {
        pendingPong = number;
    }

    /** Called when the other end has answered a ping. Returns the round trip time; -1 if the answer is outdated. */
    long pongReceived(long number) {
        return number == pingNumber && !pingPending ? Nanos.since(lastPingNanos) : -1;
    }

    /** Schedules a ping if one is due. Returns false if the other end was silent for too long. */
    boolean tick() {
        if (Nanos.since(lastReceivedNanos) > silenceNanosMax) {
            return false;
        }
        if (!pingPending && Nanos.since(lastPingNanos) >= pingIntervalNanos) {
            pingPending = true;
            pingNumber++;
        }
        return true;
    }

    /** Adds the pending ping and the pending answer to the next frame. */
    void write(FrameWriter writer) {
        if (pingPending) {
            pingPending = false;
            lastPingNanos = Nanos.now();
            writer.ping(pingNumber);
        }
        if (pendingPong != 0) {
            writer.pong(pendingPong, Nanos.wallMillis());
            pendingPong = 0;
        }
    }
}
