/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Role;

/** Claims a key if it is free, writes under its guard for some time, and releases it. */
final class ClaimUse implements Use {
    private final Application app;
    private final Holds holds;
    private final String key;
    private final Claim claim;
    private boolean acquired;
    private boolean ended;

    ClaimUse(Application app, Holds holds, String key) {
        this.app = app;
        this.holds = holds;
        this.key = key;
        Bytes value = holds.newValue();
        claim = app.claims.take(app.services, Bytes.utf8(key), value);
        var _ = claim.revoked().thenRun(() -> holds.released(value));
        var _ = claim.acquired().thenRun(() -> holds.acquired(app, key, Role.LOCK, claim));
        app.when(claim.entered(), (nothing, failure) -> {
            acquired = claim.acquired().isDone() && !claim.acquired().isCompletedExceptionally();
            if (failure == null) {
                app.tally.count(acquired ? RecipeEvent.KEY_CLAIMED : RecipeEvent.KEY_TAKEN);
                app.require(
                        acquired
                                || !holds.hasValue(Bytes.utf8(key), value)
                                || claim.lost().isDone()
                                || ended,
                        "a retry recognizes its own claim",
                        key);
            }
            app.process.after(acquired ? LockUse.workMillis(app) : 0, this::close);
        });
        app.when(claim.revoked(), (nothing, failure) -> {
            ended = true;
            app.require(failure == null && !holds.hasValue(Bytes.utf8(key), value), "a released key is gone", failure);
        });
    }

    @Override
    public void act() {
        if (acquired) {
            holds.write(app, key, claim);
        }
    }

    @Override
    public boolean hasRecovered() {
        return ended;
    }

    @Override
    public void close() {
        claim.release();
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return "claim " + key + (acquired ? " acquired" : "");
    }
}
