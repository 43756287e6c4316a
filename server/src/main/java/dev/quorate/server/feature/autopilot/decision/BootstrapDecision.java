/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.api.model.Member;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Repair.Step;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.feature.backup.state.BackupChoice;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides with which data empty seeds may bootstrap a cluster. {@link JoinDecision} decides when they do.
 *
 * <p>A new cluster must include all data that any seed knows of. So it begins empty only if no seed knows of any data,
 * and from a snapshot only if that file is at least as late as all other known files.
 *
 * @param holder the name of the seed that has the snapshot; empty without a snapshot
 * @param snapshot the file to restore; null unless the outcome is {@code RESTORE}
 * @param detail explains the outcome {@code NO_LATEST_SNAPSHOT} to people; otherwise empty
 * @param choices the settings among which an operator can choose then; otherwise empty
 */
@API(status = API.Status.INTERNAL)
public record BootstrapDecision(
        Outcome outcome, String holder, @Nullable KnownSnapshot snapshot, String detail, String choices) {
    /** Only the first two outcomes allow a bootstrap. */
    public enum Outcome {
        /** No seed knows of any data that the operator has not excluded, so the cluster begins empty. */
        EMPTY,
        /** The cluster begins with the snapshot. */
        RESTORE,
        /** A seed has not read its snapshot files yet. */
        READING,
        /** A seed knows of data that is not in a file that {@code initial-snapshot} offers. */
        KNOWN_DATA,
        /** None of the offered files is known to include all other files. */
        NO_LATEST_SNAPSHOT,
        /** No seed finds a state, although {@code initial-snapshot} names a location that should have one. */
        EMPTY_LOCATION
    }

    /**
     * The data that one empty seed knows of.
     *
     * @param callers the seed itself, and the instances that have called it recently
     * @param backup describes a backup in its backup directory, if it has no {@code initial-snapshot}
     * @param unread whether it has {@code initial-snapshot}, but has not read those files yet
     * @param files the files that it has read for {@code initial-snapshot}
     */
    public record KnownData(
            List<Instance> callers, Optional<String> backup, boolean unread, List<KnownSnapshot> files) {
        /** Returns the kind of obstacle that this data is to a bootstrap, or {@code NONE}. */
        public Obstacle.Kind objection() {
            if (callerWithData().isPresent() || backup.isPresent()) {
                return Obstacle.Kind.BLOCKED;
            } else if (unread) {
                return Obstacle.Kind.READING;
            }
            return snapshots().isEmpty() ? Obstacle.Kind.NONE : Obstacle.Kind.SNAPSHOTS;
        }

        public Optional<Instance> callerWithData() {
            return callers.stream().filter(Instance::hasData).findFirst();
        }

        /** Returns the instances that have written their data to a snapshot, and now count as empty. */
        public List<Instance> exporters() {
            return callers.stream()
                    .filter(caller -> caller.repair().step() == Step.EXPORTED)
                    .toList();
        }

        /** Returns all files that a bootstrap must include. */
        public List<KnownSnapshot> snapshots() {
            Stream<KnownSnapshot> exports =
                    exporters().stream().map(caller -> caller.repair().file());
            return Stream.concat(files.stream(), exports).toList();
        }
    }

    private record Place(String seed, KnownSnapshot file) {}

    /** Decides from the responses of all seeds, by their names. */
    public static BootstrapDecision of(
            SortedMap<String, Report> seeds, BackupOwner owner, TimelineSelection selection) {
        List<Place> all = seeds.entrySet().stream()
                .flatMap(seed ->
                        seed.getValue().obstacle().snapshots().stream().map(file -> new Place(seed.getKey(), file)))
                .filter(place -> place.file.kind() != KnownSnapshot.Kind.EMPTY)
                .toList();
        if (anyObjects(seeds, Obstacle.Kind.READING)) {
            return only(Outcome.READING);
        } else if (anyObjects(seeds, Obstacle.Kind.BLOCKED)) {
            return only(Outcome.KNOWN_DATA);
        } else if (all.isEmpty() && anyObjects(seeds, Obstacle.Kind.SNAPSHOTS)) {
            return only(Outcome.EMPTY_LOCATION);
        } else if (all.isEmpty() && selection.chosen() == null) {
            return only(Outcome.EMPTY);
        } else if (!all.isEmpty() && all.stream().noneMatch(place -> isChoosable(place.file, owner, selection))) {
            return only(Outcome.KNOWN_DATA);
        }
        BackupChoice choice = BackupChoice.among(all.stream().map(Place::file).toList(), owner, selection);
        if (!choice.obstacle().isEmpty()) {
            return new BootstrapDecision(Outcome.NO_LATEST_SNAPSHOT, "", null, choice.obstacle(), choice.choices());
        }
        KnownSnapshot best = choice.snapshot();
        if (best != null && best.isOutvoted()) {
            return new BootstrapDecision(
                    Outcome.NO_LATEST_SNAPSHOT,
                    "",
                    null,
                    best.describeOutvoted(),
                    "Start the seeds from the last good state, which \"quoratectl backup verify\" names."
                            + " To restore the suspect data anyway, delete its marker .outvoted-NAME in the backup location, and restart the seeds");
        }
        return choice.snapshot() == null
                ? only(Outcome.EMPTY)
                : new BootstrapDecision(Outcome.RESTORE, all.get(choice.index()).seed, choice.snapshot(), "", "");
    }

    /** Returns whether {@code initial-snapshot} can restore a file, or pass over it as that of another cluster. */
    private static boolean isChoosable(KnownSnapshot file, BackupOwner seeds, TimelineSelection selection) {
        BackupOrigin origin = file.origin();
        boolean elsewhere =
                origin != null && !seeds.sharesAddress(origin.owner().peerUrls());
        return file.isOffered()
                || file.kind() == KnownSnapshot.Kind.LOG
                || file.kind() == KnownSnapshot.Kind.LOST
                || (elsewhere && !selection.location().isEmpty());
    }

    /**
     * Returns the path in this seed's {@code initial-snapshot} if that setting is certainly wrong. That is so if the
     * path does not exist here, and no other seed has, or may have, the file that its own setting names.
     */
    public static Optional<KnownSnapshot> wrongPath(Obstacle own, Survey survey) {
        boolean elsewhere = anyObjects(survey.answers(), Obstacle.Kind.BLOCKED)
                || survey.answers().values().stream()
                        .flatMap(seed -> seed.obstacle().snapshots().stream())
                        .anyMatch(file -> file.kind() == KnownSnapshot.Kind.NAMED);
        return own.snapshots().stream()
                .filter(file -> !elsewhere && file.kind() == KnownSnapshot.Kind.MISSING)
                .findFirst();
    }

    public boolean isAllowed() {
        return outcome == Outcome.EMPTY || outcome == Outcome.RESTORE;
    }

    public boolean needsOperator() {
        return !isAllowed() && outcome != Outcome.READING;
    }

    /** Returns the initial members. With a snapshot, only the seed that has the file votes at first. */
    public List<Member> founders(Stream<Instance> seeds) {
        return seeds.map(seed -> new Member(
                        seed.id(),
                        seed.name(),
                        seed.self().peerUrls(),
                        List.of(),
                        snapshot != null && !seed.name().equals(holder)))
                .toList();
    }

    private static boolean anyObjects(SortedMap<String, Report> seeds, Obstacle.Kind kind) {
        return seeds.values().stream().anyMatch(seed -> seed.obstacle().kind() == kind);
    }

    private static BootstrapDecision only(Outcome outcome) {
        return new BootstrapDecision(outcome, "", null, "", "");
    }
}
