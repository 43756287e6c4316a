/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedStage;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link Hold#whileHeld}. */
abstract class WhileHeldCases extends QuorateCases {
    private final Quorate client = another(builder -> builder.ttl(Duration.ofMinutes(10)));
    private final CompletableFuture<Hold> begun = new CompletableFuture<>();
    private final CompletableFuture<String> stage = new CompletableFuture<>();

    WhileHeldCases(QuorateContract target) {
        super(target);
    }

    private <T> CompletableFuture<T> whileLocked(Function<Hold, CompletionStage<T>> work) {
        return Hold.whileHeld(() -> client.lock(key("m")), work);
    }

    private CompletableFuture<String> workUntilTheStageCompletes() {
        return whileLocked(hold -> {
            begun.complete(hold);
            return stage;
        });
    }

    private static Throwable failureOf(CompletableFuture<?> call) {
        return get(call.handle((_, failure) -> failure));
    }

    @Test
    void returnsWhileTheLockIsTakenAndCompletesAfterTheRelease() throws InterruptedException {
        Hold other = store.lock(key("m"));
        CompletableFuture<String> outcome =
                workUntilTheStageCompletes().thenApply(text -> text + ", keys: " + store.count(prefix));
        await("a waiter", () -> store.count(prefix) == 2);
        assertThat(begun).isNotDone();
        other.close();
        assertThat(get(begun).isHeld()).isTrue();
        stage.complete("sent");
        assertThat(get(outcome)).isEqualTo("sent, keys: 0");
    }

    @Test
    void releasesAfterEachKindOfFailure() {
        Error thrown = new AssertionError("thrown");
        IOException failed = new IOException("failed");
        assertThat(failureOf(whileLocked(_ -> {
                    throw thrown;
                })))
                .isSameAs(thrown);
        assertThat(failureOf(whileLocked(_ -> failedStage(failed).thenApply(_ -> ""))))
                .isSameAs(failed);
        assertThat(failureOf(whileLocked(_ -> null))).hasMessageContaining("stage of the work is null");
        assertThat(failureOf(Hold.whileHeld(() -> null, _ -> stage))).hasMessageContaining("hold is null");
        assertThat(failureOf(Hold.whileHeld(() -> client.lock(""), _ -> stage))).hasMessageContaining("name is empty");
        assertThat(store.count(prefix)).isZero();
        assertThat(get(this.<Void>whileLocked(_ -> completedFuture(null)))).isNull();
    }

    @Test
    void failsAfterTheWorkIfTheLockWasLost() {
        CompletableFuture<String> call = workUntilTheStageCompletes();
        Hold hold = get(begun);
        store.deletePrefix(prefix);
        get(hold.lost().toCompletableFuture());
        assertThat(call).isNotDone();
        stage.complete("sent");
        assertThat(failureOf(call)).isInstanceOf(HoldLostException.class);
    }

    @Test
    void aTimeoutEndsTheWait() throws InterruptedException {
        try (Hold _ = store.lock(key("m"))) {
            CompletableFuture<String> call = workUntilTheStageCompletes();
            await("a waiter", () -> store.count(prefix) == 2);
            call.completeExceptionally(new TimeoutException());
            await("no waiter", () -> store.count(prefix) == 1);
        }
        assertThat(begun).isNotDone();
    }

    @Test
    void logsAFailureThatFollowsTheCancellation() throws InterruptedException {
        try (LibraryLog log = new LibraryLog(prefix)) {
            CompletableFuture<String> call = workUntilTheStageCompletes();
            get(begun);
            call.cancel(true);
            assertThat(stage.completeExceptionally(new IOException("no mail server")))
                    .isTrue();
            assertThat(log.next().getMessage()).contains("no mail server");
            assertThat(store.count(prefix)).isZero();
        }
    }

    @Test
    @Tag("slow")
    void cancellationsLeaveNoKeyAndReleaseNoneDuringItsWork() {
        Cancellations.check(client.namespace(prefix), 200);
    }
}
