/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.node.Workers;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.Random;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A process of a member, from its start to its end. Calls that a dead process still makes have no effect: they return,
 * or throw {@link Crash}.
 */
public abstract class SimulatedProcess {
    private final long memberId;
    private final List<SimulatedWorker> workers = new ArrayList<>();
    private PeerTransport.@Nullable Receiver receiver;
    private boolean dead;
    private int receiving; // number of snapshots being received
    private int crashIn; // number of calls until the process dies; 0 for never
    private FairElections.Delays delays = FairElections.Delays.ANY;

    /**
     * Creates a process.
     *
     * @param memberId id of its member
     */
    protected SimulatedProcess(long memberId) {
        this.memberId = memberId;
    }

    /**
     * Returns the member id.
     *
     * @return the id
     */
    public final long memberId() {
        return memberId;
    }

    /** Waits for the disk while other events happen. The process may be dead afterwards. */
    public abstract void block();

    /** Like {@link #block}, but the disk does not hang. By default, no other event happens. */
    public void interleave() {}

    /** Called when the process dies within a call. */
    public abstract void crash();

    /**
     * Returns whether the current write fails.
     *
     * @return true if it fails
     */
    public abstract boolean failsNow();

    /**
     * Returns whether this process rejects messages of a member, since that member was removed.
     *
     * @param sender id of the member
     * @return true if it does
     */
    public abstract boolean refuses(long sender);

    /** Called after each event that concerns the process. */
    public abstract void touched();

    /**
     * Creates a thread of this process.
     *
     * @param name name of the thread
     * @param work the task of the thread
     * @return the thread
     */
    public final Workers.Worker worker(String name, Runnable work) {
        SimulatedWorker worker = new SimulatedWorker(name, work);
        workers.add(worker);
        return worker;
    }

    /**
     * Returns the threads.
     *
     * @return all threads; empty if the process is dead
     */
    public final List<SimulatedWorker> workers() {
        return workers;
    }

    /**
     * Sets the receiver of messages.
     *
     * @param listener the receiver, null to stop receiving
     */
    public final void listen(PeerTransport.@Nullable Receiver listener) {
        receiver = listener;
    }

    /**
     * Returns the receiver of messages.
     *
     * @return the receiver, null if the process receives no messages
     */
    public final PeerTransport.@Nullable Receiver receiver() {
        return dead ? null : receiver;
    }

    /**
     * Returns whether the process has ended.
     *
     * @return true if it has
     */
    public final boolean isDead() {
        return dead;
    }

    /** Throws {@link Crash} if the process is dead. */
    public final void requireAlive() {
        if (dead) {
            throw new Crash();
        }
    }

    /** Ends the process. */
    public void die() {
        dead = true;
        workers.clear();
    }

    /** Waits for the disk. Throws {@link Crash} if the process dies meanwhile. */
    public final void survive() {
        requireAlive();
        block();
        requireAlive();
    }

    /**
     * Returns the source of random numbers for the Raft node of this process.
     *
     * @param chance the random numbers of the simulation
     * @return the same numbers, except during {@link FairElections}
     */
    public final Random random(Chance chance) {
        return bound -> switch (delays) {
            case ANY -> chance.dice(bound);
            case SHORTEST -> 0;
            case UPPER_HALF -> (bound + chance.dice(bound)) / 2;
        };
    }

    final void delays(FairElections.Delays next) {
        delays = next;
    }

    final void receiving(int more) {
        receiving += more;
    }

    /**
     * Returns whether a thread waits for the disk. The process cannot be shut down then.
     *
     * @return true if one does
     */
    public boolean isBusy() {
        return receiving > 0 || workers.stream().anyMatch(SimulatedWorker::isCurrent);
    }

    /**
     * Makes the process die within a later call.
     *
     * @param calls number of calls until then; 0 for never
     */
    public final void crashIn(int calls) {
        crashIn = calls;
    }

    /**
     * Counts a call.
     *
     * @return true if the process dies in it
     */
    public final boolean crashesNow() {
        return crashIn > 0 && --crashIn == 0;
    }

    @Override
    public String toString() {
        return "member " + memberId;
    }
}
