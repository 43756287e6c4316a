/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** A snapshot that releases its view of the storage when the services stop. Thread-safe. */
final class GuestSnapshotStream implements SnapshotStream, OpenCalls.Call {
    private final SnapshotStream source;
    private final OpenCalls calls;
    private final ReentrantLock reading = new ReentrantLock();

    GuestSnapshotStream(SnapshotStream source, OpenCalls calls) {
        this.source = source;
        this.calls = calls;
    }

    @Override
    public @Nullable SnapshotResponse next() {
        reading.lock();
        try {
            if (!calls.isStopped()) {
                return source.next();
            }
            throw calls.failure();
        } catch (RuntimeException e) {
            throw calls.isStopped() ? calls.failure() : e;
        } finally {
            reading.unlock();
            if (calls.isStopped()) {
                close();
            }
        }
    }

    @Override
    public void close() {
        calls.remove(this);
        reading.lock();
        try {
            source.close();
        } finally {
            reading.unlock();
        }
    }

    /** Does not wait for a read, which may wait for the network. The reader closes the stream then. */
    @Override
    public void stop() {
        if (reading.tryLock()) {
            try {
                close();
            } finally {
                reading.unlock();
            }
        }
    }
}
