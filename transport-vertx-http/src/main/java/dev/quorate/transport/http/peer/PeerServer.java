/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.transport.peer.CallHandlers;
import dev.quorate.transport.peer.LocalIdentity;
import dev.quorate.transport.peer.SnapshotThreads;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Serves requests on the peer port. Confined to the event loop.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/http.go}, {@code etcdhttp/peer.go}, {@code lease/leasehttp/http.go}.
 */
final class PeerServer {
    private static final Logger LOG = Logs.of(PeerServer.class);

    private static final long CALL_BYTES_MAX = 64 << 10;
    private static final long AUTOPILOT_CALL_BYTES_MAX = 4 << 20;
    static final String SNAPSHOT_PATH = "/raft/snapshot";

    /** Unknown to etcd and earlier releases, which may have taken the place of the member that agreed on the form. */
    static final String AGREED_SNAPSHOT_PATH = "/raft/snapshot/agreed";

    private static final String BEARER = "Bearer ";

    private final PeerContext context;
    private final long messageBytesMax;
    private final PeerRegistry registry;
    private final CallHandlers handlers;
    private final SnapshotThreads snapshotThreads;
    private final IncomingSnapshots incoming;

    /**
     * Creates a server.
     *
     * @param messageBytesMax maximum length of a message that is sent by POST; etcd has no limit
     */
    PeerServer(
            PeerContext context,
            long messageBytesMax,
            PeerRegistry registry,
            CallHandlers handlers,
            SnapshotThreads snapshotThreads,
            IncomingSnapshots incoming) {
        this.context = context;
        this.messageBytesMax = messageBytesMax;
        this.registry = registry;
        this.handlers = handlers;
        this.snapshotThreads = snapshotThreads;
        this.incoming = incoming;
    }

    void serve(HttpServerRequest request) {
        guard(request, () -> route(request));
    }

    /** Closes the connection after an unexpected exception, because the data of the client may be the cause. */
    private void guard(HttpServerRequest request, Runnable handler) {
        try {
            handler.run();
        } catch (RuntimeException | Error e) {
            LOG.atError()
                    .addKeyValue("remote-addr", request.remoteAddress())
                    .addKeyValue("path", request.path())
                    .setCause(e)
                    .log("closing peer connection after an unexpected failure");
            request.connection().close();
            context.filter().receiver().connectionFailed(e);
        }
    }

    private void route(HttpServerRequest request) {
        String path = request.path();
        String agent = Objects.requireNonNullElse(request.getHeader("User-Agent"), "");
        if (context.filter().isClosed() || path == null) {
            request.connection().close();
        } else if (request.headers().contains("Origin") || (!request.isSSL() && agent.startsWith("Mozilla/"))) {
            PeerResponses.text(request.response(), PeerResponses.FORBIDDEN, "no web page may call a peer port");
        } else if (path.equals("/raft")) {
            serveMessage(request);
        } else if (path.startsWith("/raft/stream/")) {
            serveStream(request, path);
        } else if (path.equals(SNAPSHOT_PATH) || path.equals(AGREED_SNAPSHOT_PATH)) {
            serveSnapshot(request);
        } else if (path.equals("/raft/probing")) {
            PeerResponses.body( // the connection outlives a late probe, because a new one may need DNS
                    request.response().putHeader("Keep-Alive", "timeout=30"),
                    "text/plain; charset=utf-8",
                    Bytes.utf8("{\"OK\":true,\"Now\":\""
                            + DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC))
                            + "\"}\n"));
        } else {
            CallPath.at(path)
                    .filter(call -> handlers.contains(call.name()))
                    .ifPresentOrElse(
                            call -> serveCall(request, call, path),
                            () -> PeerResponses.text(
                                    request.response(), PeerResponses.NOT_FOUND, PeerResponses.PAGE_NOT_FOUND));
        }
    }

    // ---------------------------------------------------------------- messages

    private void serveMessage(HttpServerRequest request) {
        if (!checkMethodAndIdentity(request, HttpMethod.POST)) {
            return;
        }
        HttpServerResponse response = request.response();
        readBody(request, messageBytesMax, "error reading raft message", body -> {
            Message message;
            try {
                message = MessageBytes.readMessage(new ProtoReader(body, 0, body.length));
            } catch (MalformedProtoException e) {
                LOG.atWarn()
                        .addKeyValue("local-member-id", context.identity().memberId())
                        .addKeyValue("error", e.getMessage())
                        .log("failed to unmarshal Raft message");
                PeerResponses.text(response, PeerResponses.BAD_REQUEST, "error unmarshalling raft message");
                return;
            }
            HttpPeer sender = registry.member(message.from());
            if (sender == null) {
                context.observer().received(message.from(), body.length);
            } else {
                sender.received(body.length);
            }
            context.filter()
                    .receive(message)
                    .ifPresentOrElse(
                            reason -> PeerResponses.json(response, PeerResponses.FORBIDDEN, reason),
                            () -> PeerResponses.empty(response));
        });
    }

    private void serveStream(HttpServerRequest request, String path) {
        if (!checkMethod(request, HttpMethod.GET)) {
            return;
        }
        IdentityHeaders identity = context.identity();
        HttpServerResponse response = request.response();
        response.putHeader(IdentityHeaders.VERSION, identity.version());
        response.putHeader(IdentityHeaders.CLUSTER, identity.clusterId());
        Optional<String> rejected = identity.reject(request.headers());
        if (rejected.isPresent()) {
            PeerResponses.text(response, PeerResponses.PRECONDITION_FAILED, rejected.get());
            return;
        }
        StreamType type = path.startsWith(StreamType.APPEND.path())
                ? StreamType.APPEND
                : path.startsWith(StreamType.MESSAGE.path()) ? StreamType.MESSAGE : null;
        if (type == null) {
            PeerResponses.text(response, PeerResponses.NOT_FOUND, "invalid path");
            return;
        }
        Optional<Long> from = LocalIdentity.parseId(path.substring(type.path().length()));
        if (from.isEmpty()) {
            warn("failed to parse path into ID", 0);
            PeerResponses.text(response, PeerResponses.NOT_FOUND, "invalid from");
            return;
        }
        long id = from.get();
        if (context.filter().isRemoved(id)) {
            warn("rejected stream from remote peer because it was removed", id);
            PeerResponses.text(response, PeerResponses.GONE, "removed member");
            return;
        }
        HttpPeer peer = registry.member(id);
        if (peer == null) {
            introduce(id, request);
            if (id != identity.localId()) { // until it has caught up, a member dials its predecessor
                warn("failed to find remote peer in cluster", id);
            }
            PeerResponses.text(response, PeerResponses.NOT_FOUND, "error sender not found");
        } else if (!identity.memberId().equals(request.getHeader(IdentityHeaders.TO))) {
            warn("ignored streaming request; ID mismatch", id);
            PeerResponses.text(response, PeerResponses.PRECONDITION_FAILED, "to field mismatch");
        } else {
            StreamWriter writer = new StreamWriter(
                    type,
                    request,
                    context.network().sockets(),
                    () -> context.network().execute(peer::flush));
            response.closeHandler(none -> peer.streamClosed(writer));
            response.exceptionHandler(failure -> peer.streamClosed(writer));
            response.setChunked(true).writeHead();
            peer.streamOpened(writer);
        }
    }

    private void introduce(long id, HttpServerRequest request) {
        context.filter().connected(id);
        String urls = request.getHeader(IdentityHeaders.URLS);
        if (urls != null && !urls.isEmpty()) {
            registry.introduce(id, urls);
        }
    }

    private void serveSnapshot(HttpServerRequest request) {
        if (!checkMethodAndIdentity(request, HttpMethod.POST)) {
            return;
        }
        HttpServerResponse response = request.response();
        SnapshotBody body = new SnapshotBody(request, context.network());
        SnapshotReceiver receiver = new SnapshotReceiver(response, body, context, incoming);
        long sender =
                LocalIdentity.parseId(request.getHeader(IdentityHeaders.FROM)).orElse(0L);
        if (!incoming.begin(sender, receiver)) {
            PeerResponses.text(response, PeerResponses.UNAVAILABLE, "too many snapshots are being received");
            return;
        }
        request.pause();
        if (snapshotThreads.start("quorate-snapshot-receive", receiver)) {
            body.start();
        } else {
            incoming.end(receiver);
            request.connection().close();
        }
    }

    /**
     * Checks method, version and cluster, and registers the sender. Sends the response and returns false on failure.
     */
    private boolean checkMethodAndIdentity(HttpServerRequest request, HttpMethod method) {
        if (!checkMethod(request, method)) {
            return false;
        }
        HttpServerResponse response = request.response();
        response.putHeader(IdentityHeaders.CLUSTER, context.identity().clusterId());
        Optional<String> rejected = context.identity().reject(request.headers());
        if (rejected.isPresent()) {
            PeerResponses.text(response, PeerResponses.PRECONDITION_FAILED, rejected.get());
            return false;
        }
        LocalIdentity.parseId(request.getHeader(IdentityHeaders.FROM)).ifPresent(id -> introduce(id, request));
        return true;
    }

    private static boolean checkMethod(HttpServerRequest request, HttpMethod method) {
        if (request.method().equals(method)) {
            return true;
        }
        request.response().putHeader("Allow", method.name());
        PeerResponses.text(request.response(), PeerResponses.METHOD_NOT_ALLOWED, "Method Not Allowed");
        return false;
    }

    private void readBody(HttpServerRequest request, long bytesMax, String failureText, Consumer<byte[]> handler) {
        Buffer body = Buffer.buffer();
        boolean[] failed = new boolean[1];
        request.handler(chunk -> {
            if (failed[0]) {
                return;
            }
            if (body.length() + (long) chunk.length() > bytesMax) {
                failed[0] = true;
                request.response().putHeader("Connection", "close");
                PeerResponses.text(request.response(), PeerResponses.TOO_LARGE, "request body too large");
            } else {
                body.appendBuffer(chunk);
            }
        });
        request.exceptionHandler(failure -> {
            failed[0] = true;
            PeerResponses.text(request.response(), PeerResponses.BAD_REQUEST, failureText);
        });
        request.endHandler(none -> {
            if (!failed[0]) {
                guard(request, () -> handler.accept(body.getBytes()));
            }
        });
    }

    // ---------------------------------------------------------------- calls

    private void serveCall(HttpServerRequest request, CallPath call, String path) {
        if (!checkMethod(request, call.method())) {
            return;
        }
        HttpServerResponse response = request.response();
        String cluster = request.getHeader(IdentityHeaders.CLUSTER);
        if (call.name().equals(PeerCallNames.HASH_KV)
                && cluster != null
                && !cluster.isEmpty()
                && !cluster.equals(context.identity().clusterId())) {
            PeerResponses.text(response, PeerResponses.PRECONDITION_FAILED, LocalIdentity.CLUSTER_MISMATCH);
            return;
        }
        if (!call.name().equals(PeerCallNames.VERSION)) {
            response.putHeader(IdentityHeaders.CLUSTER, context.identity().clusterId());
        }
        long bytesMax = call.name().equals(PeerCallNames.AUTOPILOT) ? AUTOPILOT_CALL_BYTES_MAX : CALL_BYTES_MAX;
        readBody(request, bytesMax, "error reading body", body -> {
            Bytes argument =
                    call.requestInPath() ? Bytes.utf8(path.substring(call.path().length())) : Bytes.wrap(body);
            if (call.name().equals(PeerCallNames.PROMOTE) && !isNumber(argument.toUtf8())) {
                PeerResponses.text(
                        response, PeerResponses.NOT_FOUND, "member " + argument.toUtf8() + " not found in cluster");
                return;
            }
            callHandler(request, call, argument)
                    .whenComplete((result, failure) -> context.network().execute(() -> {
                        if (failure == null) {
                            PeerResponses.body(response, call.contentType(), result);
                        } else if (failure instanceof PeerCallException known
                                && known.reason() == PeerCallException.Reason.NOT_HANDLED) {
                            PeerResponses.text(response, PeerResponses.NOT_FOUND, PeerResponses.PAGE_NOT_FOUND);
                        } else {
                            PeerResponses.callFailed(response, call, FailureText.of(failure));
                        }
                    }));
        });
    }

    /**
     * Passes a promotion on with its token. Without a token, a request that names its sender is a plain promotion: only
     * members of Quorate add that header.
     */
    private CompletableFuture<Bytes> callHandler(HttpServerRequest request, CallPath call, Bytes argument) {
        String token = Objects.requireNonNullElse(request.getHeader("Authorization"), "");
        boolean withCaller = call.name().equals(PeerCallNames.PROMOTE)
                && handlers.contains(PeerCallNames.PROMOTE_AS)
                && (!token.isEmpty() || request.getHeader(IdentityHeaders.FROM) == null);
        if (!withCaller) {
            return handlers.call(call.name(), argument);
        }
        String plain = token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
        return handlers.call(PeerCallNames.PROMOTE_AS, Bytes.utf8(argument.toUtf8() + " " + plain));
    }

    private static boolean isNumber(String text) {
        try {
            Long.parseUnsignedLong(text);
            return true;
        } catch (NumberFormatException e) {
            return false;
        }
    }

    private void warn(String text, long from) {
        LOG.atWarn()
                .addKeyValue("local-member-id", context.identity().memberId())
                .addKeyValue("remote-peer-id-from", Long.toHexString(from))
                .addKeyValue("cluster-id", context.identity().clusterId())
                .log(text);
    }
}
