/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.StandingClaim;
import java.util.concurrent.CompletableFuture;

/** Registration of a key of its own, which must return after each loss. */
final class RegistrationUse implements Use {
    private final Application app;
    private final Holds holds;
    private final Bytes key;
    private final StandingClaim registration;
    private boolean existed;
    private boolean missing;
    private boolean ended;

    RegistrationUse(Application app, Holds holds, Bytes key) {
        this.app = app;
        this.holds = holds;
        this.key = key;
        registration = app.claims.register(
                app.services, key, () -> CompletableFuture.completedFuture(Bytes.utf8(app.name)), (claim, lease) -> {});
    }

    @Override
    public void check() {
        boolean exists = holds.exists(key);
        if (exists && missing) {
            app.tally.count(RecipeEvent.REGISTRATION_RETURNED);
        }
        existed |= exists;
        missing = existed && !exists;
    }

    @Override
    public boolean hasRecovered() {
        return ended || holds.exists(key);
    }

    @Override
    public void close() {
        app.when(registration.close(), (nothing, failure) -> {
            ended = true;
            app.require(failure == null && !holds.exists(key), "a closed registration is gone", key, failure);
        });
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return "registration" + (holds.exists(key) ? "" : " missing");
    }
}
