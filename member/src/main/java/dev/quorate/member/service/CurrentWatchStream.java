/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.member.access.Access;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts a watcher that names no revision only when the {@link LocalCopy} is current, and any watcher only after a
 * reload. Later requests of the stream wait for it. If it names no revision, so do later writes of the connection, or
 * the watcher could start after them. Thread-safe.
 */
final class CurrentWatchStream implements WatchStream {
    private static final CompletableFuture<Boolean> NOW = CompletableFuture.completedFuture(true);
    private static final int REQUEST_BYTES = 512;

    /** Transports keep reading requests, so beyond this size the waiting ones run on the copy as it is. */
    private static final int WAITING_BYTES_MAX = 1 << 20;

    private final WatchStream stream;
    private final LocalCopy copy;
    private final Access access;
    private final FaultHandler faults;
    private final AtomicLong waitingBytes = new AtomicLong();
    private CompletableFuture<?> last = NOW; // guarded, as the next field, by this
    private CompletableFuture<Boolean> overflow = new CompletableFuture<>();

    CurrentWatchStream(WatchStream stream, LocalCopy copy, Access access, FaultHandler faults) {
        this.stream = stream;
        this.copy = copy;
        this.access = access;
        this.faults = faults;
    }

    @Override
    public void create(WatchCreateRequest request) {
        int bytes = request.range().key().length()
                + request.range().end().length()
                + Long.BYTES * request.filters().size();
        Runnable create = () -> stream.create(request);
        Supplier<CompletableFuture<Boolean>> loaded =
                () -> access.isSetBack() ? access.afterLogin(() -> NOW).exceptionally(stuck -> false) : NOW;
        var _ = request.startRevision() == 0
                ? access.inOrder(turn -> enqueue(copy.whenCurrent(loaded), bytes, create))
                : enqueue(loaded.get(), bytes, create);
    }

    @Override
    public void cancel(long watchId) {
        var _ = enqueue(NOW, 0, () -> stream.cancel(watchId));
    }

    @Override
    public void requestProgress() {
        var _ = enqueue(NOW, 0, stream::requestProgress);
    }

    /** Runs a request after the earlier ones, and never under the lock, since it calls the callbacks of all streams. */
    private CompletableFuture<Void> enqueue(CompletableFuture<?> ready, int bytes, Runnable request) {
        CompletableFuture<Boolean> unlocked = new CompletableFuture<>();
        CompletableFuture<Boolean> limit;
        CompletableFuture<Void> done;
        synchronized (this) {
            overflow = overflow.isDone() ? new CompletableFuture<>() : overflow;
            limit = overflow;
            done = CompletableFuture.allOf(last, unlocked, CompletableFuture.anyOf(ready, limit))
                    .thenRun(faults.guard(() -> {
                        waitingBytes.addAndGet(-REQUEST_BYTES - bytes);
                        request.run();
                    }));
            last = done;
        }
        if (waitingBytes.addAndGet(REQUEST_BYTES + bytes) > WAITING_BYTES_MAX) {
            limit.complete(true);
        }
        unlocked.complete(true);
        return done;
    }

    @Override
    public @Nullable WatchResponse poll() {
        return stream.poll();
    }

    @Override
    public long nextBytes() {
        return stream.nextBytes();
    }

    @Override
    public long pauseNanos(long nowNanos) {
        return stream.pauseNanos(nowNanos);
    }

    @Override
    public void close() {
        stream.close();
    }
}
