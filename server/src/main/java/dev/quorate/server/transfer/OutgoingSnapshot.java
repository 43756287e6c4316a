/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.transfer;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot of the store for a follower that needs truncated log entries.
 *
 * <p>The apply thread creates it, which only opens a view of storage. The first transport thread that asks for length
 * or content computes the layout of the file. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class OutgoingSnapshot implements PeerTransport.SnapshotState {
    private final StorageSnapshot rows;
    private final SnapshotFormat format;
    private final Runnable onClose;
    private final Consumer<Throwable> onFailure;
    private @Nullable SnapshotImage image;
    private boolean closed;

    /**
     * Creates a snapshot.
     *
     * @param rows view of storage; closed by {@link #close}
     * @param format format of the file
     * @param onClose called once when the snapshot is closed
     * @param onFailure called if the layout, which reads all rows, fails
     */
    public OutgoingSnapshot(
            StorageSnapshot rows, SnapshotFormat format, Runnable onClose, Consumer<Throwable> onFailure) {
        this.rows = rows;
        this.format = format;
        this.onClose = onClose;
        this.onFailure = onFailure;
    }

    private synchronized SnapshotImage image() {
        SnapshotImage laidOut = image;
        if (laidOut == null) {
            try {
                laidOut = format.image(rows, Buckets.ALL);
            } catch (RuntimeException e) {
                onFailure.accept(e);
                throw e;
            }
            image = laidOut;
        }
        return laidOut;
    }

    @Override
    public long length() {
        return image().sizeBytes();
    }

    @Override
    public InputStream open() throws IOException {
        try {
            return image().content();
        } catch (SnapshotException | StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            rows.close();
            onClose.run();
        }
    }
}
