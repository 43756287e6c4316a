/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.transport.http.route.Body;
import java.util.concurrent.CompletableFuture;

/** Response with a large listing. Each piece is written when the client has read the previous one. */
final class ListingBody implements Body {
    private final EventJson json;
    private final Runnable onClose;
    private Bytes first;

    ListingBody(Bytes first, EventJson json, Runnable onClose) {
        this.first = first;
        this.json = json;
        this.onClose = onClose;
    }

    @Override
    public CompletableFuture<Bytes> next() {
        Bytes piece = first.isEmpty() ? json.next() : first;
        first = Bytes.EMPTY;
        return CompletableFuture.completedFuture(piece);
    }

    @Override
    public void close() {
        onClose.run();
    }
}
