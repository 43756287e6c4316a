/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.digest.Quarantine;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.transfer.OpenSnapshots;
import dev.quorate.member.transfer.SnapshotView;
import dev.quorate.member.transfer.VerifiedSnapshots;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.schema.Buckets;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Streams snapshots of the store to clients. Reads from a view of storage, so it does not delay the apply thread.
 * Thread-safe.
 */
final class SnapshotSender {
    private static final Logger LOG = Logs.of(SnapshotSender.class);

    /** Same size as in etcd, so that a client with a small limit for messages can save a snapshot. */
    private static final int CHUNK_BYTES = 32 << 10;

    private final MvccStore store;
    private final OpenSnapshots openSnapshots;
    private final @Nullable SnapshotFormat format;
    private final LinearizableReads reads;
    private final Quarantine quarantine;
    private final Clock clock;
    private final Metrics.Histogram seconds;

    SnapshotSender(MemberState state, Replication replication, Environment environment) {
        this.store = state.store();
        this.openSnapshots = state.openSnapshots();
        this.reads = replication.reads();
        this.quarantine = replication.quarantine();
        this.format = environment.snapshots();
        this.clock = environment.clock();
        this.seconds = environment
                .metrics()
                .histogram(
                        "etcd_disk_backend_snapshot_duration_seconds",
                        "The latency distribution of backend snapshots.",
                        Metrics.exponentialBuckets(0.01, 2, 17));
    }

    CompletableFuture<SnapshotStream> open() {
        SnapshotFormat known = format;
        if (known == null) {
            return CompletableFuture.failedFuture(new UnsupportedOperationException(
                    "no snapshot format is on the class path: add quorate-storage-bbolt"));
        }
        return reads.runMaintenance(() -> open(known));
    }

    private void requireNoVerdict() {
        quarantine.refusal().ifPresent(reason -> {
            throw new EtcdException(StatusCode.FAILED_PRECONDITION, reason);
        });
    }

    private SnapshotStream open(SnapshotFormat known) {
        requireNoVerdict();
        StorageSnapshot state = store.snapshot();
        Runnable onClose = openSnapshots.add("a client or a backup"); // before the layout, which reads all rows
        try {
            return new ImageStream(state, known.image(state, Buckets.ALL), onClose);
        } catch (RuntimeException e) {
            onClose.run();
            state.close();
            throw e;
        }
    }

    /** Stream of one snapshot. */
    private final class ImageStream implements SnapshotView {
        private final StorageSnapshot state;
        private final Runnable onClose;
        private final InputStream content;
        private final MessageDigest digest = VerifiedSnapshots.sha256();
        private final String version;
        private final long totalBytes;
        private final long startNanos = clock.monotonicNanos();
        private long remainingBytes;
        private boolean hashed;
        private boolean closed;

        ImageStream(StorageSnapshot state, SnapshotImage image, Runnable onClose) {
            this.onClose = onClose;
            this.state = state;
            Bytes storageVersion = state.get(Buckets.META, Buckets.STORAGE_VERSION);
            version = storageVersion == null ? "" : storageVersion.toUtf8();
            totalBytes = image.sizeBytes();
            remainingBytes = totalBytes;
            content = image.content();
            LOG.atInfo()
                    .addKeyValue("total-bytes", totalBytes)
                    .addKeyValue("storage-version", version)
                    .log("sending database snapshot to client");
        }

        @Override
        public StorageReader rows() {
            return state;
        }

        @Override
        public @Nullable SnapshotResponse next() {
            if (remainingBytes > 0) {
                return nextChunk();
            }
            if (hashed) {
                return null;
            }
            requireNoVerdict(); // without its hash, no client keeps the file
            hashed = true;
            Bytes hash = Bytes.wrap(digest.digest());
            LOG.atInfo()
                    .addKeyValue("total-bytes", totalBytes)
                    .addKeyValue("checksum-size", hash.length())
                    .log("sending database sha256 checksum to client");
            return new SnapshotResponse(0, hash, version);
        }

        private SnapshotResponse nextChunk() {
            byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, remainingBytes)];
            int filled;
            try {
                filled = content.readNBytes(chunk, 0, chunk.length);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (filled < chunk.length) {
                throw new IllegalStateException("the snapshot is truncated: " + remainingBytes + " bytes are missing");
            }
            digest.update(chunk);
            remainingBytes -= chunk.length;
            return new SnapshotResponse(remainingBytes, Bytes.wrap(chunk), version);
        }

        @Override
        public void close() {
            if (closed) {
                return;
            }
            closed = true;
            try (state) {
                content.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                onClose.run();
            }
            long tookNanos = clock.monotonicNanos() - startNanos;
            seconds.observe((double) tookNanos / TimeUnit.SECONDS.toNanos(1));
            if (hashed) {
                LOG.atInfo()
                        .addKeyValue("total-bytes", totalBytes)
                        .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(tookNanos) + "ms")
                        .addKeyValue("storage-version", version)
                        .log("successfully sent database snapshot to client");
            } else {
                LOG.atWarn()
                        .addKeyValue("total-bytes", totalBytes)
                        .addKeyValue("remaining-bytes", remainingBytes)
                        .log("client closed the database snapshot before its end");
            }
        }
    }
}
