/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.Outbox;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import io.netty.channel.ChannelPipeline;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Request to the gateway over a WebSocket: the messages of the client are the body of the request, and each line of the
 * reply is a message. The token follows {@code Bearer} in the list of subprotocols, or is in the cookie {@code token}.
 * Confined to the event loop.
 *
 * <p>Source: {@code github.com/tmc/grpc-websocket-proxy}, which etcd uses.
 */
final class WebSocketExchange {
    /** The subprotocol that precedes a token. */
    static final String BEARER = "Bearer";

    private static final Logger LOG = Logs.of(WebSocketExchange.class);
    private static final String GATEWAY = "/v3/";

    private final ServerWebSocket socket;
    private final Context loop;
    private final Supplier<StreamOutput> outputs;
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
    private final StringBuilder line = new StringBuilder();
    private @Nullable CompletableFuture<Bytes> requested;
    private @Nullable Body reply;
    private @Nullable StreamOutput output; // closes with the connection

    private WebSocketExchange(ServerWebSocket socket, Context loop, Supplier<StreamOutput> outputs) {
        this.outputs = outputs;
        this.socket = socket;
        this.loop = loop;
    }

    /** Returns whether a request opens a WebSocket to the gateway. */
    static boolean accepts(HttpServerRequest request, String target) {
        return request.version() != HttpVersion.HTTP_2
                && target.startsWith(GATEWAY)
                && "websocket".equalsIgnoreCase(request.getHeader("Upgrade"));
    }

    /** Accepts the WebSocket and serves the request. */
    static void open(HttpExchange.Settings settings, HttpServerRequest request, String target, Caller caller) {
        Context loop = settings.vertx().getOrCreateContext();
        Map<String, List<String>> headers = Map.of("Authorization", List.of(token(request)));
        ChannelPipeline pipeline =
                ((ConnectionBase) request.connection()).channel().pipeline();
        FrameSplitter splitter = new FrameSplitter();
        splitter.install(pipeline);
        request.toWebSocket()
                .onSuccess(socket -> {
                    WebSocketExchange exchange = new WebSocketExchange(
                            socket, loop, () -> new StreamOutput(settings.outboxes(), pipeline.channel(), null));
                    Body messages = exchange.messages();
                    settings.router()
                            .serve("POST", target, headers, messages, caller, exchange.disconnected)
                            .whenComplete(
                                    (answer, failure) -> loop.runOnContext(now -> exchange.reply(answer, failure)));
                })
                .onFailure(failure -> {
                    LOG.debug("a WebSocket was not opened", failure);
                    if (pipeline.context(splitter) != null) { // the connection may serve further requests
                        pipeline.remove(splitter);
                    }
                });
    }

    private static String token(HttpServerRequest request) {
        Cookie cookie = request.getCookie("token");
        if (cookie != null) {
            return BEARER + " " + cookie.getValue();
        }
        String protocols = request.headers().get("Sec-WebSocket-Protocol");
        int token = protocols == null ? -1 : protocols.indexOf(BEARER + ",");
        return token < 0 || protocols == null
                ? ""
                : BEARER + " "
                        + protocols.substring(token + BEARER.length() + 1).strip();
    }

    private Body messages() {
        socket.pause();
        socket.handler(message -> receive(Bytes.wrap(message.getBytes())));
        socket.closeHandler(closed -> close());
        return new Body() {
            @Override
            public CompletableFuture<Bytes> next() {
                CompletableFuture<Bytes> piece = new CompletableFuture<>();
                loop.runOnContext(now -> {
                    requested = piece;
                    if (disconnected.isDone()) {
                        receive(Bytes.EMPTY);
                    } else {
                        socket.fetch(1);
                    }
                });
                return piece;
            }

            @Override
            public void close() {
                // the rest is dropped with the socket
            }
        };
    }

    private void receive(Bytes piece) {
        CompletableFuture<Bytes> waiting = requested;
        if (piece.isEmpty() && !disconnected.isDone()) {
            socket.fetch(1);
        } else if (waiting != null) {
            requested = null;
            waiting.complete(piece);
        }
    }

    private void close() {
        disconnected.complete(null);
        receive(Bytes.EMPTY);
        Body open = reply;
        reply = null;
        if (open != null) {
            open.close();
        }
    }

    private void reply(@Nullable Reply answer, @Nullable Throwable failure) {
        switch (answer) {
            case ReplyStream stream -> {
                reply = stream.body();
                if (disconnected.isDone()) {
                    close();
                } else {
                    stream.body().pace(this::openOutbox);
                    pull(stream.body());
                }
            }
            case Page page -> {
                send(page.body());
                end();
            }
            case null -> {
                LOG.warn("a request over a WebSocket failed", failure);
                end();
            }
        }
    }

    private Outbox openOutbox() {
        output = outputs.get();
        return output.outbox();
    }

    /** Requests the next piece, unless the client reads too slowly; then waits until it has caught up. */
    private void pull(Body body) {
        if (socket.writeQueueFull()) {
            socket.drainHandler(drained -> {
                socket.drainHandler(null);
                pull(body);
            });
            return;
        }
        body.next()
                .whenComplete((piece, failure) -> loop.runOnContext(now -> {
                    if (reply == null) {
                        return; // the client has disconnected
                    }
                    if (piece == null || piece.isEmpty()) {
                        end();
                    } else {
                        send(piece);
                        pull(body);
                    }
                }));
    }

    /** Sends complete lines and keeps the rest. */
    private void send(Bytes piece) {
        line.append(piece.toUtf8());
        Future<Void> write = Future.succeededFuture();
        int start = 0;
        for (int end = line.indexOf("\n"); end >= 0; end = line.indexOf("\n", start)) {
            if (end > start) {
                write = socket.writeTextMessage(line.substring(start, end));
            }
            start = end + 1;
        }
        line.delete(0, start);
        line.trimToSize();
        if (output != null) {
            output.writing(piece.length(), write);
        }
    }

    private void end() {
        if (!line.isEmpty()) {
            socket.writeTextMessage(line.toString());
        }
        socket.close();
    }
}
