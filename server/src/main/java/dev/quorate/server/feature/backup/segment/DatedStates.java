/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.segment;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.server.timeline.TimelineId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/**
 * The states that the names and records of a location date, in the order of the log. It explains why a time cannot be
 * restored, and offers the states beside it.
 *
 * @param millis the requested time
 */
@API(status = API.Status.INTERNAL)
public record DatedStates(String location, List<State> states, long millis) {
    /**
     * The state of a full backup, or that in the name of a segment.
     *
     * @param restorable whether a full backup, and the log after it, lead to its revision
     */
    public record State(TimelineId timeline, LogMark mark, boolean backup, boolean restorable) {
        private String offer(String flags) {
            return "the revision " + mark.revision() + " of " + Instant.ofEpochMilli(mark.millis())
                    + ", which \"quoratectl backup fetch\" restores with --timeline=" + timeline + flags;
        }

        private String byRevision() {
            return offer(" --rev=" + mark.revision());
        }

        private String byTime() {
            return backup ? offer(" --time=" + Instant.ofEpochMilli(mark.millis())) : byRevision();
        }
    }

    public boolean isContradictory() {
        DateOrder dates = new DateOrder(millis);
        states.forEach(state -> dates.add(state.mark.millis()));
        return dates.isBroken();
    }

    /**
     * Refuses a time that the dates pass more than once.
     *
     * @param early the states before the first entry that is dated out of order
     */
    public SnapshotException contradiction(Predicate<State> early) {
        DateOrder dates = new DateOrder(millis);
        List<State> orderly = states.stream()
                .takeWhile(state -> {
                    dates.add(state.mark.millis());
                    return dates.isBefore() && early.test(state);
                })
                .toList();
        State start =
                last(orderly, _ -> true).or(() -> first(states, _ -> true)).orElseThrow();
        State end = lastBefore();
        return refusal(
                "the dates around that time contradict the order of the log, so a clock was wrong. They first pass it near "
                        + start.byRevision() + ". They last pass it after " + end.byRevision()
                        + firstAfter(end)
                                .map(next -> ", and before " + next.byRevision())
                                .orElse(""));
    }

    /** Refuses a time between two states, or after the last one. */
    public SnapshotException unknown() {
        State before = lastBefore();
        State after = firstAfter(before).orElse(null);
        String lacking = "it lacks the writes around that time, or their times. The last known state before it is ";
        if (after != null) {
            boolean alike = after.mark.revision() == before.mark.revision(); // they differ in users or leases
            Function<State, String> offer = alike ? State::byTime : State::byRevision;
            return refusal(lacking + offer.apply(before) + ". The first one after it is " + offer.apply(after));
        }
        return refusal(
                before.equals(states.getLast())
                        ? "it ends earlier, because the cluster was idle, or its later writes are not archived. The latest state is "
                                + before.offer(" and without --time")
                        : lacking + before.byRevision() + ". The later segments follow a gap");
    }

    private Optional<State> firstAfter(State state) {
        return first(states.subList(states.indexOf(state), states.size()), later -> later.mark.millis() > millis);
    }

    /** The backup on which the search has begun is one. */
    private State lastBefore() {
        return last(states, state -> state.mark.millis() <= millis).orElseThrow();
    }

    private static Optional<State> last(List<State> among, Predicate<State> wanted) {
        return first(among.reversed(), wanted);
    }

    private static Optional<State> first(List<State> among, Predicate<State> wanted) {
        return among.stream().filter(State::restorable).filter(wanted).findFirst();
    }

    private SnapshotException refusal(String reason) {
        return new SnapshotException(
                location + " cannot restore the state at " + Instant.ofEpochMilli(millis) + ": " + reason, null);
    }
}
