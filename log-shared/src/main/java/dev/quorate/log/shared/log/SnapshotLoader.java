/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.shared.loop.Lane;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Catalog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Server;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import dev.quorate.raft.spi.SharedLogException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Replaces the local state by the newest intact snapshot. That state may be the last good copy, so nothing changes
 * until the snapshot is verified, and also the rows that would be applied again.
 */
final class SnapshotLoader {
    private static final Logger LOG = Logs.of(SnapshotLoader.class);
    /** After a failure, this many polls of an unchanged catalog precede the next download. They take about 10 s. */
    private static final int IDLE_POLLS = 20;

    interface Host {
        /** Called before the download of a state. May throw a {@link SharedLogException}. */
        void loading(Server server);

        /** Called when a snapshot has replaced the state that had this revision. */
        void loaded(long formerRevision, boolean skippedCorrupt);
    }

    private final SharedLog log;
    private final Fold fold;
    private final Replica replica;
    private final Spool spool;
    private final Host host;
    private final byte[] emptyStore;
    private final Set<Long> failed = new HashSet<>();
    private @Nullable StoredSnapshot snapshot;
    private Position digest = Position.ORIGIN;
    private int nextPart;
    private boolean skipped;
    private boolean installed;
    private @Nullable Scrub replay;
    private @Nullable SharedLogException failure;
    private List<StoredSnapshot> listed = List.of();
    private int idlePolls;
    private String unreadable = ""; // the database's last error, as the end of a message

    /** The fold and the replica are still empty. */
    SnapshotLoader(SharedLog log, Fold fold, Replica replica, Spool spool, Host host) {
        this.log = log;
        this.fold = fold;
        this.replica = replica;
        this.spool = spool;
        this.host = host;
        try (InputStream content = Fields.prefix(fold.encode(), replica.snapshot())) {
            emptyStore = content.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns why the last attempt has failed, or null. */
    @Nullable
    SharedLogException failure() {
        return failure;
    }

    void step(Lane lane) {
        if (replay != null) {
            if (replay.step(log, lane)) {
                return;
            }
            String fault = replay.fault;
            replay = null;
            if (fault != null) {
                giveUp(fault);
            } else if (snapshot == null) {
                lane.await(CompletableFuture.completedFuture(new ByteArrayInputStream(emptyStore)), this::install);
                return;
            }
        }
        StoredSnapshot chosen = snapshot;
        if (chosen == null) {
            lane.await(log.catalog(), this::choose);
        } else {
            lane.await(log.part(chosen.id(), nextPart), part -> take(chosen, part), cause -> {
                unreadable = ": " + cause;
                take(chosen, Bytes.EMPTY);
            });
        }
    }

    private void choose(Catalog catalog) {
        if (failure != null && listed.equals(catalog.snapshots()) && idlePolls-- > 0) {
            throw failure;
        }
        idlePolls = 0;
        listed = catalog.snapshots();
        skipped = false;
        for (StoredSnapshot one : catalog.snapshots()) {
            if (failed.contains(one.id())) { // a snapshot that was merely pruned is not listed any more
                skipped = true;
                continue;
            }
            // A store may exceed its quota somewhat.
            requireCapacity(replica, "the store has", Manifest.of(one).sizeBytes(), 2);
            begin(catalog, one.position());
            snapshot = one;
            digest = one.position();
            nextPart = 0;
            return;
        }
        if (catalog.hasOrigin()) {
            begin(catalog, Position.ORIGIN);
        } else {
            giveUp("the log is truncated, and the database has no intact snapshot from which it continues"
                    + unreadable);
        }
    }

    private void begin(Catalog catalog, Position position) {
        host.loading(catalog.server());
        replay = new Scrub(List.of(), position, installed ? fold.position.row() + 1 : 0);
    }

    private void giveUp(String cause) {
        failure = Batch.corrupt(cause);
        idlePolls = IDLE_POLLS;
        snapshot = null;
        failed.clear();
    }

    /** Throws unless the instance can hold the quota or, if that is a small default, the current data. */
    void requireQuota(long quota) {
        if (replica.limits().configured() != 0 || quota > Replica.MEMORY_QUOTA_BYTES) {
            requireCapacity(replica, "the quota of the store has", quota, 1);
        } else if (quota > replica.limits().capacity()) {
            // The last writes to a full store exceed its quota, and deletions add to that until they are compacted.
            // The tolerance is small if a lower quota would stop the writes of other instances.
            boolean lowers =
                    !fold.instances.isEmpty() && fold.quota() > replica.limits().capacity();
            requireCapacity(replica, "the store has", replica.sizeBytes(), lowers ? 1.25 : 2);
        }
    }

    private static void requireCapacity(Replica replica, String subject, long bytes, double tolerance) {
        long capacity = replica.limits().capacity();
        if ((long) (bytes / tolerance) > capacity) {
            throw new IllegalArgumentException(
                    subject + (bytes == Long.MAX_VALUE ? " no limit" : " " + bytes + " bytes")
                            + ", but the memory of this instance holds only " + capacity
                            + " bytes: raise the heap size, choose a storage engine on disk with --storage, or set a smaller --quota-backend-bytes that the data fits");
        }
    }

    private void take(StoredSnapshot chosen, Bytes part) {
        try {
            spool.add(part);
            digest = digest.next(part);
            if (++nextPart < chosen.parts() && !part.isEmpty()) {
                return;
            }
            snapshot = null;
            if (digest.link().equals(Manifest.of(chosen).digest())) {
                install(spool.open());
            } else {
                failed.add(chosen.id());
            }
            spool.clear();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot keep a downloaded snapshot", e);
        }
    }

    private void install(InputStream content) {
        long formerRevision = replica.revision();
        try (content) {
            fold.restore(Fields.readPrefix(content));
            replica.install(fold.index, fold.term, content);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot install a snapshot", e);
        }
        failed.clear();
        failure = null;
        installed = true;
        if (skipped) {
            LOG.warn(
                    "skipped a corrupt snapshot in the database, and applies the log from an earlier state{}",
                    unreadable);
        }
        unreadable = "";
        LOG.atInfo().addKeyValue("row", fold.position.row()).log("loaded the store from the database");
        host.loaded(formerRevision, skipped);
    }
}
