/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.BackupRetention.Plan;
import dev.quorate.server.feature.backup.RetentionVerdict.Action;
import dev.quorate.server.feature.backup.segment.SegmentName;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.store.BackupName;
import dev.quorate.server.feature.backup.store.BackupStore.DamagedException;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;

/** Carries out the {@link BackupRetention}, and logs its verdicts. Blocks. Not thread-safe. */
final class BackupPruner {
    private static final Logger LOG = Logs.of(BackupPruner.class);
    private static final int NAMES_MAX = 20;

    private final BackupCatalog catalog;
    private final BackedUpCluster cluster;
    private final Map<Item, Entry> unrecorded = new HashMap<>(); // so that each file's keys are read once
    private Set<String> reported = Set.of();
    private boolean refused;
    private String failure = "";

    BackupPruner(BackupCatalog catalog, BackedUpCluster cluster) {
        this.catalog = catalog;
        this.cluster = cluster;
    }

    /** Returns the catalog for one deletion. A verdict may arrive between two of them. */
    private BackupCatalog deleting() throws IOException {
        if (cluster.isOutvoted()) {
            throw new IOException("the member is outvoted, so it deletes nothing");
        }
        return catalog;
    }

    /**
     * Deletes the backups that have expired.
     *
     * @param verified name of a backup that is known to be intact; empty for none
     * @throws IOException if the backup that would replace them is corrupt
     */
    Plan prune(BackupRetention retention, List<Entry> listing, String verified) throws IOException {
        unrecorded.keySet().retainAll(listing.stream().map(Entry::item).collect(Collectors.toSet()));
        Plan plan = retention.plan(listing.stream().map(this::withContent).toList());
        report(plan);
        Set<Entry> expired = Set.copyOf(plan.expired());
        Entry latest = plan.own().stream()
                .filter(backup -> !BackupRetention.isCorrupt(backup))
                .findFirst()
                .orElse(null);
        if (latest != null && !latest.name().equals(verified) && !expired.isEmpty()) {
            requireIntact(latest);
        }
        if (latest != null && latest.isOutvoted() && !expired.isEmpty()) {
            requireIntact(BackupRetention.lastGood(plan.own()).orElse(latest));
        }
        List<Entry> remaining =
                listing.stream().filter(backup -> !expired.contains(backup)).toList();
        List<SegmentName> segments = new ArrayList<>();
        for (TimelineId timeline : plan.own().stream()
                .filter(backup -> backup.origin() != null)
                .map(Entry::timelineId)
                .distinct()
                .toList()) {
            segments.addAll(retention.expired(catalog.log(timeline, 0), remaining));
        }
        List<Entry> early = plan.having(RetentionVerdict.NO_ROOM::equals);
        if (!early.isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("paths", names(early))
                    .log("deleting recent backups, since restores or repairs have written too many, or space is short;"
                            + " their moments can no longer be restored");
        }
        delete(segments, plan, retention);
        deleteEndedTimelines(retention, remaining);
        return plan;
    }

    /** Deletes the record of each ancestor that has no backup left, with the segments that this timeline inherits. */
    private void deleteEndedTimelines(BackupRetention retention, List<Entry> remaining) throws IOException {
        if (refused
                || remaining.stream().anyMatch(backup -> !backup.error().isEmpty())
                || remaining.stream().noneMatch(backup -> backup.isBase() && retention.isOfTimeline(backup))) {
            return;
        }
        for (KnownSnapshot record : catalog.timelineRecords()) {
            TimelineId id = record.timelineId();
            if (retention.isOfLog(record) && remaining.stream().noneMatch(backup -> backup.isOf(id))) {
                List<SegmentName> log = catalog.log(id, 0);
                if (retention.expired(log, remaining).size() == log.size()) {
                    deleteAll(Stream.of(
                                    log.stream().map(SegmentName::text).toList(),
                                    catalog.markersOf(id, 0),
                                    List.of(BackupName.recordOf(id)))
                            .flatMap(List::stream)
                            .toList());
                }
            }
        }
    }

    private void deleteAll(List<String> names) {
        try {
            for (String name : names) {
                deleting().store.delete(name);
            }
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("cannot delete the log of an earlier timeline");
        }
    }

    /** Deletes the oldest segments up to a full backup, which the latest state does not need. Returns false if none. */
    boolean dropOldestLog(TimelineId timeline, List<Entry> listing) throws IOException {
        List<Entry> bases = BackupCatalog.basesOf(listing, timeline);
        List<SegmentName> log = catalog.log(timeline, 0);
        if (bases.isEmpty() || log.isEmpty()) {
            return false;
        }
        Entry source = BackupCatalog.sourceOf(bases.get(0), listing, log);
        Entry next = bases.stream()
                .filter(base -> base.index() >= log.get(0).last() && base.index() <= source.index())
                .reduce((later, earlier) -> earlier)
                .orElse(null);
        if (next == null) {
            return false;
        }
        requireIntact(source);
        for (SegmentName segment : log) {
            if (segment.last() <= next.index()) {
                deleting().store.delete(segment.text());
            }
        }
        LOG.atWarn()
                .addKeyValue("path", catalog.store.locate(next.name()))
                .log("deleted the archived log before a backup, since space is short; enlarge the volume");
        return true;
    }

    private void requireIntact(Entry latest) throws IOException {
        try {
            catalog.verify(latest, bytes -> {});
        } catch (DamagedException e) {
            throw new IOException("no old backup is deleted, since " + names(List.of(latest)) + " is corrupt: "
                    + FailureText.of(e) + ". Move it away");
        }
    }

    /** Frees space between two backups. A failure becomes a problem only if it fails a backup. */
    void tryPrune(BackupRetention retention, List<Entry> listing) {
        Timeline own = retention.held() instanceof Timeline timeline ? timeline : null;
        try {
            if (cluster.isOutvoted()) {
                return;
            } else if (own != null && catalog.lastSerial(listing, own) > own.serial()) {
                return; // this log may be a copy, which only a leader can decide
            }
            if (prune(retention, listing, "").expired().isEmpty() && own != null) {
                dropOldestLog(own.id(), listing);
            }
            failure = "";
        } catch (IOException e) {
            if (!failure.equals(FailureText.of(e))) {
                failure = FailureText.of(e);
                LOG.atWarn().addKeyValue("error", failure).log("cannot free space for the next backup");
            }
        }
    }

    private Entry withContent(Entry backup) {
        if (backup.lacksRecord() && !unrecorded.containsKey(backup.item())) {
            try (SnapshotFile file =
                    catalog.store.openWithoutRecord(backup.name(), false).orElse(null)) {
                KnownSnapshot known =
                        file != null && BackupContent.currentIds(file).contains(cluster.memberId())
                                ? catalog.read(backup.name(), file, KnownSnapshot.Kind.BACKUP)
                                : null;
                unrecorded.put(backup.item(), new Entry(backup.item(), known, ""));
            } catch (IOException | RuntimeException e) { // a file with the name of a backup may be no snapshot at all
                return backup;
            }
        }
        return backup.lacksRecord() ? unrecorded.getOrDefault(backup.item(), backup) : backup;
    }

    /** A location may be immutable on purpose, so a refusal does not fail the backup. */
    private void delete(List<SegmentName> segments, Plan plan, BackupRetention retention) {
        IOException refusal = null;
        try { // segments go first: without the record of their backup, nothing shows that they are this cluster's
            for (SegmentName segment : segments) {
                deleting().store.delete(segment.text());
            }
        } catch (IOException e) {
            refusal = e;
        }
        boolean logStays = refusal != null;
        for (Entry backup : plan.expired()) {
            try {
                if (!logStays || retention.isOfTimeline(backup)) {
                    deleting().delete(backup.name());
                    LOG.atInfo()
                            .addKeyValue("path", catalog.store.locate(backup.name()))
                            .addKeyValue("reason", plan.of(backup).reason)
                            .log("deleted a backup");
                }
            } catch (IOException e) {
                refusal = e;
            }
        }
        try {
            deleting().deleteUnusedRecords(retention::isOfLog);
        } catch (IOException e) {
            refusal = e;
        }
        if (refusal != null && !refused && !cluster.isOutvoted()) {
            LOG.atWarn()
                    .addKeyValue("error", FailureText.of(refusal))
                    .log("cannot delete an old backup, and retries after each backup; allow it, or delete it yourself");
        }
        refused = refusal != null;
    }

    /** Logs why a backup stays, once for each verdict. Another timeline is named only when it is first seen. */
    private void report(Plan plan) {
        Set<String> topics = new HashSet<>();
        Map<RetentionVerdict, List<Entry>> news = new EnumMap<>(RetentionVerdict.class);
        plan.verdicts().forEach((backup, verdict) -> {
            boolean byTimeline = verdict.action == Action.LEAVE && backup.origin() != null;
            String topic = verdict + " " + (byTimeline ? backup.timelineId() : backup.name());
            topics.add(topic);
            if (verdict.action != Action.DELETE && !reported.contains(topic)) {
                news.computeIfAbsent(verdict, _ -> new ArrayList<>()).add(backup);
            }
        });
        reported = topics;
        news.forEach((verdict, backups) -> {
            boolean left = verdict.action == Action.LEAVE;
            (left ? LOG.atWarn() : LOG.atInfo())
                    .addKeyValue("paths", names(backups))
                    .addKeyValue("reason", verdict.reason)
                    .log(
                            left
                                    ? "keeping backups outside the retention; delete them once you no longer need them"
                                    : "keeping backups for now");
        });
    }

    String names(List<Entry> backups) {
        return backups.stream()
                        .limit(NAMES_MAX)
                        .map(backup -> catalog.store.locate(backup.name()))
                        .collect(Collectors.joining(", "))
                + (backups.size() > NAMES_MAX ? " and " + (backups.size() - NAMES_MAX) + " more" : "");
    }
}
