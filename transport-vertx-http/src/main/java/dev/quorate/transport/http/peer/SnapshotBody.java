/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.transport.peer.SnapshotInputStream;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;

/** Body of a snapshot request. The event loop stops reading from the network while there is much unread data. */
final class SnapshotBody extends SnapshotInputStream {
    private static final int PAUSE_BYTES = 4 << 20;
    private static final int RESUME_BYTES = 2 << 20; // keeps the reader busy until the event loop gets a CPU

    private final HttpServerRequest request;
    private final PeerNetwork network;
    private boolean paused;

    SnapshotBody(HttpServerRequest request, PeerNetwork network) {
        this.request = request;
        this.network = network;
    }

    /** Starts to read from the network. Called on the event loop. */
    void start() {
        request.handler(this::receive);
        request.endHandler(none -> complete());
        request.exceptionHandler(failure -> abort(FailureText.of(failure)));
        request.resume();
    }

    private synchronized void receive(Buffer chunk) {
        if (chunk.length() > 0) {
            append(Bytes.wrap(chunk.getBytes()));
        }
        if (unreadBytes() >= PAUSE_BYTES && !paused) {
            paused = true;
            request.pause();
        }
    }

    @Override
    protected synchronized void chunkRead() {
        if (paused && unreadBytes() <= RESUME_BYTES) {
            paused = false;
            network.execute(request::resume);
        }
    }
}
