/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;

/** A change applies completely or not at all, and a failure that may pass is retried. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ConfigRejectionTest {
    private static final String REJECTED = "keeps its last good state";
    private static final String RECOVERED = "matches the store again";
    private static final AtomicInteger FAILURES = new AtomicInteger();
    private static volatile String down = "";
    private static volatile Object latestPool = "";

    private final BlockingQueue<Set<String>> events = new LinkedBlockingQueue<>();
    private final List<ApplicationEvent> cloudEvents = new CopyOnWriteArrayList<>();
    private final SpringApplication application = new SpringApplication(Application.class);
    private final ConfigurableApplicationContext context = start();
    private final Quorate store = context.getBean(Quorate.class);
    private final Pool pool = context.getBean(Pool.class);
    private final Routes routes = context.getBean(Routes.class);

    private static void call(String service) {
        if (down.equals(service)) {
            FAILURES.incrementAndGet();
            throw new IllegalStateException("the " + service + " did not answer");
        }
    }

    /** Is registered in spring.factories. */
    static final class Secrets implements EnvironmentPostProcessor {
        @Override
        public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
            call("vault");
        }
    }

    @ConfigurationProperties("pool")
    static final class Pool implements InitializingBean {
        private final List<Integer> taken = new CopyOnWriteArrayList<>();
        private volatile int min = 1;

        public void setMin(int min) {
            if (min < 0) {
                throw new IllegalArgumentException("negative");
            }
            taken.add(min);
            this.min = min;
        }

        @Override
        public void afterPropertiesSet() {
            if (min > 10) {
                throw new IllegalStateException("min is above max");
            }
            if (min == 7) {
                call("database");
            }
            latestPool = this;
        }
    }

    /** Checks a property against an injected value, and counts its uses. */
    @ConfigurationProperties("quota")
    static final class Quota implements InitializingBean {
        @Value("10")
        private int max;

        private volatile int size;
        private volatile int uses;

        public void setSize(int size) {
            this.size = size;
        }

        @Override
        public void afterPropertiesSet() {
            if (size > max) {
                throw new IllegalStateException("size is above max");
            }
        }
    }

    static final class Limits {
        private volatile int rate = 1;

        public void setRate(int rate) {
            this.rate = rate;
        }
    }

    /** Has no trial, because it is closeable. */
    @ConfigurationProperties("routes")
    static final class Routes implements InitializingBean, AutoCloseable {
        private final Map<String, String> targets = new TreeMap<>(Map.of("home", "a"));
        private final List<String> hosts = new ArrayList<>(List.of("a"));
        private final Limits limits = new Limits();
        private volatile String mode = "plain";

        public Map<String, String> getTargets() {
            return targets;
        }

        public List<String> getHosts() {
            return hosts;
        }

        public Limits getLimits() {
            return limits;
        }

        public void setMode(String mode) {
            this.mode = mode;
        }

        @Override
        public void afterPropertiesSet() {
            if (mode.equals("wrong")) {
                throw new AssertionError("no such mode");
            }
            if (mode.equals("remote")) {
                call("router");
            }
        }

        @Override
        public void close() {}
    }

    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        RefreshAutoConfiguration.class,
        ConfigurationPropertiesRebinderAutoConfiguration.class
    })
    @EnableConfigurationProperties({Pool.class, Routes.class, Quota.class})
    static final class Application {
        @Bean
        @RefreshScope
        IntSupplier client(Pool pool, Quota quota, @Value("${client.port:1}") int port) {
            if (port == 0) {
                quota.uses = 1; // as a request could during the change
                throw new IllegalStateException("no port");
            }
            if (pool.min == 7) {
                call("server");
            }
            return () -> port;
        }
    }

    private ConfigurableApplicationContext start() {
        application.addListeners((ApplicationEvent event) -> {
            if (event instanceof QuorateConfigChangedEvent changed) {
                events.add(changed.names());
            } else if (event instanceof EnvironmentChangeEvent || event instanceof RefreshScopeRefreshedEvent) {
                cloudEvents.add(event);
            }
        });
        return application.run(
                "--spring.main.banner-mode=off",
                "--quorate.url=mem:",
                "--quorate.time-limit=5m",
                "--spring.config.import=quorate:shop");
    }

    @BeforeEach
    void reset() {
        FAILURES.set(0);
    }

    @AfterEach
    void close() {
        down = "";
        context.close();
    }

    private String state() {
        return List.of(
                        pool.min,
                        routes.targets,
                        routes.hosts,
                        routes.limits.rate,
                        routes.mode,
                        context.getBean("client", IntSupplier.class).getAsInt(),
                        context.getEnvironment().getProperty("pool.min", "absent"),
                        LogFactory.getLog("shop").isTraceEnabled())
                .toString();
    }

    private static long count(CapturedOutput output, String text) {
        return output.getAll().lines().filter(line -> line.contains(text)).count();
    }

    @Test
    void leavesAllBeansAsTheyWereWhicheverRejectsTheChange(CapturedOutput output) throws Exception {
        String before = state();
        String valid = """
                pool.min=2
                routes.targets.home=b
                routes.targets.new=c
                routes.hosts=b,c
                routes.limits.rate=2
                routes.mode=fast
                client.port=2
                """;
        for (String wrong : List.of(
                "pool.min=50",
                "pool.min=-1",
                "logging.level.other=warning",
                "routes.mode=wrong",
                "routes.limits.rate=secret",
                "client.port=0",
                "client.port=secret")) {
            long rejections = count(output, REJECTED);
            store.put("shop/a.properties", valid + "logging.level.shop=trace\n" + wrong);
            Conditions.await(() -> !events.isEmpty() || count(output, REJECTED) > rejections);
            assertThat(events).as(wrong).isEmpty();
            assertThat(cloudEvents).as(wrong).noneMatch(EnvironmentChangeEvent.class::isInstance);
            Conditions.await(() -> state().equals(before)); // a retry shows the values in the environment
        }
        assertThat(output.getAll()).contains("min is above max").doesNotContain("secret");

        store.put("shop/a.properties", valid);
        events.take();
        assertThat(state()).isEqualTo("[2, {home=b, new=c}, [b, c], 2, fast, 2, 2, false]");
    }

    @Test
    void acceptsAValueThatIsCheckedAgainstAnInjectedOne(CapturedOutput output) throws Exception {
        store.put("shop/quota.size", "5");
        Conditions.await(() -> !events.isEmpty() || count(output, REJECTED) > 0);
        assertThat(context.getBean(Quota.class).size).isEqualTo(5);
    }

    @Test
    void leavesNoTrialInstanceInUse(CapturedOutput output) throws Exception {
        store.put("shop/quota.size", "many");
        Conditions.await(() -> count(output, REJECTED) == 1);
        assertThat(latestPool).isSameAs(pool);

        store.delete("shop/quota.size");
        Conditions.await(() -> count(output, RECOVERED) == 1);
        store.put("shop/pool.min", "50");
        Conditions.await(() -> count(output, REJECTED) == 2);
        store.put("shop/pool.min", "many"); // fails in a trial, and is not retried
        Conditions.await(() -> count(output, "does not fit") == 2);
        assertThat(latestPool).isSameAs(pool);
    }

    @Test
    void keepsTheStateOfABeanThatTheChangeDoesNotConcern(CapturedOutput output) throws Exception {
        store.put("shop/client.port", "0");
        Conditions.await(() -> count(output, REJECTED) == 1);
        assertThat(context.getBean(Quota.class).uses).isOne();
    }

    /** Eureka registers again on this event, and scheduled beans use it to be recreated. */
    @Test
    void announcesThatARejectionHasEmptiedTheRefreshScope(CapturedOutput output) throws Exception {
        store.put("shop/client.port", "0");
        Conditions.await(() -> count(output, REJECTED) == 1);
        assertThat(cloudEvents).singleElement().isInstanceOf(RefreshScopeRefreshedEvent.class);
    }

    @Test
    void appliesALaterChangeWhileARejectedOneWaits(CapturedOutput output) throws Exception {
        store.put("shop/a.properties", "pool.min=2\nroutes.mode=fast");
        events.take();
        store.put("shop/a.properties", "pool.min=many\nroutes.limits.rate=2");
        Conditions.await(() -> count(output, REJECTED) == 1);

        store.put("shop/client.port", "3");
        assertThat(events.take()).containsExactly("client.port");
        assertThat(state()).isEqualTo("[2, {home=a}, [a], 1, fast, 3, 2, false]");
        assertThat(context.getEnvironment().getProperty("routes.mode")).isEqualTo("fast");

        store.put("shop/a.properties", "pool.min=3\nroutes.limits.rate=2");
        assertThat(events.take()).containsExactly("pool.min", "routes.limits.rate", "routes.mode");
    }

    @ParameterizedTest
    @ValueSource(strings = {"vault", "database", "router", "server"})
    void retriesABriefFailureWithoutTouchingTheBeans(String service, CapturedOutput output) throws Exception {
        down = service;
        store.put("shop/a.properties", "pool.min=7\nroutes.mode=remote");
        Conditions.await(() -> count(output, REJECTED) == 1);
        int bindings = pool.taken.size();
        int failures = FAILURES.get();
        Conditions.await(() -> FAILURES.get() > failures);
        assertThat(pool.taken).hasSize(bindings);
        assertThat(events).isEmpty();

        down = "";
        assertThat(events.take()).containsExactly("pool.min", "routes.mode");
        assertThat(List.of(pool.min, routes.mode)).containsExactly(7, "remote");
        Conditions.await(() -> count(output, RECOVERED) == 1);
        assertThat(output.getAll()).containsOnlyOnce(REJECTED).contains("the " + service + " did not answer");
    }
}
