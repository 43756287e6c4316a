/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Role;
import dev.quorate.recipe.StandingClaim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Candidate of an election. Its task writes under the guard, and may go on for seconds after a loss. */
final class LeadUse implements Use {
    private static final String NAME = "r-election";

    private final Application app;
    private final Holds holds;
    private final StandingClaim candidate;
    private @Nullable Claim term; // while the task runs
    private boolean hasLed; // since the repair
    private boolean ended;

    LeadUse(Application app, Holds holds) {
        this.app = app;
        this.holds = holds;
        candidate = app.claims.lead(app.services, Bytes.utf8(NAME), Bytes.utf8(app.name), this::run);
    }

    private CompletionStage<?> run(Claim claim) {
        app.require(term == null, "a leader task never runs twice in one client");
        holds.acquired(app, NAME, Role.LOCK, claim);
        holds.overwritten.offer(claim.key().key(), app, claim);
        app.tally.count(RecipeEvent.TERM);
        term = claim;
        hasLed = true;
        CompletableFuture<Void> returned = new CompletableFuture<>();
        app.process.after(LockUse.workMillis(app), () -> {
            if (claim.lost().isDone()) {
                app.tally.count(RecipeEvent.TERM_LOST);
            }
            term = null;
            if (app.world.dice(4) == 0) {
                returned.completeExceptionally(new IllegalStateException("the task has failed"));
            } else {
                returned.complete(null);
            }
        });
        return returned;
    }

    @Override
    public void act() {
        if (term != null) {
            holds.write(app, NAME, term);
        }
    }

    @Override
    public void onRepair() {
        hasLed = false;
    }

    @Override
    public boolean hasRecovered() {
        return hasLed || ended;
    }

    @Override
    public void close() {
        app.when(candidate.close(), (nothing, failure) -> {
            ended = true;
            app.require(failure == null, "a released key is gone", failure);
        });
    }

    @Override
    public boolean isEnded() {
        return ended;
    }

    @Override
    public String toString() {
        return term != null ? "leader" : hasLed ? "former leader" : "candidate";
    }
}
