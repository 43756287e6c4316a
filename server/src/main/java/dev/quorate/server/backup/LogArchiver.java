/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.Checksums;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.server.backup.ArchiveCheck.Found;
import dev.quorate.server.backup.ArchiveState.End;
import dev.quorate.server.backup.BackupCatalog.Entry;
import dev.quorate.server.backup.segment.LogLink;
import dev.quorate.server.backup.segment.LogMark;
import dev.quorate.server.backup.segment.LogSource;
import dev.quorate.server.backup.segment.Segment;
import dev.quorate.server.backup.segment.SegmentName;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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
 * <p>Any thread may call it, and only {@link #resume} and {@link #close} block. The {@link ArchiveState} has the state
 * of the archive, and the monitor of this object guards that of the upload. No lock is held during I/O.
 */
final class LogArchiver {
    private static final Logger LOG = Logs.of(LogArchiver.class);
    private static final long LATE_MILLIS_MIN = 60_000;
    private static final long CLOSE_MILLIS_MAX = 2_000;

    private final BackupHost host;
    private final BackupCatalog catalog;
    private final LogSource source;
    private final Clock clock;
    private final ArchiveCheck check;
    private final ArchiveState state = new ArchiveState();
    private CompletableFuture<Void> upload = CompletableFuture.completedFuture(null); // the last one
    private long dueNanos; // when the next upload is due
    private String failure = ""; // of the last upload
    private boolean closed;

    LogArchiver(BackupHost host, BackupCatalog catalog, LogSource source) {
        this.host = host;
        this.catalog = catalog;
        this.source = source;
        clock = host.clock();
        check = new ArchiveCheck(catalog, host.cluster(), source);
        dueNanos = clock.monotonicNanos();
        host.metrics()
                .gauge(
                        "quorate_backup_log_unarchived_seconds",
                        "The age of the oldest write that cannot be restored from the backup location yet. 0 on followers.",
                        () -> lagMillis() / 1e3);
    }

    private long lagMillis() {
        return TimeUnit.NANOSECONDS.toMillis(state.lagNanos(clock.monotonicNanos()));
    }

    private Instant unarchivedSince() {
        return Instant.ofEpochMilli(clock.wallMillis() - lagMillis());
    }

    /** Returns the problem, if there is one. A failure of the full backup explains it too. */
    synchronized Optional<Problem> problem(String backupFailure) {
        if (lagMillis()
                < Math.max(LATE_MILLIS_MIN, 3 * host.config().logInterval().toMillis())) {
            return Optional.empty();
        }
        String cause = state.isComplete() ? "the uploads hang, or are too slow" : "the archive waits for a full backup";
        String error = state.isComplete() || backupFailure.isEmpty() ? failure : backupFailure;
        return Optional.of(ProblemCode.BACKUP_LOG.of("the writes since " + unarchivedSince()
                + " cannot be restored from " + catalog.store.locate("") + ": " + (error.isEmpty() ? cause : error)));
    }

    /** Returns whether the archive is of no use until {@link #resume} finds a full backup that it continues. */
    boolean needsBackup() {
        return !state.isComplete();
    }

    long hashOf(long index) {
        return check.hashOf(index);
    }

    /** Continues the archive at its end in the location. The listing was made after the timeline was agreed on. */
    void resume(TimelineId timeline, List<Entry> backups) throws IOException {
        Found found = check.find(timeline, backups, state::end).orElse(null);
        if (found == null) {
            LOG.warn(
                    "a clone of this cluster, or this cluster before a rollback of its volumes, has archived other entries");
            found = check.fromNow(host.exchange()
                    .beginAnew(BackupCatalog.summary(catalog.list()), clock.wallMillis())
                    .id());
        }
        continueAt(found);
    }

    private void continueAt(Found found) {
        state.continueAt(found.end(), found.chain(), clock.monotonicNanos());
    }

    /** Notes the applied entry, and starts an upload if one is due. A former leader uploads what it has noted. */
    synchronized void tick(boolean leader) {
        long now = clock.monotonicNanos();
        boolean led = state.setLeading(leader, now);
        if (leader) {
            state.add(source.mark(), now);
        }
        if ((leader ? now - dueNanos >= 0 : led) && startUpload()) {
            dueNanos = now + host.config().logInterval().toNanos() - BackupSchedule.TICK_NANOS / 2;
        }
    }

    private synchronized boolean startUpload() {
        long last = state.lastIndex();
        if (closed || state.end() == null || last == 0 || !upload.isDone()) {
            return false;
        }
        upload = CompletableFuture.runAsync(() -> uploadUpTo(last), host.worker());
        return true;
    }

    private void uploadUpTo(long applied) {
        try {
            long last = Math.min(applied, source.reader().durableIndex());
            for (End from = state.end(); from != null && from.index() < last && mayUpload(from); from = state.end()) {
                Optional<Slice> slice = check.read(from.index() + 1, last);
                if (slice.isEmpty()) {
                    LOG.atWarn()
                            .addKeyValue("index", from.index() + 1)
                            .log("the WAL no longer has entries that are not archived; writing a full backup");
                    continueAt(check.fromNow(from.timeline()));
                    return;
                }
                put(from, slice.get());
            }
            report("");
        } catch (IOException | RuntimeException e) {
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
        List<LogMark> marks = Stream.concat(Stream.of(from.mark()), state.marksUpTo(last).stream())
                .toList();
        long hash = from.hash() == 0 ? hashOf(from.index()) : from.hash();
        Segment segment = new Segment(
                from.timeline(), new LogLink(from.index(), slice.previousTerm(), hash), marks, slice.entries());
        Bytes content = Checksums.append(segment.encode());
        catalog.store.requireSpace(content.length());
        try {
            catalog.store.put(List.of(segment.name()).iterator(), content::writeTo);
        } catch (FileAlreadyExistsException e) { // an earlier attempt has written it, so check that it is intact
            catalog.read(Objects.requireNonNull(SegmentName.parse(segment.name())));
        }
        state.uploaded(from, new End(from.timeline(), last, segment.link(last).hash(), segment.lastMark()));
    }

    private synchronized void report(String error) {
        if (failure.isEmpty() && !error.isEmpty() && !closed) {
            LOG.atError().addKeyValue("error", error).log("failed to archive the log; retrying");
        } else if (!failure.isEmpty() && error.isEmpty()) {
            LOG.info("archiving the log again");
        }
        failure = error;
    }

    /** Gives a leader a moment to archive its last entries. */
    void close() {
        long deadline = clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS_MAX);
        awaitUpload(deadline);
        if (state.isLeading()) {
            if (host.cluster().isLeader()) {
                state.add(source.mark(), clock.monotonicNanos());
            }
            startUpload();
        }
        awaitUpload(deadline);
        synchronized (this) {
            if (!closed && state.isLeading() && (!state.isComplete() || state.lastIndex() != 0)) {
                LOG.atWarn()
                        .addKeyValue("since", unarchivedSince())
                        .log("stopping with writes that are not archived; the next leader continues");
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
