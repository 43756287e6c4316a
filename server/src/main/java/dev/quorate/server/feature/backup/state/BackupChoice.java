/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.timeline.TimelineId;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The state to restore. The seeds, {@code backup fetch} and {@code backup verify} all choose it here, by the
 * {@link BackupRanking}.
 *
 * @param index the position of that state among the files
 * @param snapshot the state, with the record of any copy of it; null if an operator has to decide, or has excluded all
 * @param obstacle why an operator has to decide; otherwise empty
 * @param choices the settings among which the operator can choose; empty if no setting helps
 */
@API(status = API.Status.INTERNAL)
public record BackupChoice(int index, @Nullable KnownSnapshot snapshot, String obstacle, String choices) {
    private static final int CHOICES_MAX = 5;

    /** Chooses among the files of all seeds. A pure function. */
    public static BackupChoice among(List<KnownSnapshot> files, BackupOwner seeds, TimelineSelection selection) {
        List<KnownSnapshot> all =
                files.stream().map(file -> withRecord(file, files)).toList();
        BackupRanking ranking = new BackupRanking(all, seeds, selection);
        KnownSnapshot best = ranking.candidates().stream().findFirst().orElse(null);
        String obstacle = obstacleTo(best, ranking);
        if (!obstacle.isEmpty()) {
            String choices = choices(ranking);
            return new BackupChoice(
                    -1, null, obstacle + (choices.isEmpty() ? otherRemedy(best, ranking) : ""), choices);
        }
        return best == null
                ? new BackupChoice(-1, null, "", "")
                : new BackupChoice(
                        all.indexOf(best), best.isRestorable() ? best : best.at(best.path(), Kind.BACKUP), "", "");
    }

    private static String obstacleTo(@Nullable KnownSnapshot best, BackupRanking ranking) {
        TimelineId chosen = ranking.selection().chosen();
        if (chosen != null && ranking.all().stream().noneMatch(file -> knows(file, chosen))) {
            return "the location has no timeline " + chosen + ", so check both with \"quoratectl backup list\"";
        } else if (best == null) {
            return ranking.files().isEmpty() ? "" : whyNoCandidate(ranking);
        }
        Optional<String> lost = describeLost(ranking.rivalsOf(best));
        if (lost.isPresent()) {
            return lost.get();
        }
        for (KnownSnapshot rival : ranking.rivalsOf(best)) {
            if (rival.kind() == Kind.LOG) {
                return "timeline " + rival.timelineId() + " has writes that " + best.path()
                        + " lacks, but no full backup";
            } else if (!ranking.isNear(rival)) {
                return "timeline " + rival.timelineId()
                        + " has other peer addresses, and may have continued this cluster after " + best.path();
            }
            return rival.path() + " is missing, newer than " + best.path() + ", or of another cluster";
        }
        return best.kind() != Kind.NAMED && !ranking.isChosen(best) && ranking.hasOtherToken(best)
                ? "the latest backup, " + best.path() + ", has another initial-cluster-token"
                : "";
    }

    private static String whyNoCandidate(BackupRanking ranking) {
        List<KnownSnapshot> near =
                ranking.files().stream().filter(ranking::isNear).toList();
        if (near.isEmpty() && ranking.files().stream().anyMatch(KnownSnapshot::isOffered)) {
            return "no backup has the peer addresses of the seeds";
        }
        List<KnownSnapshot> files = near.isEmpty() ? ranking.files() : near;
        return describeLost(files)
                .orElse("initial-snapshot has no backup of these seeds, but a seed "
                        + files.get(0).describe());
    }

    private static Optional<String> describeLost(List<KnownSnapshot> files) {
        return files.stream()
                .filter(file -> file.kind() == Kind.LOST)
                .max(Comparator.comparingLong(KnownSnapshot::millis))
                .map(
                        file -> "the full backup " + file.path()
                                + " is missing. First try to put it back, from a copy or"
                                + " an earlier version of the object; the seeds then continue by themselves. Go on only if it is lost for good");
    }

    /** The retention may have deleted a chosen timeline since the setting was made. */
    private static boolean knows(KnownSnapshot file, TimelineId id) {
        return file.isOf(id)
                || (file.origin() != null && BackupRanking.ancestryOf(file).descendsFrom(id));
    }

    private static String otherRemedy(@Nullable KnownSnapshot best, BackupRanking ranking) {
        if (describeLost(best == null ? ranking.files() : ranking.rivalsOf(best))
                .isPresent()) {
            return " (then move its record away)";
        }
        return best != null && ranking.rivalsOf(best).isEmpty() && ranking.hasOtherToken(best)
                ? " (correct the token, or name the file in --initial-snapshot)"
                : " (name the latest file in --initial-snapshot. If the seeds still wait, move the other backups away,"
                        + " which deletes nothing)";
    }

    /** Returns a sentence for each state that a setting can select, the latest first. */
    private static String choices(BackupRanking ranking) {
        List<KnownSnapshot> offered =
                ranking.all().stream().filter(KnownSnapshot::isOffered).toList();
        Stream<String> restores = offered.stream()
                .filter(file -> offered.stream()
                        .noneMatch(other -> BackupRanking.isLater(other, file) && hasOwnerOf(other, file)))
                .sorted(Comparator.comparingLong(KnownSnapshot::millis).reversed())
                .flatMap(file -> Stream.ofNullable(selectionOf(file, ranking))
                        .map(setting -> "To restore " + describe(file) + ", use " + setting.asFlag()))
                .distinct()
                .limit(CHOICES_MAX);
        boolean mayStartEmpty =
                ranking.candidates().isEmpty() && ranking.all().stream().allMatch(file -> file.origin() != null);
        TimelineSelection none = ranking.selection().choosing(null);
        for (KnownSnapshot file : mayStartEmpty ? ranking.all() : List.<KnownSnapshot>of()) {
            none = none.without(file.timelineId());
        }
        String settings = Stream.concat(
                        restores, mayStartEmpty ? Stream.of("To start empty, use " + none.asFlag()) : Stream.empty())
                .collect(Collectors.joining(". "));
        return settings.isEmpty() ? "" : otherLocation(ranking, offered) + settings;
    }

    /**
     * The latest state may be where the members write their backups, while the setting names a file or an old place.
     */
    private static String otherLocation(BackupRanking ranking, List<KnownSnapshot> offered) {
        return ranking.all().stream()
                .filter(file -> file.kind() == Kind.PROTECTED && file.origin() != null)
                .filter(file -> ranking.isNear(file) || !ranking.hasOtherToken(file))
                .filter(file -> offered.stream()
                        .noneMatch(other -> other.supersedes(file)
                                || (other.kind() != Kind.NAMED
                                        && folderOf(other).equals(folderOf(file)))))
                .max(Comparator.comparingLong(KnownSnapshot::millis))
                .map(file -> "To restore " + describe(file) + ", set --initial-snapshot to the backup location. ")
                .orElse("");
    }

    private static String folderOf(KnownSnapshot file) {
        return file.path().substring(0, Math.max(0, file.path().lastIndexOf("backup-")));
    }

    private static boolean hasOwnerOf(KnownSnapshot one, KnownSnapshot other) {
        return one.origin() != null
                && other.origin() != null
                && Objects.requireNonNull(one.origin())
                        .owner()
                        .matches(Objects.requireNonNull(other.origin()).owner());
    }

    /** Returns the setting with which a state is restored, excluding only what it must; null if there is none. */
    private static @Nullable TimelineSelection selectionOf(KnownSnapshot wanted, BackupRanking current) {
        boolean byTimeline = wanted.kind() != Kind.NAMED && wanted.origin() != null;
        TimelineSelection selection = new TimelineSelection(
                current.selection().location(), byTimeline ? wanted.timelineId() : null, Set.of());
        while (true) {
            BackupRanking ranking = new BackupRanking(current.all(), current.seeds(), selection);
            List<KnownSnapshot> rivals = ranking.rivalsOf(wanted);
            if (rivals.isEmpty()) {
                boolean changes =
                        selection.chosen() != null || !selection.excluded().isEmpty();
                return changes && ranking.files().contains(wanted) ? selection : null;
            }
            KnownSnapshot rival = rivals.get(0);
            if (rival.origin() == null || rival.kind() == Kind.NAMED || ranking.isChosen(rival)) {
                return null;
            }
            selection = selection.without(rival.timelineId());
        }
    }

    private static String describe(KnownSnapshot state) {
        BackupOrigin origin = state.origin();
        return origin == null || state.kind() == Kind.NAMED
                ? state.path() + " without the later writes"
                : "timeline " + state.timelineId() + " (revision " + state.revision() + " of "
                        + Instant.ofEpochMilli(state.millis()) + ", written at "
                        + String.join(" ", new TreeSet<>(origin.owner().peerUrls())) + ")";
    }

    /** A file is often copied without its record. */
    private static KnownSnapshot withRecord(KnownSnapshot file, List<KnownSnapshot> files) {
        return files.stream()
                .filter(other -> file.origin() == null
                        && other.origin() != null
                        && other.kind() != Kind.LOG
                        && other.content().equals(file.content()))
                .findFirst()
                .map(original -> original.at(file.path(), file.kind()))
                .orElse(file);
    }
}
