/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.context.SmartLifecycle;

class ServiceDiscoveryTest {
    private static final String CACHE = "spring.cloud.loadbalancer.cache.enabled";

    private final Quorate store = Quorate.open("mem:");
    private final ApplicationContextRunner disabled = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(QuorateDiscoveryAutoConfiguration.class))
            .withBean(Quorate.class, () -> store.namespace(""));
    private final ApplicationContextRunner enabled = disabled.withPropertyValues("quorate.discovery.enabled=true");
    private final ApplicationContextRunner billing = enabled.withPropertyValues(
            "spring.application.name=billing",
            "server.address=127.0.0.1",
            "local.server.port=8080",
            "quorate.discovery.shutdown-delay=0");

    @AfterEach
    void close() {
        store.close();
    }

    private List<String> keys() {
        return store.list("").map(Entry::key).toList();
    }

    @Test
    void changesNothingUnlessEnabled() {
        for (ApplicationContextRunner runner :
                List.of(disabled, billing.withPropertyValues("spring.cloud.discovery.enabled=false"))) {
            runner.run(context -> {
                assertThat(context).doesNotHaveBean(DiscoveryClient.class);
                assertThat(context.getEnvironment().getProperty(CACHE)).isNull();
                assertThat(keys()).isEmpty();
            });
        }
    }

    @Test
    void namesTheMissingLibrary() {
        enabled.withClassLoader(new FilteredClassLoader("org.springframework.cloud"))
                .run(context -> assertThat(
                                Failures.analysis(context.getStartupFailure()).getDescription())
                        .contains("quorate.discovery.enabled", "spring-cloud-commons"));
    }

    @Test
    void disablesTheCacheOfTheLoadBalancerByDefault() {
        enabled.run(context ->
                assertThat(context.getEnvironment().getProperty(CACHE)).isEqualTo("false"));
        enabled.withPropertyValues(CACHE + "=true")
                .run(context ->
                        assertThat(context.getEnvironment().getProperty(CACHE)).isEqualTo("true"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            other=1,                                                        http://127.0.0.1:8080
            server.ssl.bundle=web,                                          https://127.0.0.1:8080
            server.ssl.bundle=web server.ssl.enabled=false,                 http://127.0.0.1:8080
            server.ssl.bundle=web quorate.discovery.secure=false,           http://127.0.0.1:8080
            quorate.discovery.host=::1,                                     http://[::1]:8080
            quorate.discovery.host=shop_web_1 quorate.discovery.port=9090,  http://shop_web_1:9090
            """)
    void findsItselfWithBothClients(String properties, URI uri) {
        billing.withPropertyValues(properties.split(" "))
                .withPropertyValues("quorate.discovery.metadata.zone=a&b=c 100%")
                .run(context -> {
                    DiscoveryClient client = context.getBean(DiscoveryClient.class);
                    Conditions.await(() -> client.getServices().equals(List.of("billing")));
                    ServiceInstance found = client.getInstances("billing").get(0);
                    assertThat(found.getUri()).isEqualTo(uri);
                    assertThat(found.getMetadata()).isEqualTo(Map.of("zone", "a&b=c 100%"));
                    ReactiveDiscoveryClient reactive = context.getBean(ReactiveDiscoveryClient.class);
                    assertThat(reactive.getInstances("billing").toIterable()).containsExactly(found);
                    assertThat(reactive.getServices().toIterable()).containsExactly("billing");
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"local.server.port=-1", "spring.cloud.service-registry.auto-registration.enabled=false"})
    void looksUpWithoutRegistering(String property) {
        store.put("services/stock/a", "10.0.0.1:80");
        billing.withPropertyValues(property).run(context -> {
            assertThat(context.getBean(DiscoveryClient.class).getServices()).containsExactly("stock");
            assertThat(keys()).containsExactly("services/stock/a");
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.application.name=",
                "spring.application.name=a/b",
                "quorate.discovery.port=0",
                "quorate.discovery.host=http://a"
            })
    void rejectsAnInstanceThatClientsCouldNotFind(String property) {
        billing.withPropertyValues(property)
                .run(context -> assertThat(
                                Failures.analysis(context.getStartupFailure()).getDescription())
                        .contains("Cannot register"));
        assertThat(keys()).isEmpty();
    }

    @Test
    void isRegisteredOnlyWhileTheWebServerAcceptsRequests() {
        List<List<String>> seen = new ArrayList<>();
        SmartLifecycle webServer = new SmartLifecycle() {
            @Override
            public void start() {
                seen.add(keys());
            }

            @Override
            public void stop() {
                seen.add(keys());
            }

            @Override
            public boolean isRunning() {
                return !seen.isEmpty();
            }

            @Override
            public int getPhase() {
                return WebServerApplicationContext.GRACEFUL_SHUTDOWN_PHASE;
            }
        };
        billing.withBean("webServer", SmartLifecycle.class, () -> webServer).run(context -> seen.add(keys()));
        assertThat(seen).containsExactly(List.of(), List.of("services/billing/127.0.0.1:8080"), List.of());
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void followsChangesAndSkipsMalformedEntries(CapturedOutput output) {
        store.put("services/stock", "10.0.0.1:80");
        enabled.run(context -> {
            DiscoveryClient client = context.getBean(DiscoveryClient.class);
            for (String value : List.of("", "{}", "a", "a:65536", "ftp://a:1", "a:1?b=%", "[:::]:1")) {
                store.put("services/stock/bad" + value, value);
            }
            store.put("services/stock/a", "10.0.0.1:80\n");
            Conditions.await(() -> !client.getInstances("stock").isEmpty());
            assertThat(client.getInstances("stock"))
                    .extracting(ServiceInstance::getInstanceId)
                    .containsExactly("a");
            store.delete("services/stock/a");
            Conditions.await(() -> client.getServices().isEmpty());
            assertThat(output).contains("ignores the key services/stock.", "ignores the key services/stock/bad{}.");
        });
    }

    @Test
    void replacesAViewThatHasFailed() throws InterruptedException {
        AtomicBoolean first = new AtomicBoolean(true);
        InvocationHandler failingOnce = (self, method, arguments) -> first.getAndSet(false)
                ? store.view("services/", changes -> assertThat(changes).isEmpty())
                : method.invoke(store, arguments);
        Quorate unlucky = (Quorate)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Quorate.class}, failingOnce);
        try (QuorateDiscoveryClient client = new QuorateDiscoveryClient(unlucky, "services/", event -> {})) {
            client.start();
            store.put("services/stock/a", "10.0.0.1:80");
            Conditions.await(() -> !client.getServices().isEmpty());
            assertThat(client.getInstances("stock")).hasSize(1);
        }
    }

    @Test
    void ignoresTheCaseOfAServiceNameAsOfAnyHostName() {
        store.put("services/Stock/a", "10.0.0.1:80");
        store.put("services/stock/b", "10.0.0.2:80");
        enabled.run(context -> assertThat(context.getBean(DiscoveryClient.class).getInstances("STOCK"))
                .hasSize(2));
    }

    @Test
    void announcesEachChangeWithANewValueAlsoAfterAListenerHasFailed() {
        Set<Object> values = ConcurrentHashMap.newKeySet();
        enabled.withInitializer(context -> context.addApplicationListener(event -> {
                    if (event instanceof HeartbeatEvent heartbeat && !keys().isEmpty()) {
                        values.add(heartbeat.getValue());
                        throw new IllegalStateException("injected failure");
                    }
                }))
                .run(context -> {
                    for (int count = 1; count <= 3; count++) {
                        int before = values.size();
                        store.put("services/stock/" + count, "10.0.0.1:80");
                        Conditions.await(() -> values.size() > before);
                    }
                });
    }

    @Test
    void followsTheStoreWhileAListenerBlocksAndStopsAfterIt() throws InterruptedException {
        Semaphore gate = new Semaphore(0);
        AtomicInteger events = new AtomicInteger();
        try (QuorateDiscoveryClient client = new QuorateDiscoveryClient(store, "services/", event -> {
            events.incrementAndGet();
            gate.acquireUninterruptibly();
        })) {
            AtomicBoolean stopped = new AtomicBoolean();
            try {
                registerAndFind(client, "early");
                assertThat(client.isRunning()).isFalse();
                assertThat(events).hasValue(0);
                client.start();
                Conditions.await(gate::hasQueuedThreads);
                registerAndFind(client, "meanwhile");
                client.stop(() -> stopped.set(true));
                assertThat(stopped).isFalse();
            } finally {
                gate.release(100);
            }
            Conditions.await(stopped::get);
            registerAndFind(client, "late");
            assertThat(events).hasValue(1);
        }
    }

    private void registerAndFind(DiscoveryClient client, String service) throws InterruptedException {
        store.put("services/" + service + "/a", "10.0.0.1:80");
        Conditions.await(() -> client.getServices().contains(service));
    }

    @Test
    @Tag("slow")
    void repeatsTheHeartbeatWithoutAnotherChange() throws InterruptedException {
        BlockingQueue<Object> values = new LinkedBlockingQueue<>();
        try (QuorateDiscoveryClient client = new QuorateDiscoveryClient(
                store, "services/", event -> values.add(((HeartbeatEvent) event).getValue()))) {
            client.start();
            Object first = values.take();
            assertThat(values.take()).isNotEqualTo(first);
        }
    }

    @Test
    void answersReactiveLookupsOnTheCallersThreadOnceTheViewIsOpen() {
        store.put("services/stock/a", "10.0.0.1:80");
        try (QuorateDiscoveryClient client = new QuorateDiscoveryClient(store, "services/", event -> {})) {
            var threads =
                    new QuorateDiscoveryClient.Reactive(client).getServices().map(name -> Thread.currentThread());
            assertThat(threads.blockLast()).isNotNull().isNotSameAs(Thread.currentThread());
            assertThat(threads.blockLast()).isSameAs(Thread.currentThread());
        }
    }

    @Test
    void announcesItsRegistrationOnceWhenTheKeyExists() {
        List<List<String>> seen = new ArrayList<>();
        billing.withBean("springApplicationArguments", Object.class, Object::new)
                .withInitializer(context -> context.addApplicationListener(event -> {
                    if (event instanceof InstanceRegisteredEvent) {
                        assertThat(Thread.holdsLock(context.getBean(QuorateServiceRegistry.class)))
                                .isFalse();
                        seen.add(keys());
                    }
                }))
                .run(context -> {
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                });
        assertThat(seen).containsExactly(List.of("services/billing/127.0.0.1:8080"));
    }

    @Test
    @Tag("slow")
    void announcesARetriedRegistrationOnAnotherThreadThanTheRetries() {
        List<Thread> writers = new CopyOnWriteArrayList<>();
        InvocationHandler failingOnce = (self, method, arguments) -> {
            writers.add(Thread.currentThread());
            if (writers.size() == 1) {
                throw new QuorateException("injected failure", new EtcdException(StatusCode.UNAVAILABLE, "outage"));
            }
            return method.invoke(store, arguments);
        };
        QuorateServiceRegistry registry = new QuorateServiceRegistry(
                (Quorate) Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {Quorate.class}, failingOnce),
                "other/");
        billing.run(context -> {
            BlockingQueue<Thread> listeners = new LinkedBlockingQueue<>();
            registry.whenOffered(() -> listeners.add(Thread.currentThread()));
            registry.setReady(true);
            registry.register(context.getBean(Registration.class));
            assertThat(listeners.take()).isNotIn(writers);
            assertThat(keys()).contains("other/billing/127.0.0.1:8080");
        });
    }

    @Test
    void isWithdrawnUnderTheNameWithWhichItRegistered() {
        billing.run(context -> {
            ServiceRegistry<Registration> registry = context.getBean(QuorateServiceRegistry.class);
            Registration own = context.getBean(Registration.class);
            TestPropertyValues.of("spring.application.name=second").applyTo(context);
            assertThat(registry.<String>getStatus(own)).isEqualTo("UP");
            registry.setStatus(own, "DOWN");
            assertThat(keys()).isEmpty();
            registry.setStatus(own, "UP");
            registry.register(own);
            assertThat(keys()).containsExactly("services/second/127.0.0.1:8080");
            TestPropertyValues.of("spring.application.name=third").applyTo(context);
            context.getBean(ServiceRegistration.class).stop();
            assertThat(keys()).isEmpty();
        });
    }

    @Test
    void isOfferedOnlyWhileItIsReadyAndUp() {
        billing.withBean("springApplicationArguments", Object.class, Object::new)
                .run(context -> {
                    ServiceRegistry<Registration> registry = context.getBean(QuorateServiceRegistry.class);
                    Registration own = context.getBean(Registration.class);
                    assertThat(keys()).isEmpty();
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(keys()).containsExactly("services/billing/127.0.0.1:8080");
                    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
                    assertThat(registry.<String>getStatus(own)).isEqualTo("OUT_OF_SERVICE");
                    registry.setStatus(own, "down");
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(keys()).isEmpty();
                    assertThatThrownBy(() -> registry.setStatus(own, "sideways"))
                            .hasMessageContaining("must be UP");
                    registry.setStatus(own, "UP");
                    assertThat(registry.<String>getStatus(own)).isEqualTo("UP");
                    assertThat(keys()).hasSize(1);
                });
        assertThat(keys()).isEmpty();
    }

    @Test
    void keepsItsStatusWhenItsPortChanges() {
        billing.run(context -> {
            context.getBean(QuorateServiceRegistry.class).setStatus(context.getBean(Registration.class), "DOWN");
            context.getBean(ServiceRegistration.class).stop();
            TestPropertyValues.of("local.server.port=9090").applyTo(context);
            context.getBean(ServiceRegistration.class).start();
            assertThat(keys()).isEmpty();
        });
    }

    @Test
    void registersChangedMetadataWithoutAGap() {
        billing.run(context -> {
            Registration own = context.getBean(Registration.class);
            long before =
                    store.get("services/billing/127.0.0.1:8080").orElseThrow().revision();
            requireNonNull(own.getMetadata()).put("zone", "a");
            context.getBean(QuorateServiceRegistry.class).register(own);
            Entry changed = store.get("services/billing/127.0.0.1:8080").orElseThrow();
            assertThat(changed.text()).isEqualTo("http://127.0.0.1:8080?zone=a");
            assertThat(changed.revision()).isEqualTo(before + 1);
        });
    }

    @Test
    void answersWithoutTheStore() {
        store.put("services/stock/a", "10.0.0.1:80");
        enabled.run(context -> {
            store.close();
            assertThat(context.getBean(DiscoveryClient.class).getInstances("stock"))
                    .hasSize(1);
        });
    }
}
