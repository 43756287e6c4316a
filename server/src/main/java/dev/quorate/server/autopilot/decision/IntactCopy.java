/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot.decision;

import dev.quorate.server.autopilot.state.History;
import dev.quorate.server.autopilot.state.History.Fork;
import dev.quorate.server.node.Position;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Data that no member runs on, but from which a recovery could start. Its log is readable. All of the data has been
 * verified if it was marked as corrupt, or if {@code quoratectl recover} is about to use it. Immutable.
 *
 * @param place where it was set aside; null for the data that is still in place, but whose id was given up
 * @param history the history in its record
 * @param end the last entry in its log
 */
@API(status = API.Status.INTERNAL)
public record IntactCopy(@Nullable String place, History history, Position end) {
    /**
     * Returns the last entry that this copy shares with the current history, if that entry is later than
     * {@code ownEnd}. Returns empty otherwise, and if the copy belongs to another history.
     */
    public Optional<Position> leadOver(History current, Position ownEnd) {
        Optional<Fork> fork = current.forkFrom(history);
        if (history.clusterId() == 0 || (fork.isEmpty() && !current.contains(history))) {
            return Optional.empty();
        }
        // Entries after a fork are not part of the current history, so they do not count in the comparison.
        Position shared =
                fork.map(Fork::end).filter(limit -> limit.compareTo(end) < 0).orElse(end);
        return Optional.of(shared).filter(position -> position.compareTo(ownEnd) > 0);
    }
}
