/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.TimelineId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Finds the latest state among the files of all timelines, and the files that forbid restoring it. A pure function.
 *
 * <p>A file is <em>near</em> if it shares a peer address with the seeds, has no record, or is of the chosen timeline.
 * The restored state must supersede each near file. Any other file may be of a drill, so it never wins. But it may also
 * be of this cluster after a move, so it can make the seeds wait. Clocks decide only about waiting.
 *
 * <p>The seeds wait if the location also has one of these timelines:
 *
 * <ul>
 *   <li>A near one with writes that the latest one lacks, even if only in segments. It is ignored if it has another
 *       token and {@code --initial-snapshot} names a file.
 *   <li>One at other addresses that was restored from the seeds' timeline, unless that has written since.
 *   <li>One at other addresses that has the seeds' token and has written later, unless it or its first ancestor began
 *       empty at other addresses.
 * </ul>
 */
@API(status = API.Status.INTERNAL)
public record BackupRanking(List<KnownSnapshot> all, BackupOwner seeds, TimelineSelection selection) {
    /** Returns the files that count. A new token shows that a named file is meant, and is not left over. */
    List<KnownSnapshot> files() {
        boolean named = all.stream().anyMatch(file -> file.kind() == Kind.NAMED);
        return all.stream()
                .filter(file -> !selection.hides(file) && (!named || file.kind() == Kind.NAMED || !hasOtherToken(file)))
                .toList();
    }

    public boolean isNear(KnownSnapshot file) {
        BackupOrigin origin = file.origin();
        return origin == null
                || file.kind() == Kind.NAMED
                || isChosen(file)
                || seeds.sharesAddress(origin.owner().peerUrls());
    }

    boolean isChosen(KnownSnapshot file) {
        return file.isOf(selection.chosen());
    }

    public boolean hasOtherToken(KnownSnapshot file) {
        BackupOrigin origin = file.origin();
        return origin != null
                && !origin.owner().equals(BackupOwner.UNKNOWN)
                && origin.owner().tokenHash() != seeds.tokenHash();
    }

    /** Returns the files that may be restored, and that no other such file is later than. */
    public List<KnownSnapshot> candidates() {
        List<KnownSnapshot> offered = files().stream()
                .filter(file -> file.isOffered() && isNear(file))
                .sorted(Comparator.comparing(KnownSnapshot::isOutvoted)) // among equals, the first is restored
                .toList();
        List<KnownSnapshot> latest = offered.stream()
                .filter(file -> offered.stream().noneMatch(other -> isLater(other, file)))
                .toList();
        return latest.isEmpty() ? offered : latest;
    }

    /** Returns the files that may have writes which a candidate lacks. */
    List<KnownSnapshot> rivalsOf(KnownSnapshot best) {
        List<KnownSnapshot> files = files();
        List<KnownSnapshot> superseded =
                supersededBy(best, files.stream().filter(this::isNear).toList());
        return files.stream().filter(other -> isRival(other, best, superseded)).toList();
    }

    private boolean isRival(KnownSnapshot other, KnownSnapshot best, List<KnownSnapshot> superseded) {
        if (other.kind() == Kind.MISSING) {
            // A named file has to be on one seed only. A directory that is missing may have had the latest backup.
            return best.kind() != Kind.NAMED;
        } else if (other.kind() == Kind.LOG && isChosen(other) && isChosen(best)) {
            return false; // the operator does without the segments that continue no backup
        } else if (other.kind() == Kind.LOST
                && isChosen(other)
                && isChosen(best)
                && all.stream().anyMatch(log -> log.kind() == Kind.LOG && isChosen(log))) {
            return false; // the operator also gives up the lost backup that those segments continue
        } else if (isNear(other)) {
            return isLater(other, best) || !superseded.contains(other);
        }
        return superseded.stream().noneMatch(file -> file.supersedes(other)) && mayContinue(other, best);
    }

    /** Returns whether a timeline at other or unknown addresses may be this cluster at a later time. */
    private boolean mayContinue(KnownSnapshot far, KnownSnapshot best) {
        BackupOrigin origin = Objects.requireNonNull(far.origin());
        if (best.origin() != null
                && (far.sharesTimelineWith(best) || ancestryOf(far).descendsFrom(best.timelineId()))
                && far.supersedes(best)) {
            return true;
        }
        boolean unknown = origin.owner().equals(BackupOwner.UNKNOWN);
        return far.millis() > best.millis() && (unknown || (!hasOtherToken(far) && !beganEmptyElsewhere(far, best)));
    }

    /** Returns whether a timeline or its first ancestor began empty, and none of its ancestors is of this cluster. */
    private boolean beganEmptyElsewhere(KnownSnapshot far, KnownSnapshot best) {
        Set<TimelineId> ancestors = ancestryOf(far).forks().keySet();
        boolean beganEmpty = ancestryOf(far).root() != Ancestry.Root.UNKNOWN
                || ancestors.stream()
                        .limit(1)
                        .anyMatch(first -> all.stream()
                                .anyMatch(file -> file.isOf(first)
                                        && file.kind() != Kind.LOG
                                        && !ancestryOf(file).restored()));
        return beganEmpty
                && ancestors.stream()
                        .noneMatch(
                                id -> (best.origin() != null && ancestryOf(best).descendsFrom(id))
                                        || all.stream().anyMatch(file -> file.isOf(id) && isNear(file)));
    }

    static Ancestry ancestryOf(KnownSnapshot file) {
        return Objects.requireNonNull(file.origin()).timeline().ancestry();
    }

    static boolean isLater(KnownSnapshot one, KnownSnapshot other) {
        return one.supersedes(other) && !other.supersedes(one);
    }

    /** A timeline may have seen only its predecessor, and that one an earlier timeline. */
    private static List<KnownSnapshot> supersededBy(KnownSnapshot latest, List<KnownSnapshot> files) {
        List<KnownSnapshot> found = new ArrayList<>(List.of(latest));
        for (int i = 0; i < found.size(); i++) {
            for (KnownSnapshot file : files) {
                if (found.get(i).supersedes(file) && !found.contains(file)) {
                    found.add(file);
                }
            }
        }
        return found;
    }
}
