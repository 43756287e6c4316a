/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.WrongKeyException;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.server.config.Flags;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.segment.LogMark;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a member could write a backup. Followers check too, since a wrong location would otherwise show only
 * after a leader change. All methods block. Confined to the worker.
 */
final class LocationCheck {
    private final BackupHost host;
    private final BackupCatalog catalog;
    private final BackupPruner pruner;
    private @Nullable Entry base; // the latest backup of this timeline at the last check
    private String decrypted = ""; // the last backup that this member's keys have fitted
    private String wrongKey = ""; // why they did not fit the last backup that it could read

    private @Nullable TimelineId listedTimeline; // at the leader's last listing
    private long listedNanos;
    private Map<String, Long> twinsNanos = Map.of(); // when each backup of another timeline has appeared

    LocationCheck(BackupHost host, BackupCatalog catalog, BackupPruner pruner) {
        this.host = host;
        this.catalog = catalog;
        this.pruner = pruner;
    }

    /** Lists the backups, and frees space if the next one would not fit. */
    List<Entry> prepare() throws IOException {
        catalog.store.prepare();
        List<Entry> backups = catalog.listWithoutLog();
        try {
            catalog.store.requireSpace(
                    backups.isEmpty() ? 0 : backups.get(0).item().bytes());
        } catch (FullException e) {
            pruner.tryPrune(host.retention().withoutExtras(), catalog.listAfresh());
        }
        return backups;
    }

    /**
     * Throws if this member has the wrong key. It would replace the backups with ones that the operator cannot read.
     */
    void checkKey(List<Entry> backups) throws IOException {
        BackupRetention retention = host.retention();
        List<Entry> own = retention.held() instanceof Timeline timeline
                ? BackupCatalog.basesOf(backups, timeline.id())
                : List.of();
        // A new timeline has no backup yet, but its backups will replace those of its ancestors.
        Entry latest = Stream.concat(
                        own.stream(),
                        backups.stream().filter(backup -> backup.isBase() && retention.isOfLog(backup.latest())))
                .findFirst()
                .orElse(null);
        if (latest == null || latest.name().equals(decrypted)) {
            return;
        }
        try {
            catalog.store.checkKey(latest.name());
            decrypted = latest.name();
            wrongKey = "";
        } catch (WrongKeyException e) {
            wrongKey = FailureText.of(e);
        } catch (IOException e) { // a damaged backup must not prevent the next one
            Logs.of(LocationCheck.class)
                    .atWarn()
                    .addKeyValue("error", FailureText.of(e))
                    .log("cannot read the latest backup");
        }
        if (!wrongKey.isEmpty()) {
            throw new IOException(wrongKey + ". Until then, this member writes no backups. If that key is lost,"
                    + " give all members a new prefix in --backup-url");
        }
    }

    /**
     * Returns what the location has lost of the latest state; empty if nothing. Compares only names.
     *
     * @param restorable what the location can restore now
     * @param expected the last entry that was archived before the location was listed; 0 if that is not known
     */
    String findLoss(TimelineId timeline, List<Entry> backups, Optional<LogMark> restorable, long expected) {
        Entry before = base;
        Entry now =
                BackupCatalog.basesOf(backups, timeline).stream().findFirst().orElse(null);
        base = now;
        if (before != null && before.isOf(timeline) && (now == null || now.index() < before.index())) {
            return "the backup " + before.name() + " or its record";
        }
        long reached = restorable.map(LogMark::index).orElse(0L);
        return reached >= expected ? "" : now == null ? "its backups" : "the segment with the entry " + (reached + 1);
    }

    /**
     * Returns a recent backup of another cluster with this one's token and addresses; empty if there is none. One that
     * has appeared between two listings is recent whatever its date, unless this cluster descends from it.
     */
    String findRival(TimelineId timeline, List<Entry> backups) {
        BackupRetention retention = host.retention();
        Duration recent = host.config().get(Flags.BACKUP_INTERVAL).multipliedBy(2);
        long now = host.clock().monotonicNanos();
        long appeared =
                timeline.equals(listedTimeline) && now - listedNanos < recent.toNanos() ? now : now - recent.toNanos();
        List<Entry> twins = backups.stream().filter(retention::isOfTwin).toList();
        twinsNanos = twins.stream()
                .collect(Collectors.toMap(Entry::name, twin -> twinsNanos.getOrDefault(twin.name(), appeared)));
        listedTimeline = timeline;
        listedNanos = now;
        return twins.stream()
                .filter(twin -> (!retention.isOfLog(twin.latest())
                                && now - twinsNanos.getOrDefault(twin.name(), appeared) < recent.toNanos())
                        || retention.isRecent(twin, recent.toMillis()))
                .map(twin -> catalog.store.locate(twin.name()))
                .findFirst()
                .orElse("");
    }
}
