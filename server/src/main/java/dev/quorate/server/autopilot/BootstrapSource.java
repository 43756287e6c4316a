/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.server.backup.KnownSnapshot;
import dev.quorate.server.backup.KnownSnapshot.Kind;
import java.util.Comparator;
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
    static BootstrapSource of(SortedMap<String, Report> seeds) {
        List<Place> all = seeds.entrySet().stream()
                .flatMap(seed -> seed.getValue().snapshots().stream().map(file -> new Place(seed.getKey(), file)))
                .toList();
        Place best = all.stream()
                .filter(place -> place.file.isRestorable())
                .max(Comparator.<Place>comparingLong(place -> place.file.revision())
                        .thenComparingInt(place -> place.file.memberIds().size()))
                .orElse(null);
        if (seeds.values().stream()
                .anyMatch(seed -> !seed.obstacle().isEmpty() && seed.snapshots().isEmpty())) {
            return blocked("a new cluster would not have the known data");
        } else if (best == null) {
            return all.isEmpty()
                    ? new BootstrapSource("", null, "")
                    : blocked("a new cluster would not have the known data");
        } else if (seeds.values().stream().anyMatch(seed -> !seed.status().recovers())) {
            return blocked("initial-snapshot needs a newer release on all seeds");
        }
        for (Place other : all) {
            // A named file has to be on one seed only. A directory that is missing may have had the latest backup.
            if (other.file.kind() == Kind.MISSING
                    ? best.file.kind() != Kind.NAMED
                    : !best.file.supersedes(other.file)) {
                return blocked("a new cluster would not have the known data: " + other.file.path()
                        + " is missing, newer than " + best.file.path() + ", or of another cluster");
            }
        }
        return new BootstrapSource(best.seed, best.file, "");
    }

    private static BootstrapSource blocked(String obstacle) {
        return new BootstrapSource("", null, obstacle);
    }
}
