/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.segment.DatedStates;
import dev.quorate.server.feature.backup.segment.DatedStates.State;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.segment.TimeSearch;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupStore;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The states that a location can restore, for a tool that knows no cluster. It reads only names and records. The
 * methods that choose a state throw {@link SnapshotException} unless exactly one timeline has it. Immutable.
 */
@API(status = API.Status.INTERNAL)
public final class BackupTimelines {
    private final BackupCatalog catalog;
    private final List<Entry> entries;
    private final List<KnownSnapshot> missing;
    private final List<KnownSnapshot> withoutBackup;
    private final List<String> peerUrls;
    private final Map<TimelineId, List<SegmentName>> logs;
    private final List<Span> spans = new ArrayList<>();

    /** Consecutive states of one timeline. Each revision from the first to the last can be restored. */
    public record Span(TimelineId timeline, LogMark first, LogMark last, int backups, int segments) {
        private boolean has(long revision) {
            return first.revision() <= revision && revision <= last.revision();
        }
    }

    /** Reads a location. Blocks. */
    public BackupTimelines(BackupStore store) throws IOException {
        this(store, RestoreContext.DIRECT, List.of());
    }

    /** @param peerUrls those of the cluster whose latest state is wanted; empty if the cluster is not known */
    public BackupTimelines(BackupStore store, RestoreContext context, List<String> peerUrls) throws IOException {
        this.peerUrls = peerUrls;
        catalog = new BackupCatalog(store, context);
        entries = catalog.list();
        withoutBackup = catalog.withoutBackup(entries);
        missing = catalog.listMissing();
        logs = catalog.wholeLog().stream().collect(Collectors.groupingBy(SegmentName::timeline));
        for (Entry backup : entries.stream()
                .filter(Entry::isClean)
                .sorted(Comparator.comparingLong((Entry one) -> one.timelineId().value())
                        .thenComparingLong(Entry::index))
                .toList()) {
            add(backup);
        }
        spans.sort(Comparator.comparingLong(span -> span.first.millis()));
    }

    private void add(Entry backup) {
        TimelineId timeline = backup.timelineId();
        Span open = spans.isEmpty() ? null : spans.getLast();
        if (open != null && open.timeline.equals(timeline) && open.last.index() >= backup.index()) {
            boolean later = open.last.index() == backup.index()
                    && open.last.millis() < backup.mark().millis();
            LogMark last = later || open.last.revision() < backup.mark().revision() ? backup.mark() : open.last;
            spans.set(spans.size() - 1, new Span(timeline, open.first, last, open.backups + 1, open.segments));
            return;
        }
        List<SegmentName> chain = SegmentName.chain(logOf(backup), backup.index());
        spans.add(new Span(timeline, backup.mark(), SegmentName.reach(backup.mark(), chain), 1, chain.size()));
    }

    /** A snapshot of {@code recover} may end with entries that were never committed, so no segment continues it. */
    private List<SegmentName> logOf(Entry backup) {
        return backup.isBase() ? logs.getOrDefault(backup.timelineId(), List.of()) : List.of();
    }

    /** Returns the spans, the earliest first. */
    public List<Span> spans() {
        return List.copyOf(spans);
    }

    /** Describes each object that is missing, or cannot be read. */
    public List<String> faults() {
        List<String> faults = new ArrayList<>();
        missing.forEach(
                known -> faults.add(known.path() + " is missing; if it was deleted on purpose, delete its record too"));
        entries.stream()
                .filter(backup -> !backup.error().isEmpty())
                .forEach(backup -> faults.add(locate(backup) + ": " + backup.error()));
        return faults;
    }

    /** Describes each backup that an outvoted member has written, or may have. */
    public List<String> outvoted() {
        return entries.stream()
                .filter(Entry::isOutvoted)
                .map(backup -> backup.latest().describeOutvoted() + " (revision "
                        + backup.mark().revision() + " of timeline " + backup.timelineId() + ")")
                .toList();
    }

    /** Returns why a suspect backup is not restored, with the last good state; empty for any other path. */
    public Optional<String> refusalOf(String backup) throws IOException {
        for (Entry entry : entries) {
            if (entry.isOutvoted() && locate(entry).equals(backup)) {
                return Optional.of(catalog.refusalOf(entry.latest(), entries));
            }
        }
        return Optional.empty();
    }

    /** Describes each object that is in no span. */
    public List<String> others() {
        List<String> others = new ArrayList<>();
        for (Entry backup : entries) {
            if (backup.lacksRecord()) {
                others.add(locate(backup) + " has no record");
            } else if (backup.known() != null && !backup.isClean()) {
                others.add(locate(backup) + " was written during the alarm CORRUPT");
            }
        }
        logs.forEach((timeline, log) -> {
            long end = spansOf(timeline).stream()
                    .mapToLong(span -> span.last.index())
                    .max()
                    .orElse(0);
            if (log.getLast().last() > end) {
                others.add("timeline " + timeline + " has segments that follow no full backup, or a gap");
            }
        });
        return others;
    }

    private String locate(Entry backup) {
        return catalog.store.locate(backup.name());
    }

    private List<Span> spansOf(TimelineId timeline) {
        return spans.stream().filter(span -> span.timeline.equals(timeline)).toList();
    }

    /** Returns the latest state of a timeline. Null selects the timeline that continues all others. */
    public RestorePoint latest(@Nullable TimelineId timeline) {
        Entry base = latestOf(choose(timeline, span -> true, "a backup", Long.MAX_VALUE));
        requireNoLaterBackup(base, Long.MAX_VALUE);
        return RestorePoint.atIndex(
                        catalog, base, logOf(base), base.latest().position().index())
                .avoidingOutvoted(entries, logOf(base));
    }

    /**
     * Returns the state at a time: each write that was acknowledged before, and none that was requested later. Reads
     * the segments up to it.
     */
    public RestorePoint atTime(@Nullable TimelineId timeline, long millis) {
        TimelineId id = choose(
                timeline,
                span -> span.first.millis() <= millis,
                "a backup up to " + Instant.ofEpochMilli(millis),
                millis);
        Entry base = lastBackup(id, backup -> backup.mark().millis() <= millis);
        if (base.equals(latestOf(id))) {
            requireNoLaterBackup(base, millis);
        }
        DatedStates dated = new DatedStates(catalog.store.locate(""), statesAround(id, timeline == null), millis);
        if (dated.isContradictory()) {
            throw dated.contradiction(_ -> true);
        }
        TimeSearch search = search(base, millis);
        if (search.isContradictory()) {
            throw dated.contradiction(
                    state -> !state.timeline().equals(id) || state.mark().index() <= search.orderlyIndex());
        }
        return RestorePoint.atIndex(catalog, base, logOf(base), search.index().orElseThrow(dated::unknown))
                .avoidingOutvoted(entries, logOf(base));
    }

    /** Reads the log up to a time, and at least one segment more than those that are dated up to it. */
    private TimeSearch search(Entry base, long millis) {
        List<SegmentName> chain = SegmentName.chain(logOf(base), base.index());
        long later = statesOf(base.timelineId(), _ -> true)
                .map(State::mark)
                .filter(mark -> mark.millis() >= millis)
                .mapToLong(LogMark::index)
                .filter(index -> index >= base.index())
                .min()
                .orElse(-1);
        long dated = chain.stream()
                .filter(name -> name.millis() <= millis)
                .mapToLong(SegmentName::last)
                .max()
                .orElse(0);
        long writer = Objects.requireNonNull(base.origin()).writer().member();
        TimeSearch search = new TimeSearch(base.mark(), base.link().term(), writer, millis, later);
        RestorePoint.atIndex(
                        catalog,
                        base,
                        chain,
                        SegmentName.reach(base.mark(), chain).index())
                .scan(segment -> {
                    search.add(segment);
                    return !search.hasPassed() || segment.lastIndex() <= dated;
                });
        return search;
    }

    /** Returns the states of a timeline, after those that it has inherited, and before those of its successors. */
    private List<State> statesAround(TimelineId id, boolean withSuccessors) {
        Ancestry ancestry = originOf(id).timeline().ancestry();
        List<State> states = new ArrayList<>();
        for (TimelineId ancestor : ancestry.forks().keySet()) {
            Set<Long> revisions = new HashSet<>(); // an ancestor that is still running dates its state again and again
            statesOf(ancestor, position -> ancestry.inherits(ancestor, position))
                    .filter(state -> revisions.add(state.mark().revision()))
                    .forEach(states::add);
        }
        Stream<TimelineId> successors =
                spans.stream().map(Span::timeline).distinct().filter(other -> withSuccessors && succeeds(other, id));
        Stream.concat(Stream.of(id), successors)
                .flatMap(each -> statesOf(each, _ -> true))
                .forEach(states::add);
        return states;
    }

    /** Returns the states of one timeline in the order of its log. */
    private Stream<State> statesOf(TimelineId id, Predicate<Position> wanted) {
        List<LogMark> backups = entries.stream()
                .filter(backup -> backup.isClean()
                        && backup.isOf(id)
                        && wanted.test(new Position(backup.link().term(), backup.index())))
                .map(Entry::mark)
                .toList();
        Stream<LogMark> names = logs.getOrDefault(id, List.of()).stream()
                .filter(name -> wanted.test(new Position(name.term(), name.last())))
                .map(name -> new LogMark(name.last(), name.revision(), name.millis()));
        List<LogMark> marks = new ArrayList<>();
        Stream.concat(backups.stream(), names)
                .sorted(Comparator.comparingLong(LogMark::index).thenComparingLong(LogMark::millis))
                // A segment without a mark of its last entry is named after an earlier one.
                .filter(mark -> marks.isEmpty()
                        || mark.revision() > marks.getLast().revision()
                        || mark.millis() > marks.getLast().millis()
                        || backups.contains(mark))
                .forEachOrdered(marks::add);
        List<Span> own = spansOf(id);
        return marks.stream()
                .map(mark -> new State(
                        id,
                        mark,
                        backups.contains(mark),
                        own.stream()
                                .anyMatch(span -> span.has(mark.revision())
                                        && span.first.index() <= mark.index()
                                        && mark.index() <= span.last.index())));
    }

    /** Returns the state at a revision. */
    public RestorePoint atRevision(@Nullable TimelineId timeline, long revision) {
        TimelineId id = choose(
                timeline,
                span -> span.has(revision),
                "the revision " + revision + ", which is not archived, or was skipped by a recovery",
                null);
        Entry base = lastBackup(
                id,
                backup -> backup.isBase()
                        ? backup.mark().revision() <= revision
                        : backup.mark().revision() == revision);
        return RestorePoint.atRevision(catalog, base, logOf(base), revision).avoidingOutvoted(entries, logOf(base));
    }

    /** A backup that is missing, or whose record cannot be read, may be the one that was asked for. */
    private void requireNoLaterBackup(Entry base, long millis) {
        boolean later = missing.stream()
                        .anyMatch(known -> known.origin() != null
                                && Objects.requireNonNull(known.origin()).millis() <= millis
                                && !base.latest().supersedes(known)
                                && (base.isOf(known.timelineId()) || known.supersedes(base.latest())))
                || entries.stream()
                        .anyMatch(other ->
                                !other.error().isEmpty() && other.name().compareTo(base.name()) > 0);
        if (later) {
            throw new SnapshotException(
                    String.join("; ", faults()) + ". The latest state without it is --timeline="
                            + base.timelineId() + " --rev="
                            + base.latest().revision(),
                    null);
        }
    }

    private BackupOrigin originOf(TimelineId timeline) {
        return Objects.requireNonNull(latestOf(timeline).origin());
    }

    private Entry latestOf(TimelineId timeline) {
        return lastBackup(timeline, backup -> true);
    }

    private Entry lastBackup(TimelineId timeline, Predicate<Entry> wanted) {
        return entries.stream()
                .filter(backup -> backup.isClean() && backup.isOf(timeline) && wanted.test(backup))
                .reduce((one, other) ->
                        other.latest().position().compareTo(one.latest().position()) > 0 ? other : one)
                .orElseThrow();
    }

    /** @param millis the time at which the latest timeline is wanted; null if any timeline may have the wanted state */
    private TimelineId choose(@Nullable TimelineId named, Predicate<Span> wanted, String what, @Nullable Long millis) {
        List<TimelineId> ids = spans.stream()
                .filter(span -> (named == null || named.equals(span.timeline)) && wanted.test(span))
                .map(Span::timeline)
                .distinct()
                .toList();
        String location = catalog.store.locate("");
        if (ids.isEmpty()) {
            List<String> notes = new ArrayList<>(faults());
            notes.addAll(spans.isEmpty() ? others() : List.of("\"quoratectl backup list\" shows what it has"));
            throw new SnapshotException(
                    (named == null ? "" : "timeline " + named + " in ") + location + " does not have "
                            + what
                            + notes.stream().limit(3).map(note -> "; " + note).collect(Collectors.joining()),
                    null);
        }
        List<KnownSnapshot> logs = withoutBackup.stream()
                .filter(log -> named == null
                        && millis != null
                        && Objects.requireNonNull(log.origin()).millis() <= millis)
                .toList();
        TimelineId chosen =
                named != null || millis == null ? (ids.size() == 1 ? ids.get(0) : null) : latestAmong(ids, logs);
        if (chosen == null) {
            List<TimelineId> last = ids.stream()
                    .filter(id -> millis == null || ids.stream().noneMatch(other -> succeeds(other, id)))
                    .toList();
            throw new SnapshotException(
                    location + " has several timelines, each with writes that the others may lack: choose one of "
                            + (last.isEmpty() ? ids : last)
                                    .stream()
                                            .sorted(Comparator.comparingLong((TimelineId id) -> latestOf(id)
                                                            .latest()
                                                            .millis())
                                                    .reversed())
                                            .map(this::describe)
                                            .collect(Collectors.joining(", "))
                            + " with --timeline"
                            + logs.stream()
                                    .limit(3)
                                    .map(log -> "; it " + log.describe())
                                    .collect(Collectors.joining()),
                    null);
        }
        return chosen;
    }

    private String describe(TimelineId id) {
        return id + " (until " + Instant.ofEpochMilli(latestOf(id).latest().millis()) + " at "
                + String.join(" ", originOf(id).owner().peerUrls()) + ")";
    }

    /** Returns the timeline that the seeds would restore, if that is the same for each cluster in question. */
    private @Nullable TimelineId latestAmong(List<TimelineId> ids, List<KnownSnapshot> logs) {
        List<KnownSnapshot> files = Stream.concat(
                        ids.stream().map(id -> latestOf(id).latest()), logs.stream())
                .toList();
        List<BackupOwner> owners =
                ids.stream().map(id -> originOf(id).owner()).distinct().toList();
        List<BackupOwner> asking =
                owners.stream().filter(owner -> owner.sharesAddress(peerUrls)).toList();
        List<Optional<TimelineId>> chosen = (asking.isEmpty() ? owners : asking)
                .stream()
                        .map(owner -> Optional.ofNullable(BackupChoice.among(files, owner, TimelineSelection.NONE)
                                        .snapshot())
                                .map(KnownSnapshot::timelineId))
                        .distinct()
                        .toList();
        return chosen.size() == 1 ? chosen.get(0).orElse(null) : null;
    }

    /**
     * Returns the shortest pause between two recent segments of a timeline, which is at least the log interval. Returns
     * zero if it has one recent segment, and empty if it has none, since it may then have no log archive.
     */
    public Optional<Duration> segmentPause(TimelineId timeline) {
        List<Entry> bases = BackupCatalog.basesOf(entries, timeline);
        long start = bases.size() > 1 ? bases.get(1).index() : 0;
        long[] times = logs.getOrDefault(timeline, List.of()).stream()
                .filter(name -> name.last() > start)
                .mapToLong(SegmentName::millis)
                .sorted()
                .toArray();
        return times.length == 0
                ? Optional.empty()
                : Optional.of(Duration.ofMillis(IntStream.range(1, times.length)
                        .mapToLong(i -> times[i] - times[i - 1])
                        .min()
                        .orElse(0)));
    }

    /** Lists the location again, and returns the last revision of a timeline that it can restore. Blocks. */
    public long archivedRevision(TimelineId timeline) throws IOException {
        return catalog.restorable(timeline, catalog.listWithoutLog())
                .map(LogMark::revision)
                .orElse(0L);
    }

    /** A drill continues the timeline that it was restored from too, but has another token or other addresses. */
    private boolean succeeds(TimelineId later, TimelineId earlier) {
        return supersedes(later, earlier)
                && originOf(later).owner().matches(originOf(earlier).owner());
    }

    private boolean supersedes(TimelineId later, TimelineId earlier) {
        return !later.equals(earlier)
                && latestOf(later).latest().supersedes(latestOf(earlier).latest());
    }
}
