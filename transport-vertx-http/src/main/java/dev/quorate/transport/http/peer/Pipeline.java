/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.LocalIdentity;
import dev.quorate.transport.peer.OutboundMessage;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import org.slf4j.Logger;

/**
 * Sends messages by POST to a member that has not dialled this one. Sends one at a time, which keeps their order.
 * Confined to the event loop.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/pipeline.go}.
 */
final class Pipeline {
    static final String NAME = "pipeline";

    private static final Logger LOG = Logs.of(Pipeline.class);
    private static final int PIECE_BYTES = 64 << 10;

    private final HttpPeer peer;
    private final PeerNetwork network;
    private final IdentityHeaders identity;
    private boolean busy;
    private boolean stopped;

    Pipeline(HttpPeer peer, PeerNetwork network, IdentityHeaders identity) {
        this.peer = peer;
        this.network = network;
        this.identity = identity;
    }

    boolean isBusy() {
        return busy;
    }

    void post(OutboundMessage message) {
        busy = true;
        ProtoWriter writer = new ProtoWriter((int) Math.min(Integer.MAX_VALUE - 8, message.size()));
        MessageBytes.write(writer, message.message());
        int size = writer.size();
        PeerUrl url = peer.picker().pick();
        network.request(network.requests(), url, HttpMethod.POST, "/raft")
                .compose(request -> {
                    identity.addTo(request.headers());
                    request.putHeader("Content-Type", "application/protobuf");
                    return send(request, writer.toBytes());
                })
                .compose(response -> response.body().map(body -> failureOf(response, body.toString())))
                .onComplete(result -> {
                    busy = false;
                    if (stopped) {
                        return;
                    }
                    if (result.failed()) {
                        peer.connectionFailed(result.cause());
                        peer.picker().unreachable(url);
                        peer.postFailed(network.reasonOf(result.cause()));
                    } else if (!result.result().isEmpty()) {
                        peer.picker().unreachable(url);
                        peer.postFailed(result.result());
                    } else {
                        peer.posted(size);
                    }
                });
    }

    /** Restarts the timeout whenever a piece of the body has left. */
    private Future<HttpClientResponse> send(HttpClientRequest request, Bytes body) {
        request.putHeader("Content-Length", Integer.toString(body.length())).idleTimeout(network.patienceMillis());
        for (int from = 0; from < body.length(); from += PIECE_BYTES) {
            Buffer piece = PeerResponses.buffer(body.slice(from, Math.min(body.length(), from + PIECE_BYTES)));
            request.write(piece).onSuccess(_ -> {
                if (!request.response().isComplete()) {
                    request.idleTimeout(network.patienceMillis());
                }
            });
        }
        request.end();
        return request.response();
    }

    /** Returns the failure that a response reports; empty for success. */
    private String failureOf(HttpClientResponse response, String body) {
        String text = body.strip();
        return switch (response.statusCode()) {
            case PeerResponses.NO_CONTENT -> "";
            case PeerResponses.FORBIDDEN -> {
                if (!text.contains("removed member")) {
                    yield text;
                }
                peer.localMemberRemoved();
                yield LocalIdentity.MEMBER_REMOVED;
            }
            case PeerResponses.PRECONDITION_FAILED -> {
                LOG.atDebug()
                        .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
                        .addKeyValue("remote-peer-cluster-id", response.getHeader(IdentityHeaders.CLUSTER))
                        .addKeyValue("local-member-cluster-id", identity.clusterId())
                        .addKeyValue("error", text)
                        .log("request sent was ignored by peer");
                yield LocalIdentity.reasonOf(text, response.getHeader(IdentityHeaders.CLUSTER));
            }
            default ->
                "unexpected http status " + response.statusMessage() + " while posting to "
                        + peer.picker().pick();
        };
    }

    void stop() {
        stopped = true;
    }
}
