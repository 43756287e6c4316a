/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.snapshot.ObjectStore.TransientException;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.server.feature.backup.RestoreContext;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Lets a seed wait for its backup location for any time, and reports that wait. Only the starting thread pauses. */
final class SeedPatience implements RestoreContext.Patience {
    private final StartWaits waits;
    private volatile List<Problem> problems = List.of();

    SeedPatience(StartWaits waits) {
        this.waits = waits;
    }

    List<Problem> problems() {
        return problems;
    }

    @Override
    public void pause(TransientException cause, int failures) {
        String awaited = "its backup location: " + FailureText.of(cause);
        problems = List.of(ProblemCode.AUTOPILOT_WAITS.of("location", "the autopilot waits for " + awaited));
        waits.setAwaited(awaited);
        long millis = RestoreContext.Patience.backoff(failures).toMillis();
        AutopilotFeature.await(
                new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS), waits);
    }

    @Override
    public void resume() {
        problems = List.of();
    }
}
