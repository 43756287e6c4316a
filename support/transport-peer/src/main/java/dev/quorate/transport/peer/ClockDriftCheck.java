/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerObserver;
import java.time.Duration;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Logs a warning if the clocks of this member and of another one differ by more than a second. Confined to the event
 * loop.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/probing_status.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ClockDriftCheck {
    private static final Logger LOG = Logs.of(ClockDriftCheck.class);
    private static final long DRIFT_MILLIS_MAX = 1_000; // as in etcd

    private final long peerId;
    private final PeerObserver observer;
    private boolean warned;

    /**
     * Creates a check.
     *
     * @param peerId the other member
     */
    public ClockDriftCheck(long peerId, PeerObserver observer) {
        this.observer = observer;
        this.peerId = peerId;
    }

    /**
     * Compares the clocks. Logs the first of several consecutive differences only.
     *
     * @param remoteMillis wall clock of the other member, read half a round trip ago
     * @param roundTripNanos duration of the round trip
     */
    public void check(long remoteMillis, long roundTripNanos) {
        Duration roundTrip = Duration.ofNanos(roundTripNanos);
        long driftMillis = Nanos.wallMillis() - remoteMillis - roundTrip.toMillis() / 2;
        // The other member may have read its clock at any time within the round trip.
        long certainMillis = Math.max(0, Math.abs(driftMillis) - roundTrip.toMillis() / 2);
        observer.clockDrift(peerId, Long.signum(driftMillis) * certainMillis);
        boolean high = certainMillis > DRIFT_MILLIS_MAX;
        if (high && !warned) {
            LOG.atWarn()
                    .addKeyValue("remote-peer-id", Long.toHexString(peerId))
                    .addKeyValue("clock-drift", Duration.ofMillis(driftMillis))
                    .addKeyValue("rtt", roundTrip)
                    .log("prober found high clock drift");
        }
        warned = high;
    }
}
