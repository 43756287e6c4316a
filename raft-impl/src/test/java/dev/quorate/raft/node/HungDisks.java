/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.simulation.FairElections;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes disks hang for many election timeouts and checks progress during the run. If a majority of the voters is
 * connected and has working disks, these voters answer requests, and the member with the hung disk is not their leader.
 *
 * <p>At first all other faults continue. Then they are repaired, and the rules must hold after some election timeouts.
 * The second half of that time has {@link FairElections}. Afterwards the run continues.
 */
final class HungDisks {
    private static final int ONE_OF_BLOCKS = 600;
    private static final int EVENTS_MAX = 2000;
    private static final int ELECTIONS_MAX = 25; // a few elections in a row may fail, since votes can be split

    /** The simulation in which a disk hangs. */
    interface Cluster {
        /** Runs one event, which may be a fault. Returns false at the end of the run. */
        boolean stepOnce();

        /** Repairs all faults except the hung disk. */
        void repairOtherFaults();

        /** Advances the clock of each member by a tick and processes all resulting events. */
        void round();

        /** Enables faults again. */
        void resumeFaults();

        /** Returns a member, null if it does not exist. */
        @Nullable
        SimulatedMember member(long id);
    }

    private final Cluster cluster;
    private final World world;
    private final int electionTicks;
    private final FairElections fairElections = new FairElections();
    private int checked;

    HungDisks(Cluster cluster, World world, int electionTicks) {
        this.cluster = cluster;
        this.world = world;
        this.electionTicks = electionTicks;
    }

    /** Returns how many times the rules were checked. */
    int checked() {
        return checked;
    }

    /** Makes the disk of a member hang with a small probability. Returns false if it does not hang. */
    boolean maybeHang(SimulatedLife life) {
        if (world.dice(ONE_OF_BLOCKS) != 0) {
            return false;
        }
        boolean running = true;
        for (int i = world.dice(EVENTS_MAX); i > 0 && running && !life.isDead(); i--) {
            running = cluster.stepOnce();
        }
        if (running && !life.isDead()) {
            cluster.repairOtherFaults();
            check(life);
            cluster.resumeFaults();
        }
        return true;
    }

    private void check(SimulatedLife hung) {
        runTicks(2 * electionTicks); // completes configuration changes in progress
        ConfState confState = latestConfState();
        List<SimulatedLife> healthy = healthy(hung, confState);
        if (2 * healthy.size() <= confState.voters().size()) {
            return;
        }
        checked++;
        for (SimulatedLife life : healthy) {
            awaitAnswers(hung, life, confState);
            fairElections.end();
        }
        boolean stalled = hung.workers().stream()
                .anyMatch(worker -> worker.isCurrent() && !worker.name().contains("snapshot"));
        for (int i = 0; i < ELECTIONS_MAX * electionTicks && leads(hung); i++) {
            runTicks(1);
        }
        world.invariants()
                .require(
                        !leads(hung) || !stalled || hasChanged(hung, confState, healthy.size()),
                        "a leader with a hung disk gives up leadership",
                        hung,
                        describe(hung, confState));
    }

    /**
     * Returns whether a member is the leader. A member that is being stopped has closed its transport and does not
     * count.
     */
    private static boolean leads(SimulatedLife life) {
        RaftNode node = life.node();
        return node != null && life.receiver() != null && node.status().isLeader();
    }

    private void runTicks(int rounds) {
        for (int i = 0; i < rounds; i++) {
            cluster.round();
        }
    }

    private ConfState latestConfState() {
        Invariants invariants = world.invariants();
        return invariants.state(invariants.applied()).confState();
    }

    /** Returns the voters with working disks that have applied the configuration. */
    private List<SimulatedLife> healthy(SimulatedLife hung, ConfState confState) {
        List<SimulatedLife> healthy = new ArrayList<>();
        for (long id : confState.voters()) {
            SimulatedMember member = cluster.member(id);
            SimulatedLife life = member == null ? null : member.life();
            RaftCore core = life == null ? null : life.core();
            if (life != null
                    && life != hung
                    && core != null
                    && !life.isBusy()
                    && core.confState().isEquivalent(confState)) {
                healthy.add(life);
            }
        }
        return healthy;
    }

    /** Returns whether a configuration change was committed meanwhile. It may have removed the healthy majority. */
    private boolean hasChanged(SimulatedLife hung, ConfState confState, int count) {
        return !latestConfState().isEquivalent(confState)
                || healthy(hung, confState).size() < count;
    }

    private void awaitAnswers(SimulatedLife hung, SimulatedLife asked, ConfState confState) {
        RaftNode node = asked.node();
        int writes = world.history().answeredWrites();
        boolean[] read = new boolean[1];
        for (int i = 0; i < ELECTIONS_MAX * electionTicks && node != null; i++) {
            if (world.history().answeredWrites() > writes && read[0]) {
                return;
            }
            if (2 * i >= ELECTIONS_MAX * electionTicks) {
                fairElections.begin(
                        healthy(hung, confState), voter -> voter.member().disk());
            }
            if (i % electionTicks == 0) {
                asked.clients().write(node, 1);
                node.readIndex(new ReadIndexListener() {
                    @Override
                    public void confirmed(long index) {
                        read[0] = true;
                    }

                    @Override
                    public void failed(DropReason reason) {}
                });
            }
            runTicks(1);
        }
        world.invariants()
                .require(
                        hasChanged(hung, confState, 1),
                        "a healthy majority answers requests while a disk hangs",
                        asked,
                        hung,
                        read[0],
                        describe(hung, confState));
    }

    private List<String> describe(SimulatedLife hung, ConfState confState) {
        List<String> lines = new ArrayList<>();
        lines.add("hung "
                + hung.workers().stream()
                        .filter(SimulatedWorker::isCurrent)
                        .map(SimulatedWorker::name)
                        .toList());
        for (long id : confState.voters()) {
            SimulatedMember member = cluster.member(id);
            SimulatedLife life = member == null ? null : member.life();
            RaftNode node = life == null ? null : life.node();
            lines.add(
                    node == null
                            ? id + " down"
                            : node.status() + " " + node.core().role() + " stalled " + node.stalledWorkers() + " "
                                    + node.core().progress());
        }
        return lines;
    }
}
