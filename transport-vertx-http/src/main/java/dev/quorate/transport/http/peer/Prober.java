/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.ClockDriftCheck;
import dev.quorate.transport.peer.Nanos;
import io.vertx.core.http.HttpMethod;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;

/**
 * Probes a member periodically: measures the round trip time and compares the clocks. Confined to the event loop.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/probing_status.go}.
 */
final class Prober {
    private static final Logger LOG = Logs.of(Prober.class);
    private static final long INTERVAL_MILLIS = (PeerNetwork.KEEP_ALIVE_SECONDS - 1) * 1_000L; // reuses its connection
    private static final Pattern NOW = Pattern.compile("\"Now\":\"([^\"]+)\"");

    private final HttpPeer peer;
    private final PeerNetwork network;
    private final IdentityHeaders identity;
    private final PeerObserver observer;
    private final ClockDriftCheck clockDrift;
    private boolean busy;
    private boolean healthy = true;
    private long timer = -1;

    Prober(HttpPeer peer, PeerNetwork network, IdentityHeaders identity, PeerObserver observer) {
        this.peer = peer;
        this.network = network;
        this.identity = identity;
        this.observer = observer;
        this.clockDrift = new ClockDriftCheck(peer.id(), observer);
    }

    void start() {
        timer = network.vertx().setPeriodic(INTERVAL_MILLIS, fired -> probe());
    }

    private void probe() {
        if (busy) {
            return;
        }
        busy = true;
        PeerUrl url = peer.picker().pick();
        network.request(network.requests(), url, HttpMethod.GET, "/raft/probing")
                .compose(request -> {
                    identity.addTo(request.headers());
                    request.idleTimeout(network.patienceMillis());
                    long startNanos = Nanos.now();
                    return request.send()
                            .compose(response -> response.body().map(body -> {
                                if (response.statusCode() != PeerResponses.OK) {
                                    throw new IllegalStateException("got unexpected HTTP status code "
                                            + response.statusCode() + " from " + url);
                                }
                                succeeded(Nanos.since(startNanos), body.toString());
                                return "";
                            }));
                })
                .onComplete(result -> {
                    busy = false;
                    if (result.failed()) {
                        peer.connectionFailed(result.cause());
                        failed(FailureText.of(result.cause()));
                    } else {
                        healthy = true;
                    }
                });
    }

    private void succeeded(long roundTripNanos, String body) {
        observer.roundTrip(peer.id(), roundTripNanos);
        Matcher now = NOW.matcher(body);
        if (!now.find()) {
            return;
        }
        try {
            clockDrift.check(ZonedDateTime.parse(now.group(1)).toInstant().toEpochMilli(), roundTripNanos);
        } catch (DateTimeParseException e) {
            LOG.atDebug().addKeyValue("response", body).log("probe response has no valid time");
        }
    }

    private void failed(String error) {
        if (timer < 0) {
            return;
        }
        if (healthy) {
            LOG.atWarn()
                    .addKeyValue("round-tripper-name", "ROUND_TRIPPER_RAFT_MESSAGE")
                    .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                    .addKeyValue("error", error)
                    .log("prober detected unhealthy status");
        }
        healthy = false;
    }

    void stop() {
        if (timer >= 0) {
            network.vertx().cancelTimer(timer);
            timer = -1;
        }
    }
}
