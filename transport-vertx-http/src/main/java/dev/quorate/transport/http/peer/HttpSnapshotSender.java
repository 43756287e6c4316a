/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.SnapshotSender;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;

/** Sends a snapshot as the body of a POST request: the message with its length, then the content. */
final class HttpSnapshotSender extends SnapshotSender {
    private static final Logger LOG = Logs.of(HttpSnapshotSender.class);

    /** Lets this thread and the event loop each work while the other waits for a CPU. */
    private static final int CHUNKS_IN_FLIGHT_MAX = 8;

    private final HttpPeer peer;
    private final PeerContext context;

    HttpSnapshotSender(Message message, SnapshotState state, HttpPeer peer, PeerContext context) {
        super(message, state, peer);
        this.peer = peer;
        this.context = context;
    }

    @Override
    protected void send(Message snapshot, InputStream content) throws IOException, InterruptedException {
        PeerSockets sockets = context.network().sockets();
        long writeNanos = IncomingSnapshots.silenceNanos(sockets);
        HttpClientRequest request = await(connect(), writeNanos);
        boolean saved = false;
        try {
            Future<HttpClientResponse> response = request.response();
            ProtoWriter header = new ProtoWriter(1024);
            StreamEncoder.writeMessage(header, snapshot);
            await(write(request, PeerResponses.buffer(header.toBytes())), writeNanos);
            ArrayDeque<Future<Void>> inFlight = new ArrayDeque<>();
            copy(content, chunk -> {
                inFlight.add(write(request, PeerResponses.buffer(chunk)));
                if (inFlight.size() >= CHUNKS_IN_FLIGHT_MAX) {
                    await(inFlight.remove(), writeNanos);
                }
            });
            Future<String> failure = response.compose(received -> received.body()
                    .map(body -> received.statusCode() == PeerResponses.NO_CONTENT
                            ? ""
                            : received.statusCode() + " " + body.toString().strip()));
            for (Future<Void> written : inFlight) { // on a slow link, all of them together may exceed the timeout
                await(written, writeNanos);
            }
            await(onEventLoop(request::end), writeNanos);
            throwIfFailed(await(failure, sockets.atLeast(RESPONSE_NANOS)));
            saved = true;
        } finally {
            if (!saved) {
                request.reset();
            }
        }
    }

    private Future<Void> write(HttpClientRequest request, Buffer data) {
        return onEventLoop(() -> request.write(data));
    }

    /** Once the connection is closed, Vert.x 5.2 runs a write on the caller's thread, which must be the event loop. */
    private Future<Void> onEventLoop(Supplier<Future<Void>> write) {
        PeerNetwork network = context.network();
        return Future.future(promise -> network.execute(
                () -> Future.succeededFuture().compose(none -> write.get()).onComplete(promise)));
    }

    private void throwIfFailed(String failure) throws IOException {
        if (failure.contains("removed member")) {
            peer.localMemberRemoved();
        }
        if (!failure.isEmpty()) {
            throw new IOException("unexpected http status " + failure);
        }
    }

    private Future<HttpClientRequest> connect() {
        PeerNetwork network = context.network();
        String path = hasAgreedForm() ? PeerServer.AGREED_SNAPSHOT_PATH : PeerServer.SNAPSHOT_PATH;
        return Future.future(promise -> network.execute(() -> {
            PeerUrl url = peer.picker().pick();
            network.request(network.snapshots(), url, HttpMethod.POST, path)
                    .map(this::withHeaders)
                    .onFailure(failure -> peer.picker().unreachable(url))
                    .onComplete(promise);
        }));
    }

    private HttpClientRequest withHeaders(HttpClientRequest request) {
        context.identity().addTo(request.headers());
        request.exceptionHandler(failure ->
                LOG.atDebug().addKeyValue("error", failure.getMessage()).log("snapshot request failed"));
        return request.putHeader("Content-Type", "application/octet-stream").setChunked(true);
    }

    private static <T> T await(Future<T> future, long nanosMax) throws IOException, InterruptedException {
        CompletableFuture<T> result = future.toCompletionStage().toCompletableFuture();
        try {
            return result.get(nanosMax, TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(FailureText.of(cause), cause);
        } catch (TimeoutException e) {
            throw new IOException("no progress for " + TimeUnit.NANOSECONDS.toSeconds(nanosMax) + " s", e);
        }
    }
}
