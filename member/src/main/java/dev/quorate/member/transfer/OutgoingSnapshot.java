/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.schema.Buckets;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Snapshot of the store for a follower that needs truncated log entries.
 *
 * <p>The apply thread creates it, which only opens a view of storage. A follower that understands a {@link RowStream}
 * gets one. For other followers, the first transport thread that asks for length or content computes the layout of a
 * file. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class OutgoingSnapshot implements PeerTransport.SnapshotState {
    private static final Logger LOG = Logs.of(OutgoingSnapshot.class);
    private static final String CALL = "snapshot-form";
    private static final long CALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final StorageSnapshot rows;
    private final long estimatedBytes;
    private final PeerCalls calls;
    private final TransferProgress progress;
    private final SnapshotFormat format;
    private final Runnable onClose;
    private final Consumer<Throwable> onFailure;
    private @Nullable SnapshotImage image;
    private volatile TransferProgress.@Nullable Step step; // null until the receiver is known
    private volatile LongFunction<Optional<String>> refusal = receiver -> Optional.empty();
    private volatile long receiverId;
    private boolean closed;

    /**
     * Creates a snapshot.
     *
     * @param rows view of storage; closed by {@link #close}
     * @param estimatedBytes approximate size of the rows
     * @param format format of the file
     * @param calls asks the follower which form it understands
     * @param onClose called once when the snapshot is closed
     * @param onFailure called if the rows cannot be read
     */
    public OutgoingSnapshot(
            StorageSnapshot rows,
            long estimatedBytes,
            SnapshotFormat format,
            PeerCalls calls,
            TransferProgress progress,
            Runnable onClose,
            Consumer<Throwable> onFailure) {
        this.rows = rows;
        this.estimatedBytes = estimatedBytes;
        this.calls = calls;
        this.progress = progress;
        this.format = format;
        this.onClose = onClose;
        this.onFailure = onFailure;
    }

    /** Lets the transfer fail as soon as the function returns a reason for its receiver. */
    public OutgoingSnapshot abortedBy(LongFunction<Optional<String>> reason) {
        refusal = reason;
        return this;
    }

    /** Names the receiver, before the content is opened. {@link #openFor} does this too. */
    public void addressTo(long memberId) {
        receiverId = memberId;
    }

    /** Lets this member tell a leader which form of a snapshot it understands, beside etcd's. */
    public static void answerLeaders(PeerCalls calls) {
        calls.handle(CALL, request -> CompletableFuture.completedFuture(RowStream.NAME));
    }

    @Override
    public Optional<InputStream> openFor(long memberId) throws IOException {
        addressTo(memberId);
        String id = Long.toHexString(memberId);
        step = progress.begin(id, "sending a snapshot to " + id);
        return understandsRows(memberId) ? Optional.of(openRows()) : Optional.empty();
    }

    /** Opens the content as a {@link RowStream}. */
    public InputStream openRows() throws IOException {
        return counted(new EncodedRows(rows, estimatedBytes, onFailure), estimatedBytes);
    }

    private boolean understandsRows(long memberId) throws IOException {
        try {
            return calls.call(memberId, CALL, RowStream.NAME, CALL_NANOS_MAX)
                    .toCompletableFuture()
                    .get()
                    .equals(RowStream.NAME);
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (!(cause instanceof PeerCallException failure
                    && failure.reason() == PeerCallException.Reason.NOT_HANDLED)) {
                // The follower may have no room for the file and its copy. The leader tries again.
                throw new IOException(
                        "cannot ask the follower for the form of its snapshot: " + FailureText.of(cause), e);
            }
            LOG.atInfo()
                    .addKeyValue("remote-peer-id", Long.toHexString(memberId))
                    .log("the follower gets its snapshot in the format of etcd");
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("stopped", e);
        }
    }

    private InputStream counted(InputStream source, long bytes) {
        InputStream content = new FilterInputStream(source) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                Optional<String> reason = refusal.apply(receiverId);
                if (reason.isPresent()) {
                    throw new IOException(reason.get());
                }
                return in.read(target, offset, length);
            }
        };
        TransferProgress.Step sending = step;
        if (sending == null) {
            return content;
        }
        sending.expect(bytes);
        return TransferProgress.counting(content, sending::advance);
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
            return counted(image().content(), length());
        } catch (SnapshotException | StorageException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            TransferProgress.Step sending = step;
            if (sending != null) {
                sending.close();
            }
            rows.close();
            onClose.run();
        }
    }
}
