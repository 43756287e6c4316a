/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Lineage.Fork;
import dev.quorate.server.timeline.Position;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Data that no member runs on, but from which a recovery could start. Its log is readable. All of the data has been
 * verified if it was marked as corrupt, or if {@code quoratectl recover} is about to use it. Immutable.
 *
 * @param place where it was set aside; null for the data that is still in place, but whose id was given up
 * @param lineage the lineage in its record
 * @param end the last entry in its log
 */
@API(status = API.Status.INTERNAL)
public record IntactCopy(@Nullable String place, Lineage lineage, Position end) {
    /**
     * Returns the last entry that this copy shares with the current lineage, if that entry is later than
     * {@code ownEnd}. Returns empty otherwise, and if the copy belongs to another lineage.
     */
    public Optional<Position> leadOver(Lineage current, Position ownEnd) {
        Optional<Fork> fork = current.forkFrom(lineage);
        if (lineage.clusterId() == 0 || (fork.isEmpty() && !current.contains(lineage))) {
            return Optional.empty();
        }
        // Entries after a fork are not part of the current lineage, so they do not count in the comparison.
        Position shared =
                fork.map(Fork::end).filter(limit -> limit.compareTo(end) < 0).orElse(end);
        return Optional.of(shared).filter(position -> position.compareTo(ownEnd) > 0);
    }
}
