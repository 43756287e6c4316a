/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.logging.Logs;
import dev.quorate.member.digest.Verdict;
import dev.quorate.member.transfer.SnapshotView;
import dev.quorate.server.feature.backup.BackupRetention.Plan;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes one full backup and its record.
 *
 * <p>One worker at a time calls {@link #write}. One lock guards all mutable state. It is held while the member's
 * storage is read, but not while the location is written, so a location that hangs cannot delay a stop.
 */
final class BackupWriter {
    private static final Logger LOG = Logs.of(BackupWriter.class);

    private final BackupHost host;
    private final BackupCatalog catalog;
    private final BackupPruner pruner;
    private final LongUnaryOperator entryHashes;
    private final ReentrantLock reading = new ReentrantLock(true); // fair, so that a stop does not wait for all chunks
    private @Nullable SnapshotStream snapshot; // of the backup in progress
    private boolean closed;

    /** A backup that is complete. */
    record Written(String name, long millis, long bytes) {}

    /** @param entryHashes returns the hash of the applied entry at an index; 0 if it is not known */
    BackupWriter(BackupHost host, BackupCatalog catalog, BackupPruner pruner, LongUnaryOperator entryHashes) {
        this.host = host;
        this.catalog = catalog;
        this.pruner = pruner;
        this.entryHashes = entryHashes;
    }

    /** Writes a backup. Fails if this member loses the leadership or is outvoted meanwhile. */
    Written write(Timeline timeline) throws IOException {
        LOG.info("saving a backup");
        long lastVerdict = host.cluster().verdicts().stream()
                .mapToLong(Verdict::last)
                .max()
                .orElse(0);
        BackupOrigin.Writer self = new BackupOrigin.Writer(
                host.cluster().memberId(), lastVerdict, false, host.cluster().lifts());
        Draft draft = new Draft();
        String name = putWithinSpace(timeline.id(), draft);
        BackupOrigin origin =
                new BackupOrigin(timeline, host.cluster().owner(), draft.millis, true, draft.entryHash, self);
        try {
            if (draft.content == null) {
                catalog.addRecord(name, origin);
            } else {
                catalog.addRecord(name, draft.content.withChecksum(draft.lastChunk), origin);
            }
        } catch (IOException | RuntimeException e) {
            try {
                catalog.deleteUnlessRecorded(name); // otherwise each retry would leave another backup
            } catch (IOException refused) {
                e.addSuppressed(refused);
            }
            throw e;
        }
        return new Written(name, draft.millis, draft.bytes);
    }

    /** If space is short, applies the retention once, and then deletes the oldest parts of the archived log. */
    private String putWithinSpace(TimelineId timeline, Draft draft) throws IOException {
        Plan plan = null;
        while (true) {
            try {
                return catalog.store.put(BackupName.from(host.clock().wallMillis()), draft);
            } catch (FullException e) {
                boolean retried = plan != null;
                plan = plan == null ? pruner.prune(host.retention().withoutExtras(), catalog.listAfresh(), "") : plan;
                if ((retried || plan.expired().isEmpty())
                        && !pruner.dropOldestLog(timeline, catalog.listWithoutLog())) {
                    throw new IOException(e.getMessage() + ". Enlarge the volume, or lower --backup-retention"
                            + (plan.kept().isEmpty()
                                    ? ""
                                    : ". The retention never deletes " + pruner.names(plan.kept())));
                }
            }
        }
    }

    /** The backup in progress. Confined to the worker. */
    private final class Draft implements Content {
        private @Nullable BackupContent content; // null if the snapshot hides its rows, so that the file has to be read
        private long entryHash;
        private long millis;
        private long bytes;
        private long totalBytes;
        private Bytes lastChunk = Bytes.EMPTY;

        @Override
        public void writeTo(OutputStream out) throws IOException {
            bytes = 0;
            try {
                for (SnapshotResponse chunk = nextChunk(this); chunk != null; chunk = nextChunk(this)) {
                    if (bytes == 0) {
                        totalBytes = chunk.blob().length() + chunk.remainingBytes();
                        catalog.store.requireSpace(totalBytes);
                    }
                    lastChunk = chunk.blob();
                    lastChunk.writeTo(out);
                    bytes += lastChunk.length();
                }
            } finally {
                closeSnapshot();
            }
        }

        @Override
        public long expectedBytes() {
            return totalBytes;
        }
    }

    private @Nullable SnapshotResponse nextChunk(Draft draft) throws IOException {
        reading.lock();
        try {
            if (closed || !host.cluster().isLeader()) {
                throw new IOException("the member is no longer the leader, or is shutting down");
            } else if (host.cluster().isOutvoted()) {
                throw new IOException("the member was outvoted during the backup");
            } else if (snapshot == null) {
                snapshot = host.cluster().snapshot();
                draft.millis = host.clock().wallMillis(); // read afterwards, so that the backup has no later write
                draft.content = snapshot instanceof SnapshotView view ? BackupContent.of(view.rows()) : null;
                draft.entryHash = draft.content == null
                        ? 0
                        : entryHashes.applyAsLong(draft.content.position().index());
            }
            return snapshot.next();
        } finally {
            reading.unlock();
        }
    }

    private void closeSnapshot() {
        reading.lock();
        try {
            SnapshotStream open = snapshot;
            snapshot = null;
            if (open != null) {
                open.close();
            }
        } finally {
            reading.unlock();
        }
    }

    /** Cancels a backup in progress. When this method returns, the storage of the member is no longer read. */
    void close() {
        reading.lock();
        try {
            closed = true;
            closeSnapshot();
        } finally {
            reading.unlock();
        }
    }
}
