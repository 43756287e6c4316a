/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.SharedSimulation.MILLI;
import static dev.quorate.server.simulation.SharedSimulation.SECOND;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.raft.spi.SharedLog.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Clients that hold leases and compete for a lock. What they were promised holds in each history that has its row. */
final class SharedLeases {
    private record Moment(Position position, long nanos) {}

    /** A lease as its client knows it. */
    static final class Held {
        final long id;
        final long ttlSeconds;
        private final List<Moment> promises = new ArrayList<>(); // until when it lives
        private final List<Moment> ends = new ArrayList<>();
        private long validUntil;
        private boolean revoked;
        private boolean competes;
        private @Nullable Position lockedAt;

        Held(long id, long ttlSeconds) {
            this.id = id;
            this.ttlSeconds = ttlSeconds;
        }

        boolean hasEnded() {
            return !ends.isEmpty();
        }
    }

    static final int TTL_MAX = 10;

    private final SharedSimulation world;
    private final List<Held> all = new ArrayList<>();
    private final List<Held> used = new ArrayList<>();
    private long lastRenewalNanos; // of those that are planned

    SharedLeases(SharedSimulation world) {
        this.world = world;
    }

    long someId() {
        return used.isEmpty() || world.dice(3) > 0 ? 0 : world.oneOf(used).id;
    }

    void ask(SharedInstance instance) {
        if (used.size() < 4) {
            used.add(grant(instance, 2L + world.dice(TTL_MAX - 1)));
            return;
        }
        Held lease = world.oneOf(used);
        int dice = world.dice(12);
        if (lease.hasEnded() || dice == 0) {
            used.remove(lease);
        } else if (dice == 1) {
            instance.ask(revoke(instance, lease), done -> {});
        } else if (dice < 4) { // the last renewal races with the expiry
            used.remove(lease);
            long delay = lease.validUntil - world.nanos() + world.dice(150 + 100 * (int) lease.ttlSeconds) * MILLI;
            world.after(delay, () -> renew(instance, lease));
            lastRenewalNanos = Math.max(lastRenewalNanos, world.nanos() + delay);
        } else if (dice < 7 && !lease.competes) {
            lock(instance, lease);
        } else {
            renew(instance, lease);
        }
    }

    /** Waits until the clients have sent the renewals that they planned before the load ended. */
    void awaitLastRenewal() {
        world.pass(Math.max(0, lastRenewalNanos - world.nanos()));
    }

    Held grant(SharedInstance instance, long ttlSeconds) {
        Held lease = new Held(all.size() + 1L, ttlSeconds);
        all.add(lease);
        long asked = world.nanos();
        instance.ask(
                instance.services().leases().grant(new LeaseGrantRequest(ttlSeconds, lease.id)),
                done -> promise(instance, lease, asked));
        return lease;
    }

    CompletableFuture<?> revoke(SharedInstance instance, Held lease) {
        lease.revoked = true;
        return instance.services().leases().revoke(lease.id);
    }

    void renew(SharedInstance instance, Held lease) {
        long asked = world.nanos();
        if (instance.serves()) {
            instance.ask(instance.services().leases().keepAlive(lease.id), done -> {
                if (world.tally.applies(SharedEvent.RENEWAL, done.ttlSeconds() > 0)) {
                    promise(instance, lease, asked);
                }
            });
        }
    }

    /** The TTL is measured by the fastest clock. */
    private void promise(SharedInstance instance, Held lease, long asked) {
        Moment promise = new Moment(instance.log.position(), asked + lease.ttlSeconds * SECOND * 20 / 21);
        lease.promises.add(promise);
        lease.validUntil = Math.max(lease.validUntil, promise.nanos);
        lease.ends.forEach(end -> check(lease, promise, end));
    }

    /** Called whenever an instance applies the end of a lease. */
    void ended(long id, Position position) {
        Held lease = all.get((int) id - 1);
        Moment end = new Moment(position, world.nanos());
        world.tally.countIf(SharedEvent.EXPIRY, !lease.revoked && !lease.hasEnded());
        lease.ends.add(end);
        lease.promises.forEach(promise -> check(lease, promise, end));
    }

    private void check(Held lease, Moment promise, Moment end) {
        world.require(
                lease.revoked
                        || end.nanos >= promise.nanos
                        || !world.history.inOneHistory(promise.position, end.position),
                "no lease ends early",
                lease.id,
                lease.ttlSeconds,
                promise.position.row(),
                end.position.row(),
                promise.nanos - end.nanos);
    }

    private boolean holdsLock(Held lease, Position position) {
        return lease.lockedAt != null
                && !lease.revoked
                && world.nanos() < lease.validUntil
                && world.history.inOneHistory(lease.lockedAt, position)
                && lease.promises.stream()
                        .anyMatch(
                                one -> world.nanos() < one.nanos && world.history.inOneHistory(one.position, position));
    }

    private void lock(SharedInstance instance, Held lease) {
        lease.competes = true;
        instance.ask(instance.services().locks().lock(Bytes.utf8("k-lock"), lease.id), done -> {
            Position position = instance.log.position();
            lease.lockedAt = position;
            if (world.tally.applies(SharedEvent.LOCK, holdsLock(lease, position))) {
                List<Long> holders = all.stream()
                        .filter(one -> holdsLock(one, position))
                        .map(one -> one.id)
                        .toList();
                world.require(holders.size() == 1, "a lock has one holder", instance, holders);
            }
        });
    }
}
