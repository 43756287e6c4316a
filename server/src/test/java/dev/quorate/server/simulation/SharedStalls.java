/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

/** Episodes in which leases cannot be renewed for some seconds, again and again. */
final class SharedStalls extends SharedScript {
    private static final int TTL = 20;

    SharedStalls(SharedSimulation world) {
        super(world);
    }

    /** Commits either wait or fail. */
    private void stall(long nanos) {
        if (world.dice(2) == 0) {
            database.stalledUntil = world.nanos() + nanos;
        } else {
            database.readOnly = true;
        }
        world.pass(nanos);
        database.heal();
    }

    /** A dead holder's lease gets its TTL and one grace, in the time between the stalls or the cold starts. */
    void repeat(boolean coldStarts) {
        SharedLeases.Held dead = world.leases.grant(any(), TTL);
        SharedLeases.Held live = world.leases.grant(any(), TTL);
        world.pass(SECOND);
        long stallNanos = (2500 + world.dice(4500)) * MILLI;
        int pause = 4 + world.dice(6);
        // After a stall, the next retry can take a second.
        for (int healthy = 0; !dead.hasEnded(); healthy += pause - 1) {
            world.require(
                    healthy < 2 * TTL + 5,
                    "short stalls do not keep a dead holder's lease",
                    coldStarts,
                    stallNanos,
                    pause);
            if (coldStarts) {
                stopAll();
                passUpTo(15);
                replenish();
                awaitService();
            } else {
                stall(stallNanos);
            }
            world.leases.renew(any(), live);
            world.pass(pause * SECOND);
        }
        world.require(!live.hasEnded(), "a live holder keeps its lease");
        world.get(world.leases.revoke(any(), live));
    }

    /** A stall uses up a lease's grace period, and further outages follow before the holder has reconnected. */
    void spendGrace() {
        world.pauseMillis = 300;
        SharedLeases.Held hour = world.leases.grant(any(), 3600);
        SharedLeases.Held lease = world.leases.grant(any(), TTL);
        world.pass(12 * SECOND);
        stall(5 * SECOND);
        requireLives(lease, 15, "the first stall gives the grace");
        world.leases.renew(any(), lease);
        world.pass(12 * SECOND);
        stall(5 * SECOND);
        requireLives(lease, 15, "a renewal brings the grace back");
        database.primary.restart();
        requireLives(lease, 15, "each new identity gives the grace");
        long before = secondsLeft(hour);
        stall(14 * SECOND);
        requireLives(lease, 15, "each long outage gives the grace");
        world.require(secondsLeft(hour) < before - 9, "an outage is added to a lease once");
        world.get(world.leases.revoke(any(), hour));

        world.leases.renew(any(), lease);
        world.pauseMillis = 0; // so that a follower can miss a stall
        for (int round = 0; round < 3; round++) {
            world.pass(2 * SECOND);
            stall(7 * SECOND);
        }
        world.pass(2 * SECOND);
        world.serving().stream().filter(one -> one.log.status().isLeader()).forEach(SharedInstance::stop);
        // The leader notices each stall up to two seconds late.
        requireLives(lease, 7, "further stalls add their duration on all instances");
    }

    private long secondsLeft(SharedLeases.Held lease) {
        return world.get(world.instances.get(0).services().leases().timeToLive(lease.id, false))
                .ttlSeconds();
    }

    private void requireLives(SharedLeases.Held lease, int seconds, String rule) {
        world.pass(seconds * SECOND);
        world.require(!lease.hasEnded(), rule);
    }
}
