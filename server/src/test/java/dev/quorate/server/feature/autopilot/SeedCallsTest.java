/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SeedCallsTest {
    private final Map<String, CompletableFuture<Bytes>> calls = new LinkedHashMap<>();
    private final CompletableFuture<Bytes> answer = SeedCalls.firstAnswer(
                    List.of("a", "b", "c"), url -> calls.computeIfAbsent(url, any -> new CompletableFuture<>()))
            .toCompletableFuture();

    @Test
    void callsAllUrlsBeforeTheFirstHasFailed() {
        assertThat(calls).containsOnlyKeys("a", "b", "c");
    }

    @Test
    void prefersTheAnswerOfAnEarlierUrl() {
        List<CompletableFuture<Bytes>> inOrder = List.copyOf(calls.values());
        inOrder.get(2).complete(Bytes.utf8("c"));
        inOrder.get(0).completeExceptionally(new IllegalStateException("unreachable"));
        assertThat(answer).isNotDone();

        inOrder.get(1).complete(Bytes.utf8("b"));
        assertThat(answer).isCompletedWithValue(Bytes.utf8("b"));
    }
}
