/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import dev.quorate.log.Logs;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.server.archive.LogLink;
import dev.quorate.server.archive.LogMark;
import dev.quorate.server.archive.LogSource;
import dev.quorate.server.archive.Segment;
import dev.quorate.server.archive.SegmentName;
import dev.quorate.server.backup.BackupCatalog.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Copies the leader's committed entries from its WAL to the backup location.
 *
 * <p>It holds no entries and keeps no WAL file, so an outage of the location costs the member nothing. If the WAL no
 * longer has the next entry, the archive continues at the current one, and needs a full backup. Segments are written
 * during that backup too, since the WAL may not outlast it.
 *
 * <p>Thread-safe. Only {@link #resume} and {@link #close} block.
 */
final class LogArchiver {
    private static final Logger LOG = Logs.of(LogArchiver.class);
    private static final long SEGMENT_BYTES_MAX = 4 << 20;
    private static final int MARKS_MAX = 4096;
    private static final long LATE_MILLIS_MIN = 60_000;
    private static final long CLOSE_MILLIS_MAX = 2_000;

    private final BackupCatalog catalog;
    private final BackedUpCluster cluster;
    private final HistoryExchange exchange;
    private final LogSource source;
    private final Duration interval;
    private final Clock clock;
    private final Executor worker;

    // All guarded by this.
    private final List<Noted> marks = new ArrayList<>(); // of the entries that are not archived yet
    private @Nullable End end; // null until this leader has read its location
    private boolean chained; // whether the location has a full backup, and all entries from it to the end
    private long brokenNanos; // since when it does not
    private boolean leading;
    private boolean closed;
    private long dueNanos;
    private CompletableFuture<Void> upload = CompletableFuture.completedFuture(null);
    private String failure = "";

    /**
     * The last archived entry.
     *
     * @param hash of that entry; 0 if it is not known
     * @param mark the last one up to that entry
     */
    private record End(long history, long index, long hash, LogMark mark) {}

    /** The age of a mark does not depend on the wall clock, which may be set back. */
    private record Noted(LogMark mark, long nanos) {}

    LogArchiver(
            BackupCatalog catalog,
            BackedUpCluster cluster,
            HistoryExchange exchange,
            LogSource source,
            Duration interval,
            BackupSchedule.Platform platform) {
        this.catalog = catalog;
        this.cluster = cluster;
        this.exchange = exchange;
        this.source = source;
        this.interval = interval;
        this.clock = platform.clock();
        this.worker = platform.worker();
        dueNanos = clock.monotonicNanos();
        platform.metrics()
                .gauge(
                        "quorate_backup_log_unarchived_seconds",
                        "The age of the oldest write that cannot be restored from the backup location yet. 0 on followers.",
                        () -> unarchivedMillis() / 1e3);
    }

    private synchronized long unarchivedMillis() {
        boolean complete = !leading || (chained && marks.isEmpty());
        long oldest = oldestNanos();
        return complete ? 0 : TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos() - oldest);
    }

    private long oldestNanos() {
        return !chained ? brokenNanos : marks.isEmpty() ? clock.monotonicNanos() : marks.get(0).nanos;
    }

    private Instant unarchivedSince() {
        return Instant.ofEpochMilli(clock.wallMillis() - unarchivedMillis());
    }

    /** Returns the problem, if there is one. A failure of the full backup explains it too. */
    synchronized Optional<Problem> problem(String backupFailure) {
        if (unarchivedMillis() < Math.max(LATE_MILLIS_MIN, 3 * interval.toMillis())) {
            return Optional.empty();
        }
        String cause = chained ? "the uploads hang, or are too slow" : "the archive waits for a full backup";
        String error = chained || backupFailure.isEmpty() ? failure : backupFailure;
        return Optional.of(ProblemCode.BACKUP_LOG.of("the writes since " + unarchivedSince()
                + " cannot be restored from " + catalog.store.locate("") + ": " + (error.isEmpty() ? cause : error)));
    }

    /** Returns whether the archive is of no use until {@link #resume} finds a full backup that it continues. */
    synchronized boolean needsBackup() {
        return !chained;
    }

    /** Returns the hash of an applied entry; 0 if the WAL does not have it. */
    long hashOf(long index) {
        return read(index, index)
                .map(slice -> LogLink.of(slice.entries().get(0)).hash())
                .orElse(0L);
    }

    private Optional<Slice> read(long first, long last) {
        try {
            return first < 1 || last > source.reader().durableIndex()
                    ? Optional.empty()
                    : source.reader().read(first, last, SEGMENT_BYTES_MAX);
        } catch (UncheckedIOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot read the WAL for the log archive");
            return Optional.empty();
        }
    }

    // ---------------------------------------------------------------- where the archive continues

    /**
     * Finds the end of the archive in the location, and checks that it has no gap since the last full backup.
     *
     * @param backups a listing that was made after the history was agreed on
     */
    void resume(List<Entry> backups) throws IOException {
        long history = exchange.history().id();
        List<Entry> bases = BackupCatalog.basesOf(backups, history);
        if (bases.isEmpty()) {
            restart(history);
            return;
        }
        Entry base = bases.get(0);
        List<SegmentName> log = catalog.log(history, base.index());
        List<SegmentName> chain = SegmentName.chain(log, base.index());
        boolean readable = true;
        LogLink link = base.link();
        LogMark mark = base.mark();
        try {
            if (!chain.isEmpty()) {
                SegmentName name = chain.get(chain.size() - 1);
                link = new LogLink(name.last(), name.term(), 0);
                Segment last = catalog.read(name);
                link = last.link(name.last());
                mark = last.lastMark();
            }
            catalog.store.get(base.name()).close(); // checks the key
        } catch (IOException | SnapshotException e) {
            readable = false;
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot read the archive; writing a full backup");
        }
        if (isOfAnotherLog(link)) {
            LOG.warn(
                    "a clone of this cluster, or this cluster before a rollback of its volumes, has archived other entries");
            restart(exchange.beginAnew(BackupCatalog.records(catalog.list()), clock.wallMillis()));
            return;
        }
        if (!log.isEmpty() && log.get(log.size() - 1).last() > link.index()) {
            LOG.atWarn().addKeyValue("index", link.index() + 1).log("the log archive lacks an entry; repairing it");
        }
        End found = new End(history, link.index(), link.hash(), mark);
        if (hasEntriesAfter(found.index)) {
            continueAt(log.isEmpty() && bases.size() > 1 ? endBefore(found, bases.get(1)) : found, readable);
        } else {
            restart(history);
        }
    }

    /** The entries just before a backup are archived too, so that each moment can be restored. */
    private End endBefore(End backup, Entry earlier) throws IOException {
        List<SegmentName> chain = SegmentName.chain(catalog.log(backup.history, earlier.index()), earlier.index());
        long index =
                chain.isEmpty() ? earlier.index() : chain.get(chain.size() - 1).last();
        End current = currentEnd();
        if (current != null && current.history == backup.history && current.index == index) {
            return current;
        }
        return index < backup.index && hasEntriesAfter(index)
                ? new End(backup.history, index, 0, earlier.mark())
                : backup;
    }

    private boolean hasEntriesAfter(long index) {
        return index >= source.reader().durableIndex()
                || read(index + 1, index + 1).isPresent();
    }

    private boolean isOfAnotherLog(LogLink link) throws IOException {
        if (link.index() > source.mark().index()) { // of a later leader, unless this member then has applied it too
            cluster.position();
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

    private synchronized @Nullable End currentEnd() {
        return end;
    }

    private synchronized void restart(long history) {
        LogMark now = source.mark();
        continueAt(new End(history, now.index(), 0, now), false);
    }

    private synchronized void continueAt(End next, boolean restorable) {
        if (leading) {
            brokenNanos = oldestNanos();
            if (end != null && end.history == next.history && end.mark.index() > next.index) {
                marks.add(0, new Noted(end.mark, brokenNanos)); // the location lacks entries up to that mark
            }
            chained = restorable;
            end = next;
            marks.removeIf(noted -> noted.mark.index() <= next.index);
        }
    }

    // ---------------------------------------------------------------- uploads

    /** Notes the applied entry, and starts an upload if one is due. A former leader uploads what it has noted. */
    synchronized void tick(boolean leader) {
        if (leader && !leading) {
            leading = true;
            end = null;
            chained = false;
            brokenNanos = clock.monotonicNanos();
            marks.clear();
        }
        if (leader) {
            addMark();
        }
        long now = clock.monotonicNanos();
        if (leading && (!leader || now - dueNanos >= 0) && startUpload()) {
            dueNanos = now + interval.toNanos() - BackupSchedule.TICK_NANOS / 2;
        }
        leading = leader;
    }

    private void addMark() {
        LogMark mark = source.mark();
        long known = !marks.isEmpty() ? marks.get(marks.size() - 1).mark.index() : end == null ? -1 : end.mark.index();
        if (mark.index() > known && (end == null || mark.index() >= end.index)) {
            marks.add(new Noted(mark, clock.monotonicNanos()));
        }
        if (marks.size() > MARKS_MAX) { // during an outage, the times become less precise
            List<Noted> half = IntStream.rangeClosed(0, MARKS_MAX / 2)
                    .mapToObj(i -> marks.get(2 * i))
                    .toList();
            marks.clear();
            marks.addAll(half);
        }
    }

    private boolean startUpload() {
        if (closed || end == null || marks.isEmpty() || !upload.isDone()) {
            return false;
        }
        long last = marks.get(marks.size() - 1).mark.index();
        upload = CompletableFuture.runAsync(() -> uploadUpTo(last), worker);
        return true;
    }

    private void uploadUpTo(long applied) {
        try {
            long last = Math.min(applied, source.reader().durableIndex());
            for (End from = nextUpload(last); from != null; from = nextUpload(last)) {
                Optional<Slice> slice = read(from.index + 1, last);
                if (slice.isEmpty()) {
                    LOG.atWarn()
                            .addKeyValue("index", from.index + 1)
                            .log("the WAL no longer has entries that are not archived; writing a full backup");
                    restart(from.history);
                    return;
                }
                put(from, slice.get());
            }
            report("");
        } catch (IOException | RuntimeException e) {
            report(FailureText.of(e));
        }
    }

    private @Nullable End nextUpload(long last) {
        long history = exchange.history().id();
        synchronized (this) {
            return !closed && end != null && end.index < last && end.history == history ? end : null;
        }
    }

    private void put(End from, Slice slice) throws IOException {
        long last = from.index + slice.entries().size();
        List<LogMark> included = new ArrayList<>(List.of(from.mark));
        synchronized (this) {
            marks.stream().map(Noted::mark).filter(mark -> mark.index() <= last).forEach(included::add);
        }
        long hash = from.hash == 0 ? hashOf(from.index) : from.hash;
        Segment segment = new Segment(
                from.history, new LogLink(from.index, slice.previousTerm(), hash), included, slice.entries());
        Bytes content = Checksums.append(segment.encode());
        catalog.store.requireSpace(content.length());
        try {
            catalog.store.put(List.of(segment.name()).iterator(), content::writeTo);
        } catch (FileAlreadyExistsException e) {
            catalog.read(
                    Objects.requireNonNull(SegmentName.parse(segment.name()))); // an earlier attempt has written it
        }
        End next = new End(from.history, last, segment.link(last).hash(), segment.lastMark());
        synchronized (this) {
            if (end != null && end.history == from.history && end.index >= from.index && end.index < last) {
                end = next;
                marks.removeIf(noted -> noted.mark.index() <= last);
            }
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

    /** Gives a leader a moment to archive its last entries. */
    void close() {
        long deadline = clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS_MAX);
        await(deadline);
        synchronized (this) {
            if (leading && cluster.isLeader()) {
                addMark();
            }
            if (leading) {
                startUpload();
            }
        }
        await(deadline);
        synchronized (this) {
            if (!closed && leading && (!chained || !marks.isEmpty())) {
                LOG.atWarn()
                        .addKeyValue("since", unarchivedSince())
                        .log("stopping with writes that are not archived; the next leader continues");
            }
            closed = true;
        }
    }

    private void await(long deadlineNanos) {
        CompletableFuture<Void> running;
        synchronized (this) {
            running = upload.copy();
        }
        running.completeOnTimeout(null, deadlineNanos - clock.monotonicNanos(), TimeUnit.NANOSECONDS)
                .join();
    }
}
