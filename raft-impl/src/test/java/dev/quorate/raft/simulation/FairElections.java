/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * Ends a run of unlucky election timeouts, so that a rule with a deadline does not depend on chance.
 *
 * <p>Raft has no deadline for an election. If each healthy voter is needed for a quorum, only those with the most
 * up-to-date log can win. Without pre-vote, each campaign of another voter begins a term and restarts their timers, as
 * in etcd-io/raft v3.7.0 ({@code reset} in {@code raft.go}). Any number of elections in a row can therefore fail.
 *
 * <p>This class only selects among the random numbers that a member can draw. A cluster that no choice of timeouts
 * helps still misses the deadline.
 */
public final class FairElections {
    private final List<SimulatedProcess> steered = new ArrayList<>();

    /** Part of the range from which a process draws its random delays. */
    enum Delays {
        ANY,
        SHORTEST,
        UPPER_HALF
    }

    /**
     * Lets the voter with the most up-to-date log time out first, from its next term until {@link #end}.
     *
     * @param <P> type of the processes
     * @param voters the healthy voters
     * @param disk returns the disk of a voter
     */
    public <P extends SimulatedProcess> void begin(List<P> voters, Function<P, SimulatedDisk> disk) {
        end();
        steered.addAll(voters);
        steered.forEach(voter -> voter.delays(Delays.UPPER_HALF));
        Comparator<SimulatedDisk> upToDate = Comparator.<SimulatedDisk>comparingLong(log -> log.term(log.lastIndex()))
                .thenComparingLong(SimulatedDisk::lastIndex);
        voters.stream().max(Comparator.comparing(disk, upToDate)).ifPresent(voter -> voter.delays(Delays.SHORTEST));
    }

    /** Leaves all timeouts to chance again. */
    public void end() {
        steered.forEach(voter -> voter.delays(Delays.ANY));
        steered.clear();
    }
}
