/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.recipe.LeasedStore;
import dev.quorate.spi.Store;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each run of the function takes a second, during which the key is written. The timeout is ten seconds. */
@Timeout(20)
class ContendedUpdateTest {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final LeasedStore fake = new LeasedStore();
    private final Quorate store = new DefaultQuorate(new Context(new Client(
            new Store(fake.services, null, () -> {}, () -> ""), Runnable::run, fake, LIMIT.toNanos(), LIMIT)));
    private final AtomicInteger runs = new AtomicInteger();

    @BeforeEach
    void createTheKey() {
        store.txn().then(Txn.put("key", "first")).commit();
    }

    private Entry updateDuring(Runnable rival) {
        return store.update("key", _ -> {
            fake.pass(1000);
            if (runs.incrementAndGet() < 30) {
                rival.run();
            }
            return "own";
        });
    }

    @Test
    void givesUpAtTheTimeoutWithATransientError() {
        assertThatExceptionOfType(QuorateException.class)
                .isThrownBy(() -> updateDuring(
                        () -> store.txn().then(Txn.put("key", "rival")).commit()))
                .isExactlyInstanceOf(QuorateException.class)
                .withMessageContaining("contention")
                .matches(QuorateException::mayPass);
        assertThat(runs).hasValue(10);
        assertThat(store.get("key").map(Entry::text)).hasValue("rival");
    }

    @Test
    void continuesWhileOtherUpdatesOfTheClientSucceed() {
        assertThat(updateDuring(() -> store.update("key", _ -> "rival")).text()).isEqualTo("own");
    }

    @Test
    void anEarlierInterruptIsNotTakenForThatOfTheWaitForATurn() {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        store.update("key", _ -> {
            if (runs.incrementAndGet() == 1) {
                store.txn().then(Txn.put("key", "rival")).commit();
            } else { // this call has the turn
                Thread.startVirtualThread(() -> {
                    Thread.currentThread().interrupt();
                    failure.complete(catchThrowable(() -> store.update("key", _ -> "late")));
                });
                failure.join();
            }
            return "own";
        });
        assertThat(failure.join()).hasCauseInstanceOf(Context.EarlierInterrupt.class);
    }

    @Test
    void aSlowFunctionThatLosesNoComparisonSucceeds() {
        store.update("key", _ -> {
            fake.pass(60_000);
            return "slow";
        });
        assertThat(store.get("key").map(Entry::text)).hasValue("slow");
    }
}
