/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.Outbox;
import dev.quorate.api.memory.Outboxes;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import dev.quorate.transport.http.route.Router;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.impl.ConnectionBase;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** One request and its reply. Confined to the event loop of the connection. */
final class HttpExchange {
    /**
     * Shared by all exchanges of a server.
     *
     * @param vertx runs the event loop
     * @param router answers the requests
     * @param rules decides about origins and host names
     * @param webSockets whether the gateway accepts WebSockets
     * @param connections returns the connection with a remote address
     * @param outboxes counts the unsent pieces of long-lived replies
     * @param draining returns whether the server is about to stop
     */
    record Settings(
            Vertx vertx,
            Router router,
            AccessRules rules,
            boolean webSockets,
            Function<SocketAddress, Connection> connections,
            Outboxes outboxes,
            BooleanSupplier draining) {}

    private static final Logger LOG = Logs.of(HttpExchange.class);
    private static final DateTimeFormatter HTTP_DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US);
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9!$%&'()*+,.:;=\\[\\]_~-]*");
    private static final int INTERNAL_ERROR = 500;

    /** Prefix of the gateway, also as in etcd 3.3 and after the scheme and host that a proxy may send. */
    private static final Pattern GATEWAY = Pattern.compile("^(?:[A-Za-z]+://[^/?]*)?/v3(?:beta)?/");

    /** The header Date of a second, which would be slow to format for each response. */
    private static volatile Map.Entry<Long, String> lastDate = Map.entry(-1L, "");

    private final Settings settings;
    private final HttpServerRequest request;
    private final HttpServerResponse response;
    private final Context loop;
    private final RequestBody requestBody;
    private final Connection connection;
    private final ExchangeMemory memory;
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();

    /** Origin whose pages may read the response; null for none. */
    private @Nullable String allowedOrigin;

    /** Body of a streamed reply until it ends or the client disconnects. */
    private @Nullable Body streamed;

    private @Nullable StreamOutput output;

    private HttpExchange(Settings settings, HttpServerRequest request, Connection connection) {
        this.settings = settings;
        this.request = request;
        this.response = request.response();
        this.loop = settings.vertx().getOrCreateContext();
        this.requestBody = new RequestBody(request, loop, connection);
        this.memory = new ExchangeMemory(request, connection, loop);
        this.connection = connection;
    }

    /** Serves a request. */
    static void serve(Settings settings, HttpServerRequest request) {
        Connection connection = settings.connections().apply(request.remoteAddress());
        if (settings.webSockets()
                && WebSocketExchange.accepts(request, target(request))
                && refusal(settings, request, connection) == null) {
            connection.calls().accept(1); // until the connection is closed
            WebSocketExchange.open(settings, request, target(request), connection.caller());
        } else {
            HttpExchange exchange = new HttpExchange(settings, request, connection);
            exchange.guard(exchange::serve);
        }
    }

    private static @Nullable Page refusal(Settings settings, HttpServerRequest request, Connection connection) {
        String host = request.authority() == null ? "" : request.authority().toString();
        boolean secure = connection.secure() || request.isSSL();
        return settings.rules()
                .refusal(
                        host,
                        Objects.requireNonNullElse(request.path(), ""),
                        request::getHeader,
                        secure,
                        connection.loopback());
    }

    private void serve() {
        if (!memory.open()) {
            write(ExchangeMemory.NO_ROOM);
            return;
        }
        String hostError = hostError();
        if (hostError != null) {
            write(Page.badRequest("400 Bad Request" + hostError));
            return;
        }
        Page refusal = refusal(settings, request, connection);
        if (refusal != null) {
            write(refusal);
            return;
        }
        allowedOrigin = settings.rules().allowedOrigin(request.getHeader("Origin"));
        response.closeHandler(closed -> disconnect());
        Map<String, List<String>> headers = new HashMap<>();
        for (String name : request.headers().names()) {
            headers.put(name, request.headers().getAll(name));
        }
        HostAndPort authority = request.authority();
        if (authority != null && !request.headers().contains("Host")) { // HTTP/2 has a pseudo-header instead
            headers.put("Host", List.of(authority.toString()));
        }
        settings.router()
                .serve(request.method().name(), target(request), headers, requestBody, caller(), disconnected)
                .whenComplete((reply, failure) -> loop.runOnContext(now -> guard(() -> reply(reply, failure))));
    }

    /** Returns the target of a request. For the gateway, it begins with {@code /v3/}. */
    private static String target(HttpServerRequest request) {
        String uri = request.uri();
        return uri.startsWith("/v2/") || uri.startsWith("/v3/")
                ? uri
                : GATEWAY.matcher(uri).replaceFirst("/v3/");
    }

    private Caller caller() {
        Caller client = connection.caller();
        String token = request.getHeader("Authorization");
        return Caller.client(token == null ? "" : token, client.certificateName(), client.address());
    }

    /** Returns why the Host header is invalid, with the text of Go's {@code net/http}; null if it is valid. */
    private @Nullable String hostError() {
        List<String> hosts = request.headers().getAll("Host");
        if (hosts.isEmpty()) {
            return request.version() == HttpVersion.HTTP_1_1 ? ": missing required Host header" : null;
        }
        return hosts.size() > 1 ? "" : HOST.matcher(hosts.get(0)).matches() ? null : ": malformed Host header";
    }

    private void reply(@Nullable Reply reply, @Nullable Throwable failure) {
        if (response.closed()) {
            if (reply instanceof ReplyStream stream) {
                stream.body().close();
            }
            release();
            return;
        }
        switch (reply) {
            case ReplyStream stream -> {
                if (memory.becomeStream()) {
                    write(stream);
                } else {
                    stream.body().close();
                    write(ExchangeMemory.NO_ROOM);
                }
            }
            case Page page -> write(page);
            case null -> fail(failure);
        }
    }

    /** Runs a step of the exchange. Vert.x would only log its exception, and the client would wait forever. */
    private void guard(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            allowedOrigin = null; // it may be the header that was refused
            fail(e);
        }
    }

    /** Ends the request with status 500, or cuts off a response that has begun. */
    private void fail(@Nullable Throwable failure) {
        boolean begun = response.headWritten();
        LOG.atWarn()
                .addKeyValue("path", request.path())
                .setCause(failure)
                .log(begun ? "an HTTP response was cut off" : "an HTTP request failed");
        if (!begun && !response.closed()) {
            response.headers().clear();
            write(Page.error(INTERNAL_ERROR, "Internal Server Error"));
        } else if (!response.ended()) {
            response.reset();
        }
        disconnect();
    }

    /** Answers a request that Netty cannot parse, such as one with a control character in its target, as etcd does. */
    static void reject(HttpServerRequest request) {
        if (!(request.decoderResult().cause() instanceof IllegalArgumentException)) {
            HttpServerRequest.DEFAULT_INVALID_REQUEST_HANDLER.handle(request); // a line or a header is too long
            return;
        }
        Page page = Page.badRequest("400 Bad Request");
        HttpServerResponse response = request.response().setStatusCode(page.status());
        page.headers().forEach(response::putHeader);
        response.end(page.body().toUtf8())
                .onComplete(sent -> request.connection().close());
    }

    private void write(Page page) {
        writeHeaders(page, page.headers().containsKey("Connection"));
        if (HttpMethod.HEAD.equals(request.method())) {
            response.end();
        } else {
            response.end(shared(page.body()));
        }
        release();
    }

    private void writeHeaders(Reply reply, boolean last) {
        response.setStatusCode(reply.status());
        if (last) {
            response.endHandler(sent -> request.connection().close());
        } else if (allowedOrigin != null) {
            response.putHeader("Access-Control-Allow-Headers", "accept, content-type, authorization")
                    .putHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
                    .putHeader("Access-Control-Allow-Origin", allowedOrigin);
        }
        reply.headers().forEach(response::putHeader);
        response.putHeader("Date", date());
        if (reply instanceof Page page) {
            response.putHeader("Content-Length", Integer.toString(page.body().length()));
        }
        boolean draining = settings.draining().getAsBoolean();
        if (draining && request.version() == HttpVersion.HTTP_2) {
            request.connection().shutdown(); // sends GOAWAY
        } else if (draining
                || (request.version() == HttpVersion.HTTP_1_0 && (reply instanceof ReplyStream || !keepsAlive()))) {
            response.putHeader("Connection", "close");
        }
    }

    private static Buffer shared(Bytes bytes) {
        return BufferInternal.buffer(Unpooled.wrappedBuffer(bytes.sharedArray(), bytes.sharedOffset(), bytes.length()));
    }

    private static String date() {
        ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC);
        Map.Entry<Long, String> known = lastDate;
        if (known.getKey() != now.toEpochSecond()) {
            known = Map.entry(now.toEpochSecond(), HTTP_DATE.format(now));
            lastDate = known;
        }
        return known.getValue();
    }

    private boolean keepsAlive() {
        String connection = request.getHeader("Connection");
        return connection != null && connection.toLowerCase(Locale.ROOT).contains("keep-alive");
    }

    private void write(ReplyStream stream) {
        streamed = stream.body();
        writeHeaders(stream, false);
        if (HttpMethod.HEAD.equals(request.method())) {
            write(stream.body(), Bytes.EMPTY, null);
            return;
        }
        response.setChunked(true); // ignored for HTTP/1.0 and HTTP/2
        response.writeHead();
        stream.body().pace(this::openOutbox);
        pull(stream.body());
    }

    private Outbox openOutbox() {
        Runnable reset = () -> {
            response.reset(Http2Error.REFUSED_STREAM.code());
            disconnect();
        };
        output = new StreamOutput(
                settings.outboxes(),
                ((ConnectionBase) request.connection()).channel(),
                request.version() == HttpVersion.HTTP_2 ? reset : null);
        return output.outbox();
    }

    private void endOutput() {
        if (output != null) {
            output.end();
        }
    }

    /** Requests the next piece, unless the client reads too slowly; then waits until it has caught up. */
    private void pull(Body body) {
        if (response.writeQueueFull()) {
            response.drainHandler(drained -> {
                response.drainHandler(null);
                guard(() -> pull(body));
            });
            return;
        }
        body.next()
                .whenComplete((piece, failure) -> loop.runOnContext(now -> guard(() -> write(body, piece, failure))));
    }

    private void write(Body body, @Nullable Bytes piece, @Nullable Throwable failure) {
        if (streamed == null) {
            return; // the client has disconnected
        }
        if (piece == null) {
            fail(failure);
        } else if (piece.isEmpty()) {
            streamed = null;
            body.close();
            response.end();
            endOutput();
            release();
        } else {
            Future<Void> write = response.write(shared(piece));
            if (output != null) {
                output.writing(piece.length(), write);
            }
            pull(body);
        }
    }

    private void disconnect() {
        endOutput();
        Body open = streamed;
        streamed = null;
        if (open != null) {
            open.close();
        }
        if (!response.ended()) {
            disconnected.complete(null);
        }
        release();
    }

    private void release() {
        requestBody.close();
        memory.close();
    }
}
