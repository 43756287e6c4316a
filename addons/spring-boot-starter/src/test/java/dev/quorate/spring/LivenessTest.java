/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.api.platform.Metrics;
import dev.quorate.log.postgres.TestPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** The member fails when it reports the duration of an apply. */
@Tag("slow")
@Timeout(60)
class LivenessTest {
    private final Queue<Error> atApply = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> atLaunch = new ConcurrentLinkedQueue<>();

    private Quorate open(String url) {
        return Quorate.builder(url)
                .metrics(new Faults())
                .timeLimit(Duration.ofSeconds(30))
                .open();
    }

    private static ConfigurableApplicationContext run(Quorate store) {
        return new SpringApplicationBuilder(
                        ApplicationAvailabilityAutoConfiguration.class, QuorateServicesAutoConfiguration.class)
                .web(WebApplicationType.NONE)
                .initializers(context -> context.getBeanFactory().registerSingleton("store", store))
                .run();
    }

    private static LivenessState liveness(ApplicationContext context) {
        return context.getBean(ApplicationAvailability.class).getLivenessState();
    }

    private void fail(Quorate store, Error fault) {
        atApply.add(fault);
        assertThat(catchThrowable(() -> store.put("unknown", ""))).isNotNull();
    }

    @Test
    void breaksOnlyAfterTheFinalStop(@TempDir Path data) throws Exception {
        try (Quorate store = open("file:" + data);
                ConfigurableApplicationContext context = run(store)) {
            fail(store, new OutOfMemoryError("Java heap space"));
            assertThat(store.get("k")).isEmpty();
            assertThat(liveness(context)).isEqualTo(LivenessState.CORRECT);

            fail(store, new NoClassDefFoundError("Could not initialize class A"));

            Conditions.await(() -> liveness(context) == LivenessState.BROKEN);
        }
    }

    @Test
    void restartsOnItsDatabase() {
        try (Quorate store = open(TestPostgres.shared().createDatabase().url())) {
            long before = store.put("k", "kept");
            fail(store, new OutOfMemoryError("Java heap space"));
            assertThat(store.get("k").map(Entry::text)).contains("kept");
            assertThat(store.put("k", "again")).isGreaterThan(before);
        }
    }

    /** A new process would start without the data. */
    @ParameterizedTest
    @CsvSource({"false, no longer holds a store", "true, holds another store"})
    void staysCorrectAndStopsIfTheSchemaHasLostItsStore(boolean replaced, String cause) {
        TestPostgres.Database database = TestPostgres.shared().createDatabase();
        Quorate store = open(database.url());
        try (ConfigurableApplicationContext context = run(store)) {
            try (store) {
                atLaunch.add(() -> {
                    database.sql("DROP SCHEMA quorate CASCADE");
                    if (replaced) {
                        Quorate.open(database.url()).close();
                    }
                });
                fail(store, new OutOfMemoryError("Java heap space"));
                assertThatThrownBy(() -> store.get("k")).hasMessageContaining(cause);
            }
            assertThat(liveness(context)).isEqualTo(LivenessState.CORRECT);
        }
        assertThat(database.sql("SELECT count(*) FROM pg_namespace WHERE nspname = 'quorate'"))
                .isEqualTo(replaced ? "1" : "0");
    }

    private final class Faults implements Metrics {
        @Override
        public Counter counter(String name, String help, String... labels) {
            return amount -> {};
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            Runnable task = name.equals("quorate_log_info") ? atLaunch.poll() : null;
            if (task != null) {
                task.run();
            }
        }

        @Override
        public void removeGauge(String name, String help, String... labels) {}

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return value -> {
                Error fault = name.contains("apply_duration") ? atApply.poll() : null;
                if (fault != null) {
                    throw fault;
                }
            };
        }
    }
}
