/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Catalog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Pruned;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLogException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Writes snapshots, reads them back, publishes them and truncates the log, with one short call at a time. */
final class SnapshotKeeper {
    private static final Logger LOG = Logs.of(SnapshotKeeper.class);
    private static final long INTERVAL_NANOS = 5 * Loop.SECOND;
    private static final long CHECK_NANOS = 60 * Loop.SECOND;
    private static final int KEPT = 2;

    private enum Phase {
        SURVEY,
        PRUNE,
        WAIT,
        WRITE,
        VERIFY
    }

    private final SharedLog log;
    private final Fold fold;
    private final Replica replica;
    private final LogOptions options;
    private final Random random;
    private final Lane lane;
    private Phase phase = Phase.SURVEY;
    private long newestRow;
    private long olderRow;
    private long prunedRow;
    private long prunedNanos;
    private long dueBytes;
    private long dueNanos;
    private int owed; // snapshots that are due regardless of the log's growth

    // The snapshot in progress.
    private InputStream content = InputStream.nullInputStream();
    private @Nullable Bytes part; // read from the content, but not stored yet
    private long id;
    private long logBytes;
    private long sizeBytes;
    private Position position = Position.ORIGIN;
    private Position written = Position.ORIGIN;
    private Position verified = Position.ORIGIN;

    SnapshotKeeper(SharedLog log, Fold fold, Replica replica, LogOptions options, Random random, Loop loop) {
        this.log = log;
        this.fold = fold;
        this.replica = replica;
        this.options = options;
        this.random = random;
        lane = new Lane(loop, random);
        dueNanos = loop.now();
    }

    /** Lets new snapshots replace all kept ones, because those may be wrong. */
    void distrustKept() {
        owed = KEPT;
    }

    boolean owesSnapshot() {
        return owed > 0;
    }

    /** Returns whether it has work that an instance should finish before it leaves. */
    boolean isBusy() {
        return phase != Phase.WAIT && lane.failure() == null;
    }

    @Nullable
    SharedLogException trouble() {
        return lane.trouble();
    }

    /** Gives up the snapshot in progress. A later pruning deletes its parts. */
    void reset() {
        lane.discard();
        phase = Phase.SURVEY;
        part = null;
        try {
            content.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void step(String identity, long now) {
        if (!lane.isFree()) {
            return;
        }
        try {
            if (phase == Phase.WAIT && now - dueNanos >= 0) {
                beginIfDue(now);
            }
            switch (phase) {
                case SURVEY -> lane.await(log.catalog(), this::surveyed);
                case PRUNE -> prune(identity, now);
                case WRITE -> write(identity);
                case VERIFY -> verify(identity);
                case WAIT -> {}
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the local store for a snapshot", e);
        }
    }

    private void surveyed(Catalog catalog) {
        List<StoredSnapshot> kept = catalog.snapshots();
        Manifest newest = kept.isEmpty() ? new Manifest(0, 0, Bytes.EMPTY) : Manifest.of(kept.get(0));
        newestRow = kept.isEmpty() ? 0 : kept.get(0).position().row();
        olderRow = kept.size() < KEPT ? 0 : kept.get(1).position().row();
        boolean onlyCopy = kept.size() < KEPT && !catalog.hasOrigin(); // as after an import
        dueBytes = onlyCopy ? 0 : newest.logBytes() + Math.max(options.snapshotBytes(), newest.sizeBytes());
        phase = Phase.PRUNE;
    }

    /** A present instance keeps its rows, since a reload would fail its writes. */
    private long keptRow() {
        long row = olderRow;
        for (Fold.Instance instance : fold.instances.values()) {
            row = Math.min(row, instance.row());
        }
        return row;
    }

    private void prune(String identity, long now) {
        prunedNanos = now;
        prunedRow = keptRow();
        lane.await(log.prune(identity, prunedRow), result -> {
            if (result == Pruned.UNSAFE) {
                LOG.warn(
                        "a snapshot in the database is incomplete, so new ones are written before the log is truncated");
                owed = Math.max(owed, 1);
            }
            phase = result == Pruned.SOME ? Phase.PRUNE : Phase.WAIT;
        });
    }

    private void beginIfDue(long now) throws IOException {
        if ((owed > 0 || fold.bytes >= dueBytes) && fold.position.row() > newestRow) {
            content = Fields.prefix(fold.encode(), replica.snapshot());
            id = ((long) random.nextInt(Integer.MAX_VALUE) << 31) | random.nextInt(Integer.MAX_VALUE);
            logBytes = fold.bytes;
            sizeBytes = 0;
            position = fold.position;
            written = position;
            verified = position;
            phase = Phase.WRITE;
            dueNanos = now + INTERVAL_NANOS;
        } else if (keptRow() > prunedRow || now - prunedNanos >= CHECK_NANOS) {
            phase = Phase.PRUNE; // it also finds snapshots that someone has deleted
        }
    }

    private int partsUpTo(Position digest) {
        return (int) (digest.row() - position.row());
    }

    private void write(String identity) throws IOException {
        Bytes next = part == null ? Bytes.wrap(content.readNBytes(options.partBytes())) : part;
        if (next.isEmpty()) {
            phase = Phase.VERIFY;
            verify(identity);
            return;
        }
        part = next;
        lane.await(log.putPart(identity, id, partsUpTo(written), next), stored -> {
            written = written.next(next);
            sizeBytes += next.length();
            part = null;
        });
    }

    private void verify(String identity) {
        if (verified.row() < written.row()) {
            lane.await(log.part(id, partsUpTo(verified)), stored -> verified = verified.next(stored));
        } else if (verified.equals(written)) {
            Bytes manifest = new Manifest(logBytes, sizeBytes, written.link()).encode(fold.format());
            lane.await(
                    log.publish(identity, new StoredSnapshot(id, position, partsUpTo(written), manifest)), this::ended);
        } else {
            ended(false);
        }
    }

    private void ended(boolean published) {
        if (published) {
            owed = Math.max(0, owed - 1);
            LOG.atInfo()
                    .addKeyValue("row", position.row())
                    .addKeyValue("bytes", sizeBytes)
                    .log("saved a snapshot in the database");
        } else {
            LOG.atWarn()
                    .addKeyValue("row", position.row())
                    .log(
                            "gave up a snapshot, because its parts were changed or the database has a newer one; it is retried when due");
        }
        reset();
    }
}
