/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.backup.ArchiveCheck.Found;
import dev.quorate.server.feature.backup.ArchiveState.Chain;
import dev.quorate.server.feature.backup.ArchiveState.End;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.segment.LogLink;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.LogSource;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.segment.Writes;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Copies the leader's committed entries from its WAL to the backup location.
 *
 * <p>It holds no entries and keeps no WAL file, so an outage of the location costs the member nothing. If the WAL no
 * longer has the next entry, the archive continues at the current one, and needs a full backup. Segments are written
 * during that backup too, since the WAL may not outlast it.
 *
 * <p>A new leader that holds a timeline continues a complete archive at once. It need not wait for its predecessor,
 * since segments may overlap.
 *
 * <p>Any thread may call it, and only {@link #resume} and {@link #close} block. The {@link ArchiveState} has the state
 * of the archive, and the monitor of this object guards that of the upload. No lock is held during I/O.
 */
final class LogArchiver {
    private static final Logger LOG = Logs.of(LogArchiver.class);
    private static final long CLOSE_MILLIS_MAX = 3_000;

    /** The time of a mark that was noted late, when another leader may already have acknowledged later writes. */
    private static final long LATE = -1;

    private final BackupHost host;
    private final BackupCatalog catalog;
    private final LogSource source;
    private final Clock clock;
    private final ArchiveCheck check;
    private final BackupLag lag;
    private final WriterTrust trust;
    private final ArchiveState state = new ArchiveState();
    private CompletableFuture<Void> upload = CompletableFuture.completedFuture(null); // the last one
    private long tickNanos;
    private long dueNanos; // when the next upload is due
    private String failure = ""; // of the last upload
    private List<Long> reportedGaps = List.of(); // the last ones, so that their warnings are not repeated
    private boolean closed;

    LogArchiver(BackupHost host, ArchiveCheck check, BackupLag lag, WriterTrust trust) {
        this.host = host;
        this.check = check;
        this.lag = lag;
        this.trust = trust;
        catalog = check.catalog();
        source = check.source();
        clock = host.clock();
        tickNanos = clock.monotonicNanos();
    }

    /** Returns why the last upload has failed; empty if it has not. */
    synchronized String failure() {
        return failure;
    }

    /** Returns the last entry that a restore should reach; 0 if the archive is known to need a full backup. */
    long expectedIndex(TimelineId timeline) {
        return state.expectedIndex(timeline);
    }

    /** Returns whether the archive is of no use until {@link #resume} finds a full backup that it continues. */
    boolean needsBackup() {
        return state.chain() != Chain.COMPLETE;
    }

    /** Continues the archive at its end in the location. The listing was made after the timeline was agreed on. */
    void resume(TimelineId timeline, List<Entry> backups) throws IOException {
        Found found = check.find(timeline, backups).orElse(null);
        if (found == null) {
            LOG.warn(
                    "a clone of this cluster, or this cluster before a rollback of its volumes, has archived other entries");
            found = check.fromNow(host.exchange()
                    .beginAnew(BackupCatalog.summary(BackupCatalog.records(catalog.list())), clock.wallMillis())
                    .id());
        }
        continueAt(found);
    }

    private void continueAt(Found found) {
        reportGaps(found);
        state.continueAt(found.end(), found.chain());
    }

    private synchronized void reportGaps(Found found) {
        for (long gap : found.gaps()) {
            if (!reportedGaps.contains(gap)) {
                LOG.atWarn()
                        .addKeyValue("index", gap)
                        .log("the WAL no longer has entries that are not archived;"
                                + " the moments from that entry up to the next full backup cannot be restored");
            }
        }
        reportedGaps = found.gaps().isEmpty() ? reportedGaps : found.gaps();
    }

    /** Notes the applied entry, and starts an upload if one is due. A former leader uploads what it has noted. */
    synchronized void tick(boolean leader) {
        long now = clock.monotonicNanos();
        boolean led = state.setLeading(leader);
        if (leader || led) {
            note(leader && now - tickNanos < 2 * BackupSchedule.TICK_NANOS);
        }
        tickNanos = now;
        dueNanos = led ? dueNanos : now;
        if ((leader ? now - dueNanos >= 0 : led) && startUpload()) {
            dueNanos = now + host.config().get(Flags.BACKUP_LOG_INTERVAL).toNanos() - BackupSchedule.TICK_NANOS / 2;
        }
    }

    private void note(boolean timely) {
        LogMark mark = source.mark();
        state.add(timely ? mark : new LogMark(mark.index(), mark.revision(), LATE));
    }

    /** Dates a late mark just after the proposal of its entry, which precedes each later write. */
    private LogMark dated(LogMark mark, Slice slice) {
        if (mark.millis() != LATE) {
            return mark;
        }
        long proposed = slice.entries().stream()
                .filter(entry -> entry.index() == mark.index())
                .mapToLong(Writes::proposedMillis)
                .sum();
        return new LogMark(mark.index(), mark.revision(), proposed == 0 ? clock.wallMillis() : proposed + 1);
    }

    private synchronized boolean startUpload() {
        if (closed || !state.hasWork() || !upload.isDone()) {
            return false;
        }
        upload = CompletableFuture.runAsync(this::upload, host.worker());
        return true;
    }

    /** Continues a complete archive before the members have agreed on the timeline. */
    private void resumeAtOnce() throws IOException {
        End end = null;
        if (host.exchange().held() instanceof Timeline timeline) {
            List<Entry> backups = catalog.listWithoutLog();
            Optional<LogMark> restorable = catalog.restorable(timeline.id(), backups);
            LogMark reached = check.forLag(timeline, restorable);
            lag.reach(timeline.id(), reached);
            boolean needed = host.cluster().isLeader() || reached.index() < state.lastIndex();
            boolean obsolete = !catalog.store.isSeenByAllMembers() && trust.isObsolete(timeline, backups);
            if (needed && !obsolete && restorable.isPresent() && !check.isInDoubt(timeline, backups)) {
                Found found = check.find(timeline.id(), backups).orElse(null);
                if (found != null && found.chain() == Chain.COMPLETE) {
                    reportGaps(found);
                    end = found.end();
                }
            }
        }
        state.continueAtOnce(end);
    }

    /**
     * Makes sure that the location has the record of the timeline, and returns true. Returns false if the timeline has
     * neither a full backup nor a write of a client, since its record would then make the seeds wait for nothing.
     */
    private boolean addRecord() throws IOException {
        End end = state.end();
        if (end == null || !(host.exchange().held() instanceof Timeline timeline) || !mayUpload(end)) {
            return false;
        } else if (!state.isRecorded() && !catalog.hasRecord(timeline.id())) {
            LogMark applied = source.mark();
            long index = Math.min(applied.index(), source.reader().durableIndex());
            Slice last = check.read(index, index).orElse(null);
            if (needsBackup() && (last == null || !check.hasWrite(0, index))) {
                lag.reach(timeline.id(), new LogMark(last == null ? 0 : index, applied.revision(), applied.millis()));
                return false;
            }
            Position position = last == null
                    ? Position.START
                    : new Position(last.entries().get(0).term(), index);
            catalog.addTimelineRecord(
                    new BackupContent(applied.revision(), position, false, Set.of(), Set.of(), Bytes.EMPTY),
                    new BackupOrigin(timeline, host.cluster().owner(), applied.millis(), false));
        }
        state.setRecorded();
        return true;
    }

    private void upload() {
        try {
            if (state.chain() == Chain.UNREAD) {
                resumeAtOnce();
            }
            long last =
                    addRecord() ? Math.min(state.lastIndex(), source.reader().durableIndex()) : 0;
            for (End from = state.end(); from != null && from.index() < last && mayUpload(from); from = state.end()) {
                Optional<Slice> slice = check.read(from.index() + 1, last);
                if (slice.isEmpty()) {
                    continueAt(check.afterGaps(from.timeline(), List.of(from.index() + 1)));
                    return;
                }
                put(from, slice.get());
            }
            report("");
        } catch (IOException | RuntimeException | Error e) { // the future would swallow it
            report(FailureText.of(e));
        }
    }

    private boolean mayUpload(End from) {
        return host.exchange().held().is(from.timeline()) && !isClosed();
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private void put(End from, Slice slice) throws IOException {
        long last = from.index() + slice.entries().size();
        List<LogMark> marks = Stream.concat(
                        Stream.of(from.mark()),
                        state.lastMarkUpTo(last).stream().map(mark -> dated(mark, slice)))
                .toList();
        long hash = from.hash() == 0 ? check.hashOf(from.index()) : from.hash();
        Segment segment = new Segment(
                from.timeline(),
                new LogLink(from.index(), slice.previousTerm(), hash),
                marks,
                slice.entries(),
                host.cluster().memberId(),
                /* sparse= */ true);
        Bytes content = Checksums.append(segment.encode());
        catalog.store.requireSpace(content.length());
        try {
            catalog.store.put(List.of(segment.name()).iterator(), content::writeTo);
        } catch (FileAlreadyExistsException e) { // an earlier attempt has written it, so check that it is intact
            catalog.read(Objects.requireNonNull(SegmentName.parse(segment.name())));
        }
        if (state.uploaded(
                from, new End(from.timeline(), last, segment.link(last).hash(), segment.lastMark()))) {
            lag.reach(
                    from.timeline(),
                    new LogMark(
                            last,
                            segment.lastMark().revision(),
                            segment.lastMark().millis()));
        }
    }

    private synchronized void report(String error) {
        if (failure.isEmpty() && !error.isEmpty() && !closed) {
            LOG.atError().addKeyValue("error", error).log("failed to archive the log; retrying");
        } else if (!failure.isEmpty() && error.isEmpty()) {
            LOG.info("archiving the log again");
        }
        failure = error;
    }

    /**
     * Takes a moment to archive the last applied entries. Followers do so too: if all members stop at once, the last
     * leader may be gone before it has noticed its election.
     */
    void close() {
        long deadline = clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS_MAX);
        awaitUpload(deadline);
        boolean led;
        synchronized (this) {
            led = state.setLeading(true);
            note(false);
            startUpload();
        }
        awaitUpload(deadline);
        synchronized (this) {
            if (!closed && led && (needsBackup() || state.lastIndex() != 0)) {
                LOG.warn("stopping with writes that are not archived; the next leader continues");
            }
            closed = true;
        }
    }

    private void awaitUpload(long deadlineNanos) {
        CompletableFuture<Void> running;
        synchronized (this) {
            running = upload.copy();
        }
        running.completeOnTimeout(null, deadlineNanos - clock.monotonicNanos(), TimeUnit.NANOSECONDS)
                .join();
    }
}
