/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Role;

/** Waits for a lock, writes under its guard for some time, also after a loss, and releases it. */
final class LockUse implements Use {
    private final Application app;
    private final Holds holds;
    private final String name;
    private final Role role;
    private Claim claim;
    private final int repeats;
    private boolean acquired;
    private boolean closed;
    private boolean ended;

    /** With repeats, starts a series of brief holds, which makes the client grant its leases in batches. */
    LockUse(Application app, Holds holds, String name, Role role, int repeats) {
        this.role = role;
        this.repeats = repeats;
        this.app = app;
        this.holds = holds;
        this.name = name;
        claim = enqueue();
    }

    /** Returns how long a holder works: mostly for a moment, sometimes for several renewals. */
    static int workMillis(Application app) {
        return app.world.dice(new int[] {6_000, 600, 600, 30}[app.world.dice(4)]);
    }

    private Claim enqueue() {
        Bytes value = holds.newValue();
        Claim next = app.claims.enqueue(app.services, Bytes.utf8(name), role, value);
        var _ = next.revoked().thenRun(() -> holds.released(value));
        var _ = next.entered().thenRun(() -> holds.overwritten.offer(value, app, next));
        var _ = next.acquired().thenRun(() -> holds.acquired(app, name, role, next));
        app.when(next.acquired(), (key, failure) -> {
            if (closed) {
                return;
            } else if (failure == null) {
                acquired = true;
                write();
                work();
            } else {
                app.require(Claim.isExpiry(failure), "a waiter fails only if it has lost its key or lease", failure);
                claim = enqueue();
            }
        });
        return next;
    }

    private void write() {
        if (role.equals(Role.LOCK)) {
            holds.write(app, name, claim);
        }
    }

    private void work() {
        if (repeats == 0) {
            app.process.after(workMillis(app), this::close);
        } else if (app.world.dice(10) == 0) {
            app.when(holds.evict(app, claim.key()), (deleted, failure) -> close());
        } else {
            close();
            app.uses.add(new LockUse(app, holds, name, role, repeats - 1));
        }
    }

    @Override
    public void act() {
        if (acquired) {
            write();
        } else if (app.world.dice(30) == 0) {
            close();
        }
    }

    @Override
    public boolean hasRecovered() {
        return ended;
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (app.world.dice(20) == 0) {
            holds.revokeSpareLease(app);
        }
        boolean held = claim.isHeld();
        boolean timely = claim.release();
        if (acquired) {
            app.require(
                    (timely == held && claim.lost().isDone() == !held) || holds.isDisturbed(claim.key()),
                    "a holder learns of a loss, and of no other end",
                    held,
                    timely);
            app.tally.count(held ? RecipeEvent.HOLD_RELEASED : RecipeEvent.HOLD_LOST);
        } else {
            app.tally.count(RecipeEvent.WAIT_ABANDONED);
        }
        app.when(claim.revoked(), (nothing, failure) -> {
            ended = true;
            if (acquired && timely && claim.wasLost()) {
                app.tally.count(RecipeEvent.LOSS_FOUND_BY_RELEASE);
                app.require(holds.isDisturbed(claim.key()), "a release does not take its own revocation for a loss");
            }
            app.require(
                    failure == null
                            && !(acquired && holds.exists(claim.key()) && !holds.overwritten.mayRemain(claim.key())),
                    "a released key is gone",
                    failure);
        });
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return "lock " + name + role.suffix() + (closed ? " closed" : acquired ? " acquired" : " waiting");
    }
}
