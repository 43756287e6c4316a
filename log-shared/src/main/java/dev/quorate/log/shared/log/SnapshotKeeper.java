/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.loop.Lane;
import dev.quorate.log.shared.loop.Loop;
import dev.quorate.logging.Logs;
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
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Writes, verifies and publishes snapshots, scrubs the kept ones and truncates the log, one short call at a time. */
final class SnapshotKeeper {
    static final int KEPT = 2;

    private static final Logger LOG = Logs.of(SnapshotKeeper.class);
    private static final long INTERVAL_NANOS = 5 * Loop.SECOND;
    private static final long CHECK_NANOS = 60 * Loop.SECOND;

    private enum Phase {
        SURVEY,
        SCRUB_OLDER,
        SCRUB_ALL,
        PRUNE,
        WAIT,
        WRITE,
        VERIFY
    }

    final Corruption corruption;

    private final SharedLog log;
    private final Fold fold;
    private final Replica replica;
    private final LogOptions options;
    private final Random random;
    private final Lane lane;
    private Phase phase = Phase.SURVEY;
    private Scrub scrub = Scrub.of();
    private long newestRow;
    private long olderRow;
    private long scrubbedRow; // the row of the older snapshot if its last scrub found no fault; otherwise 0
    private long prunedRow;
    private long surveyedNanos;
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

    SnapshotKeeper(SharedLog log, Fold fold, Replica replica, LogOptions options, Random random, Loop loop) {
        this.log = log;
        this.fold = fold;
        this.replica = replica;
        this.options = options;
        this.random = random;
        lane = new Lane(loop, random);
        corruption = new Corruption(loop);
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
        return phase != Phase.WAIT && phase != Phase.SCRUB_ALL && lane.failure() == null;
    }

    @Nullable
    SharedLogException trouble() {
        return lane.trouble();
    }

    /** Gives up the snapshot in progress. A later pruning deletes its parts. */
    void reset() {
        lane.discard();
        phase = Phase.SURVEY;
        scrubbedRow = 0;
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
            if ((phase == Phase.SCRUB_OLDER || phase == Phase.SCRUB_ALL) && !scrub.step(log, lane)) {
                corruption.scrubbed(scrub, phase == Phase.SCRUB_ALL);
                scrubbedRow = scrub.fault == null ? olderRow : 0;
                phase = Phase.SURVEY;
            }
            switch (phase) {
                case SURVEY -> lane.await(log.catalog(), catalog -> surveyed(catalog, now));
                case PRUNE -> prune(identity);
                case WRITE -> write(identity);
                case VERIFY -> verify(identity);
                case WAIT, SCRUB_OLDER, SCRUB_ALL -> {}
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the local store for a snapshot", e);
        }
    }

    private void surveyed(Catalog catalog, long now) {
        List<StoredSnapshot> kept = catalog.snapshots();
        Manifest newest = kept.isEmpty() ? new Manifest(0, 0, Bytes.EMPTY) : Manifest.of(kept.get(0));
        newestRow = kept.isEmpty() ? 0 : kept.get(0).position().row();
        olderRow = kept.size() < KEPT ? 0 : kept.get(1).position().row();
        boolean onlyCopy = kept.size() < KEPT && !catalog.hasOrigin(); // as after an import
        boolean miscounts = newestRow <= fold.position.row() && newest.logBytes() > fold.bytes; // bad manifest
        dueBytes =
                onlyCopy || miscounts ? 0 : newest.logBytes() + Math.max(options.snapshotBytes(), newest.sizeBytes());
        surveyedNanos = now;
        corruption.surveyed(catalog.server().identity());
        boolean deletesFallback = kept.size() + (catalog.hasOrigin() ? 1 : 0) > KEPT;
        if (corruption.isScrubDue() && !onlyCopy) {
            Position start = kept.size() < KEPT ? Position.ORIGIN : kept.get(1).position();
            scrub = new Scrub(kept.subList(0, Math.min(KEPT, kept.size())), start, fold.position.row());
            phase = Phase.SCRUB_ALL;
        } else if (deletesFallback && corruption.needsSnapshot()) {
            phase = Phase.WAIT;
        } else if (deletesFallback && scrubbedRow != olderRow) {
            scrub = Scrub.of(kept.get(1));
            phase = Phase.SCRUB_OLDER;
        } else {
            phase = Phase.PRUNE;
        }
    }

    /** Returns the first row to keep. Truncating rows that an instance has yet to apply would force it to reload. */
    private long keptRow() {
        long row = olderRow;
        for (Fold.Instance instance : fold.instances.values()) {
            row = Math.min(row, instance.row());
        }
        return row;
    }

    private void prune(String identity) {
        prunedRow = keptRow();
        lane.await(log.prune(identity, prunedRow), this::pruned, failure -> {
            corruption.pruned(failure);
            phase = Phase.WAIT;
        });
    }

    private void pruned(Pruned result) {
        if (result == Pruned.UNSAFE) {
            corruption.found("a snapshot lacks a part, or its row of the log");
        } else if (result == Pruned.ALL) {
            corruption.pruned(null);
        }
        phase = result == Pruned.SOME ? Phase.PRUNE : Phase.WAIT;
    }

    private void beginIfDue(long now) throws IOException {
        boolean due = owed > 0 || corruption.needsSnapshot() || fold.bytes >= dueBytes;
        if (due && fold.position.row() > newestRow) {
            content = Fields.prefix(fold.encode(), replica.snapshot());
            id = ((long) random.nextInt(Integer.MAX_VALUE) << 31) | random.nextInt(Integer.MAX_VALUE);
            logBytes = fold.bytes;
            sizeBytes = 0;
            position = fold.position;
            written = position;
            phase = Phase.WRITE;
            dueNanos = now + INTERVAL_NANOS * corruption.backOff();
        } else if (!due && (keptRow() > prunedRow || corruption.isScrubDue() || now - surveyedNanos >= CHECK_NANOS)) {
            phase = Phase.SURVEY; // it also finds snapshots and parts that someone has deleted
        }
    }

    private int parts() {
        return (int) (written.row() - position.row());
    }

    private void write(String identity) throws IOException {
        Bytes next = part == null ? Bytes.wrap(content.readNBytes(options.partBytes())) : part;
        if (next.isEmpty()) {
            phase = Phase.VERIFY;
            scrub = Scrub.of(uploaded());
            verify(identity);
            return;
        }
        part = next;
        lane.await(log.putPart(identity, id, parts(), next), stored -> {
            written = written.next(next);
            sizeBytes += next.length();
            part = null;
        });
    }

    private StoredSnapshot uploaded() {
        Bytes manifest = new Manifest(logBytes, sizeBytes, written.link()).encode(fold.format());
        return new StoredSnapshot(id, position, parts(), manifest);
    }

    private void verify(String identity) {
        if (scrub.fault != null) {
            ended(false);
        } else if (!scrub.step(log, lane)) {
            lane.await(log.publish(identity, uploaded()), this::ended);
        }
    }

    private void ended(boolean published) {
        if (published) {
            owed = Math.max(0, owed - 1);
            corruption.published();
            LOG.atInfo()
                    .addKeyValue("row", position.row())
                    .addKeyValue("bytes", sizeBytes)
                    .log("saved a snapshot in the database");
        } else {
            LOG.atWarn()
                    .addKeyValue("row", position.row())
                    .addKeyValue("cause", Objects.requireNonNullElse(scrub.fault, "another instance has replaced it"))
                    .log("gave up a snapshot; it is retried when due");
        }
        reset();
    }
}
