/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.member.runtime.SystemClock;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;

/** A loop whose executor lacks the heap to accept a step. */
class LoopTest {
    private final Error error = new OutOfMemoryError();
    private final List<Throwable> failures = new ArrayList<>();
    private final ScheduledExecutorService executor = (ScheduledExecutorService) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ScheduledExecutorService.class}, (proxy, method, all) -> {
                throw error;
            });
    private final Loop loop = new Loop(executor, new SystemClock(), () -> {}, failures::add);

    @Test
    void runsNoStepAfterOneHasFailed() {
        loop.tryHere(loop::wake);
        loop.tryHere(() -> failures.add(new AssertionError("a step has run")));
        assertThat(failures).containsExactly(error);
    }

    @Test
    void failsIfTheResultOfACallIsLost() {
        new Lane(loop, bound -> 0).await(CompletableFuture.completedFuture(1), result -> {});
        assertThat(failures).containsExactly(error);
    }
}
