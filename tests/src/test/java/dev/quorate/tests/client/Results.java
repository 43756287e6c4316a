/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.waiting.Conditions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for results with a time limit that only a failing test reaches. */
final class Results {
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private Results() {}

    static <T> T get(Future<T> future) {
        try {
            return future.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | InterruptedException | TimeoutException e) {
            throw new AssertionError(e);
        }
    }

    static EtcdException failureOf(CompletableFuture<?> future) {
        Throwable failure = get(future.handle((result, thrown) -> thrown));
        assertThat(failure).as("failure of the call").isNotNull();
        return (EtcdException) EtcdException.causeOf(failure);
    }

    static <T> T take(BlockingQueue<T> queue) {
        try {
            return Objects.requireNonNull(queue.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS), "nothing has arrived");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Waits for the next response of a stream. */
    static WatchResponse next(WatchStream stream) {
        List<WatchResponse> found = new ArrayList<>();
        Conditions.await("a watch response", () -> {
            WatchResponse response = stream.poll();
            return response != null && found.add(response);
        });
        return found.get(0);
    }
}
