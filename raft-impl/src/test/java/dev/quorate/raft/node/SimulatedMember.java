/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.log.SimulatedWal;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedHost;
import dev.quorate.raft.spi.SnapshotMark;
import org.jspecify.annotations.Nullable;

/** A member with its persistent data and its current process. */
final class SimulatedMember implements SimulatedHost {
    private final long id;
    private final SimulatedDisk disk;
    private final SimulatedStore store = new SimulatedStore();
    private @Nullable SimulatedWal wal;
    private @Nullable SimulatedLife life;
    private boolean paused;
    private boolean retired;

    SimulatedMember(long id) {
        this.id = id;
        disk = new SimulatedDisk(id);
    }

    @Override
    public long id() {
        return id;
    }

    SimulatedDisk disk() {
        return disk;
    }

    /** Makes all processes of this member use the real WAL. */
    void useWal(World world) {
        wal = new SimulatedWal(disk, world, world.invariants());
    }

    int tornTails() {
        return wal == null ? 0 : wal.tornTails();
    }

    SimulatedStore store() {
        return store;
    }

    /** Returns the current process, null while the member is down. */
    @Override
    public @Nullable SimulatedLife life() {
        return life;
    }

    @Override
    public boolean isPaused() {
        return paused;
    }

    void paused(boolean pause) {
        paused = pause;
    }

    boolean isRetired() {
        return retired;
    }

    /** Marks the member as removed. It is never started again. */
    void retire() {
        retired = true;
    }

    /** Starts a process with the persistent data. */
    void start(World world, SimulatedMemberSettings settings) {
        SimulatedLife next = new SimulatedLife(this, world);
        SimulatedWal.Opened opened =
                wal == null ? null : wal.open(next, store.latest().index());
        SnapshotMark mark = disk.mark();
        if (mark.index() > store.latest().index()) {
            install(mark, world.invariants()); // the last process died before it could install this snapshot
        }
        paused = false;
        life = next;
        next.start(settings, opened);
    }

    void install(SnapshotMark mark, Invariants invariants) {
        MachineState received = store.received(mark.index());
        if (received == null) {
            throw invariants.violated("storage has the snapshot at the beginning of the log", id, mark, store.latest());
        }
        invariants.installed(id, mark, received);
        store.replace(received);
    }

    /** Kills the process. */
    void crash(World world) {
        SimulatedLife dying = life;
        if (dying != null) {
            life = null;
            dying.die();
            if (wal == null) { // otherwise the next start finds out what the files have kept
                disk.breakOff(world);
            }
            store.crash(world);
        }
    }

    /** Shuts the process down. */
    void stop(World world) {
        SimulatedLife ending = life;
        if (ending != null) {
            ending.close();
            crash(world);
        }
    }
}
