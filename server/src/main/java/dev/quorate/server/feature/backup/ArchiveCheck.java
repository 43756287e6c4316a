/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.server.feature.backup.ArchiveState.Chain;
import dev.quorate.server.feature.backup.ArchiveState.End;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.segment.Writes;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Compares the archive in the location with the member's log, to find where the archive continues. Blocks. Stateless.
 */
record ArchiveCheck(BackupCatalog catalog, BackedUpCluster cluster, LogSource source) {
    private static final Logger LOG = Logs.of(ArchiveCheck.class);
    private static final long SEGMENT_BYTES_MAX = 4 << 20;
    private static final int SCANNED_ENTRIES_MAX = 1000;

    /**
     * Where the archive continues, and whether a restore can get there.
     *
     * @param gaps the first entry of each range that the archive will never have; a full backup may lie between two
     */
    record Found(End end, Chain chain, List<Long> gaps) {}

    /**
     * Finds the end of the archive, and checks that it has no gap since the last full backup.
     *
     * @return empty if another log has archived entries under this timeline
     */
    Optional<Found> find(TimelineId timeline, List<Entry> backups) throws IOException {
        List<Entry> bases = BackupCatalog.basesOf(backups, timeline);
        if (bases.isEmpty()) {
            return Optional.of(fromNow(timeline));
        }
        Entry base = bases.get(0);
        List<SegmentName> log = catalog.log(timeline, base.index());
        List<SegmentName> chain = SegmentName.chain(log, base.index());
        Chain state = Chain.COMPLETE;
        LogLink link = base.link();
        LogMark mark = base.mark();
        try {
            if (!chain.isEmpty()) {
                SegmentName name = chain.getLast();
                link = new LogLink(name.last(), name.term(), 0);
                Segment last = catalog.read(name);
                link = last.link(name.last());
                mark = last.lastMark();
            }
            catalog.store.get(base.name()).close(); // fails if this member cannot decrypt the backup
        } catch (TransientException e) {
            throw e; // a full backup would displace an older one for nothing
        } catch (IOException e) {
            state = Chain.BROKEN;
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot read the archive; writing a full backup");
        }
        if (isOfAnotherLog(link)) {
            return Optional.empty();
        } else if (!log.isEmpty() && log.getLast().last() > link.index()) {
            LOG.atWarn().addKeyValue("index", link.index() + 1).log("the log archive lacks an entry; repairing it");
        }
        End end = new End(timeline, link.index(), link.hash(), mark);
        List<Long> gaps = new ArrayList<>();
        // The entries before a backup are archived too, so that each moment can be restored.
        for (End hole : log.isEmpty() ? holes(timeline, bases) : List.<End>of()) {
            if (hasEntriesAfter(hole.index())) {
                return Optional.of(new Found(hole.index() < end.index() ? hole : end, state, gaps));
            } else if (hole.index() < end.index()) {
                gaps.add(hole.index() + 1);
            }
        }
        if (hasEntriesAfter(end.index())) {
            return Optional.of(new Found(end, state, gaps));
        }
        gaps.add(end.index() + 1);
        return Optional.of(afterGaps(timeline, gaps));
    }

    /**
     * Returns whether the location shows that a timeline may be outdated, or shared with a copy of this cluster. Only
     * the agreement of the members can then decide.
     */
    boolean isInDoubt(Timeline timeline, List<Entry> backups) throws IOException {
        return catalog.lastSerial(backups, timeline) > timeline.serial()
                || Stream.concat(BackupCatalog.records(backups).stream(), catalog.timelineRecords().stream())
                        .flatMap(record -> Stream.ofNullable(record.origin()))
                        .anyMatch(origin -> origin.timeline().ancestry().descendsFrom(timeline.id())
                                && origin.owner().matches(cluster.owner()));
    }

    /**
     * Returns a state for the {@link BackupLag}: the given one, or the applied one if no client has written since.
     *
     * @param restorable the latest state of the timeline that a location has
     */
    LogMark forLag(Timeline timeline, Optional<LogMark> restorable) {
        LogMark applied = source.mark();
        LogMark state = restorable.orElse(new LogMark(0, 0, timeline.ancestry().beganMillis()));
        return applied.index() >= state.index() && !hasWrite(state.index(), applied.index()) ? applied : state;
    }

    /**
     * Returns whether a client may have written between two entries.
     *
     * @param after 0 to ask for all entries that the WAL has
     */
    boolean hasWrite(long after, long last) {
        for (long index = last; index > after; index--) {
            Slice entry =
                    last - index < SCANNED_ENTRIES_MAX ? read(index, index).orElse(null) : null;
            if (entry == null) {
                return after > 0 || index == last || last - index >= SCANNED_ENTRIES_MAX;
            } else if (Writes.isWrite(entry.entries().get(0))) {
                return true;
            }
        }
        return false;
    }

    /** Gives up entries that this member has deleted, or has received only as a snapshot. */
    Found afterGaps(TimelineId timeline, List<Long> gaps) {
        return new Found(fromNow(timeline).end(), Chain.BROKEN, gaps);
    }

    /** Returns an archive that begins at the last applied entry, and so needs a full backup. */
    Found fromNow(TimelineId timeline) {
        LogMark now = source.mark();
        return new Found(new End(timeline, now.index(), 0, now), Chain.BROKEN, List.of());
    }

    /** Returns the end of the segments, and each backup between it and the latest one, the earliest first. */
    private List<End> holes(TimelineId timeline, List<Entry> bases) throws IOException {
        List<End> holes = new ArrayList<>();
        long next = bases.get(0).index();
        for (Entry base : bases) {
            if (base.index() == next) {
                continue;
            }
            List<SegmentName> log = catalog.log(timeline, base.index());
            List<SegmentName> chain = SegmentName.chain(log, base.index());
            long reached = chain.isEmpty() ? base.index() : chain.getLast().last();
            if (reached < next || holes.isEmpty()) {
                holes.add(0, new End(timeline, reached, 0, base.mark()));
            }
            if (!log.isEmpty()) {
                break;
            }
            next = base.index();
        }
        return holes;
    }

    private boolean hasEntriesAfter(long index) {
        return index >= source.reader().durableIndex()
                || read(index + 1, index + 1).isPresent();
    }

    private boolean isOfAnotherLog(LogLink link) throws IOException {
        if (link.index()
                > source.mark().index()) { // a later leader may have archived entries that are not applied here
            cluster.catchUp();
            if (!cluster.isLeader()) {
                throw new IOException("the member is no longer the leader");
            } else if (link.index() > source.mark().index()) {
                return true;
            }
        }
        long hash = hashOf(link.index());
        long term = source.reader().term(link.index());
        return term > 0 && link.contradicts(new LogLink(link.index(), term, hash));
    }

    /** Returns the hash of an applied entry; 0 if the WAL does not have it. */
    long hashOf(long index) {
        return read(index, index)
                .map(slice -> LogLink.of(slice.entries().get(0)).hash())
                .orElse(0L);
    }

    /** Reads the entries for one segment. Returns empty if the WAL does not have the first of them. */
    Optional<Slice> read(long first, long last) {
        try {
            return first < 1 || last > source.reader().durableIndex()
                    ? Optional.empty()
                    : source.reader().read(first, last, SEGMENT_BYTES_MAX);
        } catch (UncheckedIOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot read the WAL for the log archive");
            return Optional.empty();
        }
    }
}
