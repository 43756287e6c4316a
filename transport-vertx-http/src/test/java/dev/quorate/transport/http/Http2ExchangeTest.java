/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpVersion;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** HTTP/2, with its own flow control. */
class Http2ExchangeTest extends HttpExchangeContract {
    /** More than all buffers between a handler and a client hold, and much less than a test sends. */
    private static final int BUFFERED_BYTES_MAX = 2 << 20;

    Http2ExchangeTest() {
        super(HttpVersion.HTTP_2);
    }

    /** Lets the single event loop of the endpoint run often enough to exceed every buffer. */
    private void runEventLoop() {
        for (int i = 0; i < 2 * BUFFERED_BYTES_MAX / PIECE_BYTES; i++) {
            HttpClientRequest request = request(otherClient, "/ping");
            Future<Buffer> body = body(request);
            request.end();
            assertThat(await(body)).hasToString("pong");
        }
    }

    @Test
    @Tag("slow")
    void streamsAsFastAsTheClientReads() {
        HttpClientResponse response = open("/stream");
        runEventLoop();

        int sent = pieces.sent.get();
        assertThat(sent * PIECE_BYTES).isBetween(1, BUFFERED_BYTES_MAX);
        assertThat(response.getHeader("Content-Type")).isEqualTo("application/json");
        pieces.countMax = 10 * sent;
        Future<Buffer> body = response.body();
        response.resume();
        assertThat(await(body).length()).isEqualTo(10 * sent * PIECE_BYTES);
        await(pieces.closed);
    }

    @Test
    void receivesABodyAsFastAsTheHandlerReads() {
        HttpClientRequest request = request("/test").setChunked(true);
        Future<Buffer> body = body(request);
        AtomicInteger sent = new AtomicInteger();
        int count = 10 * BUFFERED_BYTES_MAX / PIECE_BYTES;
        upload(request, sent, count);
        HttpRequest uploading = await(received);
        runEventLoop();

        assertThat(sent.get() * PIECE_BYTES).isBetween(1, BUFFERED_BYTES_MAX);
        uploading
                .body()
                .collect(Integer.MAX_VALUE)
                .thenAccept(all -> reply.complete(Page.ok(Page.TEXT, "got " + all.length())));
        assertThat(await(body)).hasToString("got " + count * PIECE_BYTES);
    }

    /** Writes one piece per task of the event loop, because the client learns between tasks that its queue is full. */
    private static void upload(HttpClientRequest request, AtomicInteger sent, int count) {
        if (sent.get() == count) {
            request.end();
        } else if (request.writeQueueFull()) {
            request.drainHandler(drained -> upload(request, sent, count));
        } else {
            sent.incrementAndGet();
            request.write(Buffer.buffer(new byte[PIECE_BYTES]))
                    .onSuccess(written -> vertx().runOnContext(next -> upload(request, sent, count)));
        }
    }
}
