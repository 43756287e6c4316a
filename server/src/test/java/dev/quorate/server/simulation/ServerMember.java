/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.simulation.Crash;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Simulated member: its disks, which survive crashes, and its current process. */
final class ServerMember implements SimulatedHost {
    private final long id;
    private final SimulatedDisk disk;
    private final SimulatedStorage storage = new SimulatedStorage();
    private final MemberClock clock;
    private final Path folder; // for received snapshots
    private @Nullable ServerProcess life;
    private boolean paused;
    private boolean retired;

    ServerMember(long id, ServerWorld world, Path parent) {
        this.id = id;
        disk = new SimulatedDisk(id);
        clock = MemberClock.random(world);
        folder = parent.resolve(Long.toHexString(id));
        try {
            Files.createDirectory(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public @Nullable ServerProcess life() {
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

    /** Prevents further restarts, after the member was removed. */
    void retire() {
        retired = true;
    }

    /** Allows restarts again. */
    void resume() {
        retired = false;
    }

    SimulatedDisk disk() {
        return disk;
    }

    SimulatedStorage storage() {
        return storage;
    }

    MemberClock clock() {
        return clock;
    }

    Path folder() {
        return folder;
    }

    void start(ServerWorld world, ServerSettings settings) {
        start(world, settings, true);
    }

    void start(ServerWorld world, ServerSettings settings, boolean mayCrash) {
        paused = false;
        clock.setForStart(world);
        ServerProcess next = new ServerProcess(this, world);
        life = next;
        if (mayCrash && world.dice(8) == 0) {
            next.crashIn(1 + world.dice(6)); // during the recovery from the last crash
        }
        try {
            next.start(settings);
        } catch (Crash e) {
            if (!next.isDead()) {
                throw e;
            }
        }
    }

    /** Crashes the process. */
    void crash(ServerWorld world) {
        ServerProcess dying = life;
        if (dying != null) {
            life = null;
            dying.die();
            disk.breakOff(world);
            storage.crash(world);
        }
    }

    /** Shuts the process down regularly. */
    void stop(ServerWorld world) {
        ServerProcess ending = life;
        if (ending != null) {
            ending.close();
            crash(world);
        }
    }
}
