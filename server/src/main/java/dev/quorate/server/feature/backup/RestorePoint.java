/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.spi.Entry;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A state that can be restored: a full backup, and the archived entries after it. It gives that state or fails, and
 * never an older one. All methods block, and throw {@link SnapshotException} with the remedy. Immutable.
 */
@API(status = API.Status.INTERNAL)
public final class RestorePoint {
    static final String IF_DAMAGED = ". Move it away, with its record, to restore an older backup. That loses the later"
            + " writes, unless the log is archived";

    private static final long NO_LIMIT = Long.MAX_VALUE;

    private final BackupCatalog catalog;
    private final BackupCatalog.Entry base;
    private final BackupCatalog.Entry nearest; // the base, or the outvoted member's backup that it replaces
    private final List<SegmentName> chain;
    private final long lastIndex;
    private final long revisionMax;

    private RestorePoint(
            BackupCatalog catalog,
            BackupCatalog.Entry base,
            List<SegmentName> chain,
            long lastIndex,
            long revisionMax) {
        this(catalog, base, base, chain, lastIndex, revisionMax);
    }

    private RestorePoint(
            BackupCatalog catalog,
            BackupCatalog.Entry base,
            BackupCatalog.Entry nearest,
            List<SegmentName> chain,
            long lastIndex,
            long revisionMax) {
        this.nearest = nearest;
        this.catalog = catalog;
        this.base = base;
        this.chain = chain;
        this.lastIndex = lastIndex;
        this.revisionMax = revisionMax;
    }

    /** Returns the state after an entry, given the segments of the backup's timeline. */
    static RestorePoint atIndex(BackupCatalog catalog, BackupCatalog.Entry base, List<SegmentName> log, long index) {
        RestorePoint point = new RestorePoint(catalog, base, SegmentName.chain(log, base.index()), index, NO_LIMIT);
        if (point.chainEnd() < index) {
            throw point.gap(log);
        }
        return point;
    }

    /** Returns the state at a revision that the backup or its segments reach. */
    static RestorePoint atRevision(
            BackupCatalog catalog, BackupCatalog.Entry base, List<SegmentName> log, long revision) {
        return new RestorePoint(catalog, base, SegmentName.chain(log, base.index()), NO_LIMIT, revision);
    }

    /** Returns this state from the backup of a member that was not outvoted, if the log allows that. */
    RestorePoint avoidingOutvoted(List<BackupCatalog.Entry> backups, List<SegmentName> log) {
        BackupCatalog.Entry source = BackupCatalog.sourceOf(base, backups, log);
        return new RestorePoint(catalog, source, base, SegmentName.chain(log, source.index()), lastIndex, revisionMax);
    }

    /** Returns whether this state has the data of an outvoted member. */
    public boolean isOutvoted() {
        return base.isOutvoted();
    }

    /** Returns a warning if this restore uses, or bypasses, a backup that an outvoted member has written. */
    public Optional<String> warning() {
        return Optional.of(nearest)
                .filter(BackupCatalog.Entry::isOutvoted)
                .map(backup -> backup.latest().describeOutvoted()
                        + (isOutvoted()
                                ? ", and no other backup leads to this state"
                                : ", so the log is replayed on " + backup()
                                        + " instead. To restore its data anyway, stop the members and delete "
                                        + catalog.store.locate(BackupName.markerOf(backup.name()))));
    }

    private long chainEnd() {
        return chain.isEmpty() ? base.index() : chain.getLast().last();
    }

    /** Returns where a person finds the full backup. */
    public String backup() {
        return catalog.store.locate(base.name());
    }

    public TimelineId timelineId() {
        return base.latest().timelineId();
    }

    /** Returns the state of the full backup. */
    public LogMark start() {
        return base.mark();
    }

    /** Returns how many entries a replay applies at most. */
    public long entriesMax() {
        long end = base.index();
        for (int i = 0;
                i < chain.size()
                        && (i == 0 ? start().revision() : chain.get(i - 1).revision()) < revisionMax;
                i++) {
            end = chain.get(i).last();
        }
        return Math.min(end, lastIndex) - base.index();
    }

    /** Writes the full backup to a new file, and verifies it. */
    public void download(Path file, LongConsumer progress) {
        try {
            catalog.context.retry(() -> {
                DurableFiles.write(file, out -> catalog.store.copy(base.name(), base.checksum(), out, progress));
                return file;
            });
        } catch (IOException e) {
            throw new SnapshotException(
                    "cannot copy " + backup() + " to " + file + ": " + RestoreContext.explain(e, IF_DAMAGED), e);
        }
    }

    /**
     * Opens the verified full backup.
     *
     * @param scratch a new file that may receive a download; the caller deletes it
     */
    public SnapshotFile open(SnapshotFormat format, Path scratch, LongConsumer progress) {
        try {
            return catalog.context.retry(
                    () -> catalog.store.open(base.name(), base.checksum(), format, scratch, progress));
        } catch (IOException e) {
            throw new SnapshotException("cannot restore " + backup() + ": " + RestoreContext.explain(e, IF_DAMAGED), e);
        }
    }

    /** Reads the segments, and checks that each continues the one before. Reports how many entries it has read. */
    void verifyLog(LongConsumer progress) {
        scan(segment -> {
            progress.accept(segment.lastIndex() - base.index());
            return true;
        });
    }

    /** Passes the segments to a reader as long as it returns true, and checks that each continues the one before. */
    void scan(Predicate<Segment> reader) {
        LogLink end = base.link();
        SegmentReader segments = new SegmentReader(catalog, chain);
        for (int i = 0; i < chain.size() && end.index() < lastIndex; i++) {
            Segment segment = readAfter(segments, i, end);
            if (!reader.test(segment)) {
                return;
            }
            end = segment.link(segment.lastIndex());
        }
    }

    /**
     * Applies the entries after the full backup.
     *
     * @param store applies entries, and returns its revision
     * @return the state that was reached, with the first time at which a leader has observed it or a later one
     */
    public LogMark replay(ToLongFunction<List<Entry>> store) {
        LogMark state = base.mark();
        LogLink end = base.link();
        SegmentReader segments = new SegmentReader(catalog, chain);
        for (int i = 0; i < chain.size() && state.index() < lastIndex && state.revision() < revisionMax; i++) {
            Segment segment = readAfter(segments, i, end);
            for (LogMark mark : segment.marks()) {
                LogMark before = state;
                boolean binding = isBinding(segment, mark);
                long limit = binding && mark.revision() == revisionMax ? NO_LIMIT : revisionMax;
                state = apply(segment, state, mark.index(), limit, store);
                if (binding && state.index() == mark.index() && state.revision() != mark.revision()) {
                    throw unusable(
                            i,
                            "entry " + mark.index() + " gives the revision " + state.revision() + ", but gave "
                                    + mark.revision() + " in the cluster");
                } else if (state.index() > before.index()) {
                    state = new LogMark(state.index(), state.revision(), mark.millis());
                }
            }
            state = apply(segment, state, segment.lastIndex(), revisionMax, store);
            end = segment.link(segment.lastIndex());
        }
        if (revisionMax != NO_LIMIT && state.revision() != revisionMax) {
            throw new SnapshotException(
                    "the archive ends at revision " + state.revision() + ", before " + revisionMax, null);
        }
        return state;
    }

    /** Returns whether a replay must match a mark's revision. An outvoted member's revisions may be wrong. */
    private boolean isBinding(Segment segment, LogMark mark) {
        long observer = mark.index() > segment.previous().index() ? segment.writer() : 0;
        return !isOutvoted() && catalog.markersOf(segment.timeline(), observer).isEmpty();
    }

    /** An entry raises the revision by at most one. */
    private LogMark apply(
            Segment segment, LogMark from, long upTo, long revisionLimit, ToLongFunction<List<Entry>> store) {
        long index = from.index();
        long revision = from.revision();
        while (index < Math.min(upTo, lastIndex) && revision < revisionLimit) {
            long count = Math.min(Math.min(upTo, lastIndex) - index, revisionLimit - revision);
            revision = store.applyAsLong(segment.entries(index, index + count));
            index += count;
        }
        return new LogMark(index, revision, from.millis());
    }

    private Segment readAfter(SegmentReader segments, int position, LogLink end) {
        Segment segment;
        try {
            segment = segments.next();
        } catch (IOException e) {
            throw failure(position, RestoreContext.explain(e, remedy(position, chain.get(position))));
        }
        if (segment.link(end.index()).contradicts(end)) {
            throw unusable(position, "it continues another log; a clone of the cluster may use the same location");
        }
        return segment;
    }

    private SnapshotException unusable(int position, String cause) {
        return failure(position, cause + remedy(position, chain.get(position)));
    }

    private SnapshotException failure(int position, String text) {
        return new SnapshotException(
                "cannot replay " + catalog.store.locate(chain.get(position).text()) + ": " + text, null);
    }

    private SnapshotException gap(List<SegmentName> log) {
        SegmentName later = log.stream()
                .filter(name -> name.last() > chainEnd())
                .findFirst()
                .orElse(null);
        return new SnapshotException(
                "the log archive in " + catalog.store.locate("") + " lacks the entry " + (chainEnd() + 1)
                        + remedy(chain.size(), later),
                null);
    }

    private String remedy(int usable, @Nullable SegmentName later) {
        LogMark last = chain.stream()
                .limit(usable)
                .filter(name -> name.revision() > start().revision())
                .max(Comparator.comparingLong(SegmentName::revision))
                .map(name -> new LogMark(name.last(), name.revision(), name.millis()))
                .orElse(start());
        long revision = last.revision();
        return ". The last state before that has the revision " + revision + ", of "
                + Instant.ofEpochMilli(last.millis())
                + ". \"quoratectl backup fetch\" writes it to a file with --timeline=" + timelineId()
                + " --rev=" + revision
                + (later == null || nearest.tip() == null
                        ? ""
                        : ". For --initial-snapshot to restore it without the later writes, move away "
                                + catalog.store.locate(later.text()) + " and the later names of that timeline");
    }
}
