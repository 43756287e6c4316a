/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.backup.BackupChoice;
import dev.quorate.server.backup.BackupOwner;
import dev.quorate.server.backup.KnownSnapshot;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The data with which empty seeds would bootstrap their cluster.
 *
 * @param holder name of the seed that has the snapshot
 * @param snapshot null for an empty cluster
 * @param obstacle why an operator has to decide; otherwise empty
 */
record BootstrapSource(String holder, @Nullable KnownSnapshot snapshot, String obstacle) {
    private record Place(String seed, KnownSnapshot file) {}

    /** Chooses the latest snapshot that may be restored. It has to supersede all others. */
    static BootstrapSource of(SortedMap<String, Report> seeds, BackupOwner owner) {
        List<Place> all = seeds.entrySet().stream()
                .flatMap(seed -> seed.getValue().snapshots().stream().map(file -> new Place(seed.getKey(), file)))
                .toList();
        if (seeds.values().stream()
                .anyMatch(seed -> !seed.obstacle().isEmpty() && seed.snapshots().isEmpty())) {
            return blocked("a new cluster would not have the known data");
        } else if (all.stream().noneMatch(place -> place.file.isRestorable())) {
            return all.isEmpty()
                    ? new BootstrapSource("", null, "")
                    : blocked("a new cluster would not have the known data");
        } else if (seeds.values().stream().anyMatch(seed -> !seed.status().recovers())) {
            return blocked("initial-snapshot needs a newer release on all seeds");
        }
        BackupChoice choice = BackupChoice.among(all.stream().map(Place::file).toList(), owner);
        return choice.snapshot() == null
                ? blocked("a new cluster would not have the known data: " + choice.obstacle())
                : new BootstrapSource(all.get(choice.index()).seed, choice.snapshot(), "");
    }

    private static BootstrapSource blocked(String obstacle) {
        return new BootstrapSource("", null, obstacle);
    }
}
