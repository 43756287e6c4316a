/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.Outbox;
import dev.quorate.keys.v2.Action;
import dev.quorate.keys.v2.KeyEvent;
import dev.quorate.keys.v2.Node;
import dev.quorate.keys.v2.NodeWatch;
import dev.quorate.transport.http.route.Body;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Response to a watcher: one event, or all of them if the client has asked for a stream. */
final class EventBody implements Body {
    private final NodeWatch watch;
    private final boolean stream;
    private final StoreStats stats;
    private final LongSupplier wallMillis;
    private final AtomicBoolean closed = new AtomicBoolean();
    private @Nullable Outbox outbox;
    private boolean ended;

    EventBody(NodeWatch watch, boolean stream, StoreStats stats, LongSupplier wallMillis) {
        this.watch = watch;
        this.stream = stream;
        this.stats = stats;
        this.wallMillis = wallMillis;
        stats.watcherAdded();
    }

    /** As in etcd, the response ends when the watch fails. The next request of the client then gets the error. */
    @Override
    public CompletableFuture<Bytes> next() {
        if (ended) {
            return CompletableFuture.completedFuture(Bytes.EMPTY);
        }
        ended = !stream;
        return watch.next()
                .thenCompose(this::whenRoom)
                .thenApply(event -> {
                    if (event.action() == Action.EXPIRE) {
                        stats.countExpiration();
                    }
                    return new EventJson(event, true, wallMillis.getAsLong()).next();
                })
                .exceptionally(failure -> Bytes.EMPTY);
    }

    @Override
    public void pace(Supplier<Outbox> supplier) {
        outbox = supplier.get();
    }

    private CompletableFuture<KeyEvent> whenRoom(KeyEvent event) {
        return outbox == null
                ? CompletableFuture.completedFuture(event)
                : outbox.whenAdded(sizeOf(event.node()) + sizeOf(event.prevNode()))
                        .thenApply(added -> event);
    }

    private static long sizeOf(@Nullable Node node) {
        return node == null
                ? 0
                : node.key().length()
                        + (node.value() == null ? 0L : node.value().length());
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            stats.watcherRemoved();
            watch.close();
        }
    }
}
