/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import dev.quorate.server.timeline.TimelineStatus;
import dev.quorate.server.timeline.TimelineStatus.Base;
import dev.quorate.server.timeline.io.TimelineExchange;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the latest full backup may have data that the cluster has since discarded. An operator can replace a
 * wrong member without a verdict, so every replacement counts. Thread-safe, and does not block.
 *
 * <p>The leader notices within a minute that a member was removed (even a learner, which may once have led and archived
 * wrong revisions), that the backup's writer has installed a snapshot or started empty, or that a verdict was lifted.
 * It does not notice store files that were exchanged by hand, nor new data on a former leader that stays a member and
 * has not written the latest full backup.
 *
 * <p>A new backup of the leader ends every doubt: it has the highest serial, the leader's current data, and the removed
 * members and lifted verdicts in its record. So restarts and leader changes neither miss nor repeat a backup, even if
 * the index does not advance.
 */
final class WriterTrust {
    private final BackedUpCluster cluster;
    private final TimelineExchange exchange;
    private @Nullable Timeline timeline; // null until this member has read the location as the leader
    private Base own = Base.NONE; // in this member's location, where its log archive continues it
    private Set<Long> lifts = Set.of(); // in the record of that backup
    private Base latest = Base.NONE; // in any member's location; kept when that member stops responding

    WriterTrust(BackupHost host) {
        cluster = host.cluster();
        exchange = host.exchange();
    }

    /** Describes the latest backup in a listing. Only its writer knows whether its data was replaced. */
    synchronized Base describe(TimelineId id, List<Entry> backups) {
        Entry backup = BackupCatalog.basesOf(backups, id).stream().findFirst().orElse(null);
        if (backup == null) {
            return Base.NONE;
        }
        long writer = Objects.requireNonNull(backup.origin()).writer().member();
        BackupContent content = Objects.requireNonNull(backup.known()).content();
        Set<Long> writers = writer == 0 ? content.currentIds() : Set.of(writer);
        boolean replaced =
                cluster.snapshotIndex() > backup.index() || (writer != 0 && backup.serial() < exchange.firstSerial());
        return new Base(backup.serial(), writers, replaced && writers.contains(cluster.memberId()), content.removals());
    }

    /**
     * Returns whether the latest backup in a listing is distrusted, and another directory may have a later one. A
     * restore prefers the longest log, so further segments would bring the discarded data back.
     */
    boolean isObsolete(Timeline held, List<Entry> backups) {
        Base base = describe(held.id(), backups);
        return base.serial() < held.serial() && (base.replaced() || hasLeft(base));
    }

    /** Notes what this member has found as the leader. */
    synchronized void found(Timeline held, List<Entry> backups, List<TimelineStatus> members) {
        TimelineId id = held.id();
        own = describe(id, backups);
        lifts = BackupCatalog.basesOf(backups, id).stream()
                .findFirst()
                .map(backup -> Objects.requireNonNull(backup.origin()).writer().lifts())
                .orElse(Set.of());
        latest = members.stream()
                .filter(member -> member.held().is(id))
                .map(TimelineStatus::base)
                .reduce(timeline != null && timeline.is(id) ? later(latest, own) : own, WriterTrust::later);
        timeline = held;
    }

    private static Base later(Base one, Base other) {
        return other.serial() > one.serial() || (other.serial() == one.serial() && other.replaced()) ? other : one;
    }

    synchronized void follow() {
        timeline = null;
    }

    /** Returns why the leader needs a new full backup; empty if it needs none. */
    synchronized String doubt() {
        if (timeline == null) {
            return "";
        } else if (hasLeft(own) || hasLeft(latest)) {
            return "the writer of the latest full backup has left the cluster";
        } else if (own.replaced() || latest.replaced()) {
            return "the writer of the latest full backup has had its data replaced";
        } else if (timeline.serial() > 0 && latest.removals() < cluster.removals()) {
            return "a member has left the cluster since the latest full backup"; // it may have archived wrong revisions
        }
        return lifts.containsAll(cluster.lifts()) ? "" : "a verdict was lifted after the latest full backup";
    }

    private boolean hasLeft(Base backup) {
        List<Long> peers = cluster.otherMembers();
        return backup.writers().stream().anyMatch(id -> id != cluster.memberId() && !peers.contains(id));
    }
}
