/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerObserver;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Whether a peer is connected, and since when. Written by the event loop, readable from any thread.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/peer_status.go}.
 */
@API(status = API.Status.INTERNAL)
public final class PeerStatus {
    private static final Logger LOG = Logs.of(PeerStatus.class);

    private final long peerId;
    private final PeerObserver observer;
    private volatile boolean active;
    private volatile long activeSinceNanos;

    PeerStatus(long peerId, PeerObserver observer) {
        this.peerId = peerId;
        this.observer = observer;
    }

    /** Marks the peer as connected. */
    public void activate() {
        if (!active) {
            LOG.atInfo().addKeyValue("peer-id", Long.toHexString(peerId)).log("peer became active");
            activeSinceNanos = Nanos.now();
            active = true;
            observer.active(peerId, true);
        }
    }

    /**
     * Marks the peer as disconnected after a failure. Only the first failure is logged as a warning.
     *
     * @param action the failed operation, such as {@code dial}
     * @param source the stream on which it failed
     * @param reason description of the failure
     */
    public void deactivate(String action, String source, @Nullable String reason) {
        String error = "failed to " + action + " " + Long.toHexString(peerId) + " on " + source + " (" + reason + ")";
        observer.connectFailed(peerId, String.valueOf(reason));
        if (active) {
            LOG.atWarn()
                    .addKeyValue("peer-id", Long.toHexString(peerId))
                    .addKeyValue("error", error)
                    .log("peer became inactive (message send to peer failed)");
            active = false;
            observer.active(peerId, false);
        } else {
            LOG.atDebug()
                    .addKeyValue("peer-id", Long.toHexString(peerId))
                    .addKeyValue("error", error)
                    .log("peer deactivated again");
        }
    }

    /** Marks the peer as disconnected because this member has stopped it. */
    void stop() {
        if (active) {
            active = false;
            observer.active(peerId, false);
        }
        LOG.atInfo().addKeyValue("remote-peer-id", Long.toHexString(peerId)).log("stopped remote peer");
    }

    /** Returns whether the peer is connected. */
    public boolean isActive() {
        return active;
    }

    long connectedNanos() {
        return active ? Nanos.since(activeSinceNanos) : -1;
    }
}
