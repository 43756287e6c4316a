/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.LocalIdentity;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls other members. Tries the next address only if no connection could be established, because a request must not be
 * executed twice. Thread-safe.
 */
final class CallClient {
    private static final long RESPONSE_BYTES_MAX = 100 << 20;

    private final PeerNetwork network;
    private final @Nullable IdentityHeaders identity;

    /** Creates a client. The identity is null for a process that does not belong to a cluster yet. */
    CallClient(PeerNetwork network, @Nullable IdentityHeaders identity) {
        this.network = network;
        this.identity = identity;
    }

    /** Sends a request to the first address that can be reached. Fails with a {@link PeerCallException}. */
    CompletableFuture<Answer> call(List<PeerUrl> urls, String name, Bytes request, long timeoutNanos) {
        Call call = name.equals(PeerCallNames.PROMOTE_AS)
                ? promotion(urls, request)
                : new Call(urls, CallPath.of(name), request, "");
        network.execute(() -> {
            long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
            long timer = network.vertx().setTimer(millis, fired -> call.timeOut(millis));
            call.result.whenComplete((answer, failure) -> network.vertx().cancelTimer(timer));
            call.connect(0);
        });
        return call.result;
    }

    private Call promotion(List<PeerUrl> urls, Bytes request) {
        String[] parts = request.toUtf8().split(" ", 2);
        return new Call(
                urls, CallPath.of(PeerCallNames.PROMOTE), Bytes.utf8(parts[0]), parts.length > 1 ? parts[1] : "");
    }

    /** One call. Confined to the event loop. */
    private final class Call {
        private final List<PeerUrl> urls;
        private final CallPath path;
        private final Bytes argument;
        private final String token;
        private final CompletableFuture<Answer> result = new CompletableFuture<>();
        private @Nullable HttpClientRequest sent;

        Call(List<PeerUrl> urls, CallPath path, Bytes argument, String token) {
            this.urls = urls;
            this.path = path;
            this.argument = argument;
            this.token = token;
        }

        void connect(int urlIndex) {
            network.request(network.requests(), urls.get(urlIndex), path.method(), path.path(argument))
                    .onComplete(request -> {
                        if (result.isDone()) {
                            if (request.succeeded()) {
                                request.result().reset();
                            }
                        } else if (request.succeeded()) {
                            send(request.result());
                        } else if (urlIndex + 1 < urls.size()) {
                            connect(urlIndex + 1);
                        } else {
                            fail(Reason.UNREACHABLE, FailureText.of(request.cause()));
                        }
                    });
        }

        private void send(HttpClientRequest request) {
            sent = request;
            if (identity != null) {
                identity.addTo(request.headers());
            }
            if (!token.isEmpty()) {
                request.putHeader("Authorization", token);
            }
            if (path.contentType().equals("application/protobuf")) {
                request.putHeader("Content-Type", path.contentType());
            }
            Buffer body = PeerResponses.buffer(path.requestInPath() ? Bytes.EMPTY : argument);
            request.send(body).onComplete(response -> {
                if (response.failed()) {
                    fail(Reason.UNKNOWN_OUTCOME, FailureText.of(response.cause()));
                } else {
                    readBody(request, response.result());
                }
            });
        }

        private void readBody(HttpClientRequest request, HttpClientResponse response) {
            Buffer body = Buffer.buffer();
            response.handler(chunk -> {
                if (body.length() + (long) chunk.length() > RESPONSE_BYTES_MAX) {
                    fail(Reason.UNKNOWN_OUTCOME, "response exceeds " + RESPONSE_BYTES_MAX + " bytes");
                    request.reset();
                } else {
                    body.appendBuffer(chunk);
                }
            });
            response.exceptionHandler(failure -> fail(Reason.UNKNOWN_OUTCOME, FailureText.of(failure)));
            response.endHandler(none -> complete(response, body));
        }

        private void complete(HttpClientResponse response, Buffer body) {
            if (response.statusCode() == PeerResponses.OK) {
                long cluster = LocalIdentity.parseId(response.getHeader(IdentityHeaders.CLUSTER))
                        .orElse(0L);
                result.complete(new Answer(cluster, Bytes.wrap(body.getBytes())));
                return;
            }
            String text = body.toString().strip();
            boolean notHandled =
                    response.statusCode() == PeerResponses.NOT_FOUND && text.equals(PeerResponses.PAGE_NOT_FOUND);
            fail(
                    notHandled ? Reason.NOT_HANDLED : Reason.REFUSED,
                    text.isEmpty() ? "unexpected http status " + response.statusCode() : text);
        }

        void timeOut(long millis) {
            HttpClientRequest request = sent;
            fail(request == null ? Reason.UNREACHABLE : Reason.UNKNOWN_OUTCOME, "timed out after " + millis + " ms");
            if (request != null) {
                request.reset();
            }
        }

        private void fail(Reason reason, String text) {
            result.completeExceptionally(new PeerCallException(reason, text));
        }
    }
}
