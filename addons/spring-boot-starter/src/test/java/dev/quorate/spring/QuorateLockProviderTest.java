/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.TxnRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Only ShedLock's clock advances here. No TTL expires, as if new Raft leaders kept restarting them. */
class QuorateLockProviderTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Quorate store = Quorate.open("mem:");
    private final LockProvider provider = new QuorateLockProvider(store, "shedlock/");

    @BeforeEach
    void stopTheClock() {
        ClockProvider.setClock(Clock.fixed(Instant.EPOCH, ZoneOffset.UTC));
    }

    @AfterEach
    void close() {
        ClockProvider.setClock(Clock.tickMillis(ZoneOffset.UTC));
        store.close();
    }

    private static void advance(Duration time) {
        ClockProvider.setClock(Clock.fixed(ClockProvider.now().plus(time), ZoneOffset.UTC));
    }

    private static Optional<SimpleLock> lock(LockProvider provider, Duration atLeast) {
        return provider.lock(new LockConfiguration(ClockProvider.now(), "job", HOUR, atLeast));
    }

    private Optional<SimpleLock> lock() {
        return lock(provider, Duration.ZERO);
    }

    @Test
    void excludesUntilTheUnlock() {
        SimpleLock held = lock().orElseThrow();
        assertThat(lock()).isEmpty();
        assertThat(store.services()
                        .kv()
                        .range(Txn.get("shedlock/job"))
                        .join()
                        .kvs()
                        .get(0)
                        .lease())
                .isNotZero();
        held.unlock();
        assertThat(store.list("")).isEmpty();
        assertThat(lock()).isPresent();
    }

    @Test
    void staysLockedForExactlyLockAtLeastFor() {
        SimpleLock held = lock(provider, Duration.ofMinutes(30)).orElseThrow();
        advance(Duration.ofMinutes(10));
        held.unlock();
        advance(Duration.ofMinutes(20).minusMillis(1));
        assertThat(lock()).isEmpty();
        advance(Duration.ofMillis(1));
        assertThat(lock()).isPresent();
    }

    @Test
    void expiresAndThenLeavesTheNextHolderAlone() {
        SimpleLock first = lock().orElseThrow();
        advance(HOUR);
        SimpleLock second = lock().orElseThrow();
        advance(HOUR);
        assertThat(lock()).isPresent();
        Optional<Entry> third = store.get("shedlock/job");
        first.unlock();
        assertThat(second.extend(HOUR, Duration.ZERO)).isEmpty();
        assertThat(store.get("shedlock/job")).isEqualTo(third);
    }

    @Test
    void extendsOnlyBeforeTheDeadline() {
        SimpleLock longer =
                lock().orElseThrow().extend(HOUR.multipliedBy(2), Duration.ZERO).orElseThrow();
        advance(HOUR);
        assertThat(lock()).isEmpty();
        longer.unlock();
        SimpleLock late = lock().orElseThrow();
        advance(HOUR);
        assertThat(late.extend(HOUR, Duration.ZERO)).isEmpty();
    }

    @Test
    void unlocksOnAnInterruptedThread() {
        SimpleLock held = lock().orElseThrow();
        Thread.currentThread().interrupt();
        held.unlock();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(lock()).isPresent();
    }

    @Test
    void keepsAKeyThatIsNotALock() {
        store.put("shedlock/job", "data");
        assertThatThrownBy(this::lock).isInstanceOf(LockException.class).hasMessageContaining("is not a lock");
        assertThat(store.get("shedlock/job").orElseThrow().text()).isEqualTo("data");
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Returns a client whose next writes time out, after they have taken effect or instead. */
    private Quorate timingOut(AtomicInteger writes, boolean applied, Runnable beforeWrite) {
        Services real = store.services();
        Kv kv = proxy(Kv.class, (self, method, arguments) -> {
            if (arguments[0] instanceof TxnRequest txn && !txn.success().isEmpty()) {
                beforeWrite.run();
                if (writes.getAndDecrement() > 0) {
                    return (applied ? real.kv().txn(txn) : CompletableFuture.completedFuture(txn))
                            .thenCompose(lost -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception()));
                }
            }
            return method.invoke(real.kv(), arguments);
        });
        return Quorate.builder(proxy(Services.class, (self, method, arguments) -> switch (method.getName()) {
                    case "kv" -> kv;
                    case "as", "asStream" -> self;
                    default -> method.invoke(real, arguments);
                }))
                .open();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void resolvesUnknownOutcomes(boolean applied) {
        AtomicInteger failures = new AtomicInteger(2);
        try (Quorate client = timingOut(failures, applied, () -> {})) {
            LockProvider unlucky = new QuorateLockProvider(client, "shedlock/");
            SimpleLock held = lock(unlucky, Duration.ZERO).orElseThrow();
            failures.set(2);
            held = held.extend(HOUR.multipliedBy(2), Duration.ZERO).orElseThrow();
            advance(HOUR);
            assertThat(lock()).isEmpty();
            failures.set(2);
            held.unlock();
            assertThat(store.list("")).isEmpty();
            failures.set(Integer.MAX_VALUE);
            assertThatThrownBy(() -> lock(unlucky, Duration.ZERO)).isInstanceOf(LockException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30})
    void releasesInTheBackgroundAfterAnOutage(int atLeastMinutes) throws InterruptedException {
        AtomicInteger failures = new AtomicInteger();
        try (Quorate client = timingOut(failures, false, () -> {})) {
            SimpleLock held = lock(new QuorateLockProvider(client, "shedlock/"), Duration.ofMinutes(atLeastMinutes))
                    .orElseThrow();
            Optional<Entry> locked = store.get("shedlock/job");
            failures.set(4);
            held.unlock();
            Conditions.await(() -> !store.get("shedlock/job").equals(locked));
            assertThat(lock().isPresent()).isEqualTo(atLeastMinutes == 0);
            advance(Duration.ofMinutes(atLeastMinutes));
            assertThat(lock().isPresent()).isEqualTo(atLeastMinutes > 0);
        }
    }

    @Test
    void releasesALockWhoseAcquisitionHasThrown() throws InterruptedException {
        try (Quorate client = timingOut(new AtomicInteger(3), true, () -> {})) {
            assertThatThrownBy(() -> lock(new QuorateLockProvider(client, "shedlock/"), Duration.ZERO))
                    .isInstanceOf(LockException.class);
            Conditions.await(() -> store.get("shedlock/job").isEmpty());
        }
    }

    @Test
    void retriesAnExtensionUntilTheDeadlineOfTheLock() {
        AtomicInteger failures = new AtomicInteger();
        try (Quorate client =
                timingOut(failures, false, () -> advance(Duration.ofMinutes(failures.get() > 9 ? 25 : 0)))) {
            SimpleLock held = lock(new QuorateLockProvider(client, "shedlock/"), Duration.ZERO)
                    .orElseThrow();
            failures.set(4);
            SimpleLock longer = held.extend(HOUR, Duration.ZERO).orElseThrow();
            failures.set(Integer.MAX_VALUE);
            assertThatThrownBy(() -> longer.extend(HOUR.multipliedBy(2), Duration.ZERO))
                    .hasMessageContaining("Cannot extend");
        }
    }

    @Test
    void aShortExtensionCountsFromTheEndOfTheOutage() {
        AtomicInteger failures = new AtomicInteger();
        try (Quorate client =
                timingOut(failures, false, () -> advance(Duration.ofMinutes(failures.get() == 1 ? 5 : 0)))) {
            SimpleLock held = lock(new QuorateLockProvider(client, "shedlock/"), Duration.ZERO)
                    .orElseThrow();
            failures.set(3);
            assertThat(held.extend(Duration.ofMinutes(1), Duration.ZERO)).isPresent();
            assertThat(lock()).isEmpty();
        }
    }

    @Test
    void keepsALockThatIsTakenOverDuringTheUnlock() {
        AtomicReference<Runnable> beforeWrite = new AtomicReference<>(() -> {});
        try (Quorate client = timingOut(
                new AtomicInteger(),
                false,
                () -> Objects.requireNonNull(beforeWrite.get()).run())) {
            SimpleLock held = lock(new QuorateLockProvider(client, "shedlock/"), Duration.ZERO)
                    .orElseThrow();
            beforeWrite.set(() -> {
                advance(HOUR);
                assertThat(lock()).isPresent();
            });
            held.unlock();
            assertThat(lock()).isEmpty();
        }
    }

    @Test
    void needsThePropertyAndTheLibrary() {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(QuorateShedLockAutoConfiguration.class))
                .withBean(Quorate.class, () -> store.namespace(""));
        runner.run(context -> assertThat(context).doesNotHaveBean(LockProvider.class));
        runner = runner.withPropertyValues("quorate.shedlock.enabled=true", "quorate.shedlock.prefix=jobs/");
        runner.run(context -> assertThat(lock(context.getBean(LockProvider.class), Duration.ZERO))
                .isPresent());
        assertThat(store.get("jobs/job")).isPresent();
        runner.withClassLoader(new FilteredClassLoader("net.javacrumbs"))
                .run(context -> assertThat(
                                Failures.analysis(context.getStartupFailure()).getDescription())
                        .contains("quorate.shedlock.enabled", "shedlock-spring"));
    }
}
