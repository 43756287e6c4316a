/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.LocalIdentity;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reads one stream of another member: dials, receives messages, and dials again when the stream ends. Confined to the
 * event loop.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/stream.go}.
 */
final class StreamReader {
    private static final Logger LOG = Logs.of(StreamReader.class);
    private static final long REDIAL_MILLIS_MIN = 100; // as in etcd
    private static final long REDIAL_MILLIS_MAX = 400;

    private final StreamType type;
    private final HttpPeer peer;
    private final PeerNetwork network;
    private final IdentityHeaders identity;
    private @Nullable HttpClientRequest request;
    private @Nullable Runnable secondConnect; // of the dial in progress; null once it has run
    private boolean dialling;
    private boolean connected;
    private boolean stopped;
    private int failures; // since the last connection
    private long redialTimer = -1;
    private String lastError = "";

    StreamReader(StreamType type, HttpPeer peer, PeerNetwork network, IdentityHeaders identity) {
        this.type = type;
        this.peer = peer;
        this.network = network;
        this.identity = identity;
    }

    boolean isConnected() {
        return connected;
    }

    /** Dials at once if the reader is backing off. */
    void redialNow() {
        if (redialTimer >= 0 && network.vertx().cancelTimer(redialTimer)) {
            redialTimer = -1;
            dial();
        }
    }

    /**
     * Called when the other member has dialled this one, which shows that it listens.
     *
     * <p>A dial that has no connection yet may have started earlier. It then hangs until its timeout, if a firewall has
     * dropped it or a proxy has accepted it. So it gets a second connection attempt.
     */
    void peerListens() {
        Runnable again = secondConnect;
        secondConnect = null;
        if (again != null) {
            again.run();
        } else {
            redialNow();
        }
    }

    void dial() {
        if (stopped || dialling || connected) {
            return;
        }
        dialling = true;
        PeerUrl url = peer.picker().pick();
        Promise<HttpClientRequest> connection = Promise.promise();
        secondConnect = () -> connect(url, connection);
        connect(url, connection);
        connection
                .future()
                .compose(opened -> {
                    request = opened;
                    identity.addTo(opened.headers());
                    opened.putHeader(IdentityHeaders.TO, Long.toHexString(peer.id()));
                    opened.idleTimeout(
                            TimeUnit.NANOSECONDS.toMillis(network.sockets().readTimeoutNanos()));
                    return opened.send();
                })
                .onComplete(response -> {
                    dialling = false;
                    if (response.succeeded()) { // Vert.x would log the reset of a response without a handler
                        response.result().exceptionHandler(reset -> {});
                    }
                    if (stopped) {
                        closeConnection();
                    } else if (response.failed()) {
                        peer.connectionFailed(response.cause());
                        if (FailureText.isRefusedConnection(response.cause())) {
                            peer.connectionRefused(url);
                        }
                        dialFailed(url, network.reasonOf(response.cause()));
                    } else {
                        handleResponse(url, response.result());
                    }
                });
    }

    /**
     * Completes a promise with a connection, unless another attempt has completed it. Only the first connection sends
     * the request, because the other member closes a stream when a new one arrives.
     */
    private void connect(PeerUrl url, Promise<HttpClientRequest> first) {
        network.request(network.streams(), url, HttpMethod.GET, type.path() + identity.memberId())
                .onComplete(attempt -> {
                    if (!first.future().isComplete()) {
                        secondConnect = null;
                        first.handle(attempt);
                    } else if (attempt.succeeded()) {
                        attempt.result().reset(); // returns it to the pool
                    }
                });
    }

    private void handleResponse(PeerUrl url, HttpClientResponse response) {
        if (response.statusCode() == PeerResponses.OK) {
            if (LocalIdentity.supportsStreams(response.getHeader(IdentityHeaders.VERSION))) {
                streamEstablished(response);
            } else {
                dialFailed(url, "unsupported stream type");
            }
            return;
        }
        response.body().onComplete(body -> {
            if (body.succeeded()) {
                request = null; // the connection was returned to the pool
            }
            String text = body.succeeded() ? body.result().toString().strip() : "";
            handleRejection(url, response, text);
        });
    }

    private void handleRejection(PeerUrl url, HttpClientResponse response, String text) {
        switch (response.statusCode()) {
            case PeerResponses.GONE -> {
                dialFailed(url, LocalIdentity.MEMBER_REMOVED);
                peer.localMemberRemoved();
            }
            case PeerResponses.NOT_FOUND ->
                dialFailed(
                        url,
                        "peer " + Long.toHexString(peer.id()) + " failed to find local node " + identity.memberId());
            case PeerResponses.PRECONDITION_FAILED -> {
                if (text.equals(LocalIdentity.INCOMPATIBLE_VERSION) || text.equals(LocalIdentity.CLUSTER_MISMATCH)) {
                    warnMismatch(response, text);
                    dialFailed(url, LocalIdentity.reasonOf(text, response.getHeader(IdentityHeaders.CLUSTER)));
                } else {
                    dialFailed(url, "unhandled error \"" + text + "\" when precondition failed");
                }
            }
            default -> dialFailed(url, "unhandled http status " + response.statusCode());
        }
    }

    private void warnMismatch(HttpClientResponse response, String text) {
        if (!text.equals(lastError) && !LocalIdentity.NO_CLUSTER.equals(response.getHeader(IdentityHeaders.CLUSTER))) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", identity.memberId())
                    .addKeyValue("local-member-cluster-id", identity.clusterId())
                    .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                    .addKeyValue("remote-peer-cluster-id", response.getHeader(IdentityHeaders.CLUSTER))
                    .addKeyValue("error", text)
                    .log(
                            text.equals(LocalIdentity.INCOMPATIBLE_VERSION)
                                    ? "request sent was ignored by remote peer due to server version incompatibility"
                                    : "request sent was ignored by remote peer due to cluster ID mismatch");
        }
    }

    private void streamEstablished(HttpClientResponse response) {
        connected = true;
        failures = 0;
        lastError = "";
        log("established TCP streaming connection with remote peer", null);
        StreamDecoder decoder = new StreamDecoder(type, identity.localId(), peer.id());
        response.handler(chunk -> read(decoder, chunk));
        response.endHandler(none -> {
            request = null; // the connection was returned to the pool
            streamLost("EOF");
        });
        response.exceptionHandler(failure -> streamLost(FailureText.of(failure)));
        peer.readerConnected();
    }

    private void read(StreamDecoder decoder, Buffer chunk) {
        if (!connected) {
            return;
        }
        try {
            peer.received(chunk.length());
            decoder.feed(chunk.getBytes());
            peer.receive(decoder.take());
        } catch (MalformedProtoException e) {
            peer.receiveFailed();
            peer.receive(decoder.take());
            streamLost(FailureText.of(e));
        } catch (RuntimeException | Error e) {
            LOG.atError()
                    .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                    .setCause(e)
                    .log("closing peer stream after an unexpected failure");
            streamLost(FailureText.of(e));
            peer.connectionFailed(e);
        }
    }

    private void streamLost(String reason) {
        if (!connected) {
            return;
        }
        connected = false;
        closeConnection();
        if (!stopped) {
            log("lost TCP streaming connection with remote peer", reason);
            peer.readerFailed("read", type, reason);
            scheduleRedial();
        }
    }

    private void dialFailed(PeerUrl url, String reason) {
        closeConnection();
        network.forgetAddresses(url);
        peer.picker().unreachable(url);
        peer.readerFailed("dial", type, reason);
        lastError = reason;
        failures++;
        scheduleRedial();
    }

    private void scheduleRedial() {
        if (!stopped && redialTimer < 0) {
            long millis = Math.min(REDIAL_MILLIS_MAX, REDIAL_MILLIS_MIN << Math.min(failures, 8));
            boolean untried = failures < peer.picker().count(); // after a loss, try each address without a pause
            redialTimer = network.vertx().setTimer(untried ? 1 : millis, fired -> {
                redialTimer = -1;
                dial();
            });
        }
    }

    private void closeConnection() {
        HttpClientRequest open = request;
        request = null;
        if (open != null) {
            open.reset();
            open.connection().close();
        }
    }

    void stop() {
        stopped = true;
        secondConnect = null;
        connected = false;
        if (redialTimer >= 0) {
            network.vertx().cancelTimer(redialTimer);
            redialTimer = -1;
        }
        closeConnection();
    }

    private void log(String text, @Nullable String error) {
        var event = (error == null ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("stream-reader-type", type.logName())
                .addKeyValue("local-member-id", identity.memberId())
                .addKeyValue("remote-peer-id", Long.toHexString(peer.id()));
        (error == null ? event : event.addKeyValue("error", error)).log(text);
    }
}
