/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot.decision;

import dev.quorate.server.autopilot.state.History;
import dev.quorate.server.autopilot.state.History.Fork;
import dev.quorate.server.node.Position;
import java.util.Optional;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Data that no member runs on, but from which a recovery could start. Its log is readable. If it was marked as corrupt,
 * or {@code quoratectl recover} is about to use it, all of it was read. Immutable.
 *
 * @param place where it was set aside; null for the data that is still in place, but whose id was given up
 * @param history the history in its record
 * @param end the last entry in its log
 */
@API(status = API.Status.INTERNAL)
public record IntactCopy(@Nullable String place, History history, Position end) {
    /**
     * Returns how far this copy leads in the history of its instance; empty if it is no better than that instance's own
     * log, or belongs to another history.
     */
    public Optional<Position> leadOver(History current, Position ownEnd) {
        Optional<Fork> fork = current.forkFrom(history);
        if (history.clusterId() == 0 || (fork.isEmpty() && !current.contains(history))) {
            return Optional.empty();
        }
        // What the copy has beyond a fork is not part of the current history, so it must not outrank that history.
        Position shared =
                fork.map(Fork::end).filter(limit -> limit.compareTo(end) < 0).orElse(end);
        return Optional.of(shared).filter(position -> position.compareTo(ownEnd) > 0);
    }
}
