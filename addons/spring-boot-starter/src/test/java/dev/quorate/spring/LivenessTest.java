/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.log.postgres.TestPostgres;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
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
import org.springframework.cglib.proxy.Enhancer;
import org.springframework.cglib.proxy.InvocationHandler;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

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

    private static ConfigurableApplicationContext run(Quorate... stores) {
        return application()
                .initializers(context -> {
                    for (int i = 0; i < stores.length; i++) {
                        context.getBeanFactory().registerSingleton("store" + i, stores[i]);
                    }
                })
                .run();
    }

    private static ConfigurableApplicationContext runLazily(Supplier<Quorate> store) {
        return application()
                .lazyInitialization(true)
                .initializers(context -> ((GenericApplicationContext) context).registerBean(Quorate.class, store))
                .run();
    }

    private static SpringApplicationBuilder application() {
        return new SpringApplicationBuilder(
                        ApplicationAvailabilityAutoConfiguration.class, QuorateServicesAutoConfiguration.class)
                .web(WebApplicationType.NONE);
    }

    private static LivenessState liveness(ApplicationContext context) {
        return context.getBean(ApplicationAvailability.class).getLivenessState();
    }

    private static boolean leads(Quorate store) {
        var status = store.services().maintenance().status().join();
        return status.leader() == status.header().memberId();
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
    void reportsForALazyStoreOnceTheApplicationHasOpenedIt(@TempDir Path data) throws Exception {
        try (ConfigurableApplicationContext context = runLazily(() -> open("file:" + data.resolve("store")))) {
            assertThat(data).isEmptyDirectory();

            fail(context.getBean(Quorate.class), new NoClassDefFoundError("Could not initialize class A"));

            Conditions.await(() -> liveness(context) == LivenessState.BROKEN);
        }
    }

    @Test
    void reportsForEachOfTwoStoresWithoutAPrimary(@TempDir Path data) throws Exception {
        try (Quorate first = Quorate.open("mem:");
                Quorate second = open("file:" + data);
                ConfigurableApplicationContext context = run(first, second)) {
            fail(second, new NoClassDefFoundError("Could not initialize class A"));

            Conditions.await(() -> liveness(context) == LivenessState.BROKEN);
        }
    }

    @Test
    void startsWithAStubThatThrowsAnAssertionError() {
        Object stub = Proxy.newProxyInstance(
                Quorate.class.getClassLoader(), new Class<?>[] {Quorate.class}, (self, method, arguments) -> {
                    throw new AssertionError("unexpected call of " + method.getName());
                });
        try (ConfigurableApplicationContext context = run((Quorate) stub)) {
            assertThat(liveness(context)).isEqualTo(LivenessState.CORRECT);
        }
    }

    /** Each method of the stub returns null. The second class has the name that Mockito gives its mocks. */
    @ParameterizedTest
    @CsvSource({"Stub, true", "Quorate$MockitoMock$1, false"})
    void startsWithAMockedStore(String name, boolean mayBeCalled) {
        List<String> calls = new CopyOnWriteArrayList<>();
        Enhancer stubs = new Enhancer();
        stubs.setInterfaces(new Class<?>[] {Quorate.class});
        stubs.setContextClass(LivenessTest.class);
        stubs.setNamingPolicy((prefix, source, key, taken) -> "dev.quorate.spring." + name);
        stubs.setUseCache(false);
        stubs.setCallback((InvocationHandler) (self, method, arguments) -> {
            calls.add(method.getName());
            return null;
        });
        try (ConfigurableApplicationContext context = run((Quorate) stubs.create())) {
            assertThat(liveness(context)).isEqualTo(LivenessState.CORRECT);
            assertThat(calls).allMatch(call -> mayBeCalled);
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

    /** With this quota, each series of large writes ends one generation of the history. */
    @Test
    void keepsTheHistoryInItsDatabaseThroughARestart() throws Exception {
        String url = TestPostgres.shared().createDatabase().url();
        try (Quorate store = open(url + (url.contains("?") ? "&" : "?") + "quota-backend-bytes=16000000")) {
            IntStream.range(0, 22).forEach(i -> store.put("a" + i, "x".repeat(100_000)));
            long first = store.put("k", "first");
            store.put("k", "second");
            fail(store, new OutOfMemoryError("Java heap space"));
            assertThat(store.get("k")).isPresent();
            Conditions.await(() -> leads(store));
            IntStream.range(0, 20).forEach(i -> store.put("b" + i, "x".repeat(100_000)));

            var past =
                    RangeRequest.of(Bytes.utf8("k")).toBuilder().revision(first).build();
            assertThat(store.services().kv().range(past).get().count()).isOne();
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
