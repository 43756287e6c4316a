/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LaneTest {
    /** A thread dies like this if it lacks the heap to describe a failure. */
    @Test
    void failsACallWhoseThreadHasDied() throws Exception {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        Connector dying = () -> {
            Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> worker.complete(thread));
            throw new Error();
        };
        Lane lane = new Lane("test", dying, 1000);
        CompletableFuture<Boolean> call = lane.submit(session -> true);
        worker.get().join();
        for (int tick = 0; tick < 2 * Lane.TICKS_PER_TIMEOUT; tick++) {
            lane.tick();
        }
        assertThat(call).isCompletedExceptionally();
    }
}
