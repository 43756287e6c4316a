/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.ResourceLoaderAware;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/** However a bean is bound, it either loses a deleted value, or a warning names the bean and the property. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ConfigDeletionTest {
    private static final String WARNING = "until the application restarts: ";
    private static final String KEPT = """
            tokens.second=2
            routes.b.rate=3
            """;
    private static final String DELETED = """
            open=true
            host=h
            required=r
            write-only=w
            tokens.first=1
            routes.a.rate=2
            merged.key=v
            hosts[0]=a
            ports=1,2
            limits.rate=5
            extra.rate=6
            """;
    private static final String BEFORE = "[true, h, r, w, {first=1, second=2}, {a=2, b=3}, {key=v}, [a], [1, 2], 5, 6]";
    private static final String AFTER = "[false, localhost, null, none, {second=2}, {b=3}, {}, [], [80], 1, null]";

    private final BlockingQueue<Set<String>> events = new LinkedBlockingQueue<>();

    @TempDir
    Path folder;

    static final class Limits {
        private int rate = 1;

        public int getRate() {
            return rate;
        }

        public void setRate(int rate) {
            this.rate = rate;
        }

        @Override
        public String toString() {
            return Integer.toString(rate);
        }
    }

    /** Has one property of each kind that Boot binds to a mutable bean. */
    static class Access {
        private static final String WRITE_ONLY = "none";

        private final Map<String, String> tokens = new TreeMap<>();
        private final Map<String, Limits> routes = new TreeMap<>();
        private final Map<String, String> merged = new TreeMap<>();
        private final List<String> hosts = new ArrayList<>();
        private final Limits limits = new Limits();
        private boolean open;
        private String host = "localhost";
        private @Nullable String required;
        private String writeOnly = WRITE_ONLY;
        private List<Integer> ports = List.of(80);
        private @Nullable Limits extra;

        public Map<String, String> getTokens() {
            return tokens;
        }

        public Map<String, Limits> getRoutes() {
            return routes;
        }

        public void setMerged(Map<String, String> more) {
            merged.putAll(more);
        }

        public List<String> getHosts() {
            return hosts;
        }

        public Limits getLimits() {
            return limits;
        }

        public boolean isOpen() {
            return open;
        }

        public void setOpen(boolean open) {
            this.open = open;
        }

        public String getHost() {
            return host;
        }

        public void setHost(String host) {
            this.host = host;
        }

        public @Nullable String getRequired() {
            return required;
        }

        public void setRequired(String required) {
            this.required = requireNonNull(required);
        }

        public void setWriteOnly(String writeOnly) {
            this.writeOnly = writeOnly;
        }

        public List<Integer> getPorts() {
            return ports;
        }

        public void setPorts(List<Integer> ports) {
            this.ports = ports;
        }

        public @Nullable Limits getExtra() {
            return extra;
        }

        public void setExtra(@Nullable Limits extra) {
            this.extra = extra;
        }

        @Override
        public String toString() {
            return Stream.of(open, host, required, writeOnly, tokens, routes, merged, hosts, ports, limits, extra)
                    .toList()
                    .toString();
        }
    }

    /** Spring Cloud does not reset a bean that has a constructor with parameters. */
    static class Collaborating extends Access {
        Collaborating(Environment collaborator) {
            requireNonNull(collaborator);
        }
    }

    @ConfigurationProperties("shared")
    static final class Injected extends Collaborating {
        @Autowired
        Injected(Environment collaborator) {
            super(collaborator);
        }
    }

    /** A second instance could open a resource. */
    static final class Connected extends Collaborating implements AutoCloseable {
        Connected(Environment collaborator) {
            super(collaborator);
        }

        @Override
        public void close() {}
    }

    static final class Polling extends Collaborating {
        Polling(Environment collaborator) {
            super(collaborator);
        }

        public void shutdown() {}
    }

    /** A new instance gets no loader. */
    static final class Loading extends Collaborating implements ResourceLoaderAware {
        private @Nullable ResourceLoader loader;

        Loading(Environment collaborator) {
            super(collaborator);
        }

        @Override
        public void setResourceLoader(ResourceLoader loader) {
            this.loader = loader;
        }

        @Override
        public Map<String, String> getTokens() {
            requireNonNull(loader);
            return super.getTokens();
        }
    }

    /** Nothing tells which field the setter writes. */
    static final class Opaque {
        private String other = "";

        public void setHost(String host) {
            other = host;
        }

        @Override
        public String toString() {
            return other;
        }
    }

    @ConfigurationProperties("shared")
    record Immutable(String host) {}

    static final class Reader {
        @Value("${shared.host:none}")
        String host = "";
    }

    record Client(@Value("${shared.host:none}") String host) {}

    @ImportAutoConfiguration(QuorateAutoConfiguration.class)
    static final class Plain {
        @Bean
        @ConfigurationProperties("shared")
        Access access() {
            return new Access();
        }
    }

    @ImportAutoConfiguration({RefreshAutoConfiguration.class, ConfigurationPropertiesRebinderAutoConfiguration.class})
    static final class Cloud {}

    @EnableConfigurationProperties(Injected.class)
    static final class Refreshable {
        @Bean
        @ConfigurationProperties("shared")
        Collaborating collaborating(Environment environment) {
            return new Collaborating(environment);
        }

        @Bean
        @ConfigurationProperties("shared.tokens")
        Map<String, String> tokens() {
            return new HashMap<>();
        }

        @Bean
        @RefreshScope
        @ConfigurationProperties("shared")
        Access scoped() {
            return new Access();
        }

        @Bean
        @RefreshScope
        Supplier<String> scopedValue(@Value("${shared.host:none}") String host) {
            return () -> host;
        }
    }

    @EnableConfigurationProperties(Immutable.class)
    @Import({Reader.class, Client.class})
    static final class Fixed {
        @Bean
        @ConfigurationProperties("shared")
        Connected connected(Environment environment) {
            return new Connected(environment);
        }

        @Bean
        @ConfigurationProperties("shared")
        Polling polling(Environment environment) {
            return new Polling(environment);
        }

        @Bean
        @ConfigurationProperties("shared")
        Loading loading(Environment environment) {
            return new Loading(environment);
        }

        @Bean
        @ConfigurationProperties("shared")
        Opaque opaque() {
            return new Opaque();
        }

        @Bean
        Supplier<String> value(@Value("${shared.host:none}") String host) {
            return () -> host;
        }
    }

    private static String shared(String properties) {
        return properties.replaceAll("(?m)^(?=.)", "shared.");
    }

    /** Starts with two stored documents, of which the tests delete one. */
    private ConfigurableApplicationContext start(String deleted, List<Class<?>> sources, String... arguments) {
        String url = "file:" + folder.resolve("data");
        try (Quorate store =
                Quorate.builder(url).timeLimit(Duration.ofMinutes(5)).open()) {
            store.put("shop/kept.properties", shared(KEPT));
            store.put("shop/deleted.properties", deleted);
        }
        SpringApplication application = new SpringApplication(sources.toArray(Class<?>[]::new));
        application.setDefaultProperties(Map.of(
                "spring.main.banner-mode", "off",
                "spring.config.import", "quorate:shop",
                "quorate.time-limit", "5m",
                "quorate.url", url));
        application.addListeners((ApplicationEvent event) -> {
            if (event instanceof QuorateConfigChangedEvent changed) {
                events.add(changed.names());
            }
        });
        return application.run(arguments);
    }

    private void delete(ConfigurableApplicationContext context, CapturedOutput output) throws InterruptedException {
        context.getBean(Quorate.class).delete("shop/deleted.properties");
        Conditions.await(() -> !events.isEmpty() || output.getAll().contains("keeps its last good state"));
        assertThat(events).hasSize(1);
    }

    /** Returns the entries of the warning, with the simple name of a bean that is named after its class. */
    private static List<String> warned(CapturedOutput output) {
        return output.getAll()
                .lines()
                .filter(line -> line.contains(WARNING))
                .flatMap(line -> Stream.of(line.replaceAll(".*: \\[|].*", "").split(", ")))
                .map(entry -> entry.replaceAll("\\S*\\$", ""))
                .toList();
    }

    @Test
    void resetsEachBeanThatIsRefreshed(CapturedOutput output) throws InterruptedException {
        try (var context = start(shared(DELETED), List.of(Plain.class, Cloud.class, Refreshable.class))) {
            List<Access> beans = List.of(
                    context.getBean("access", Access.class),
                    context.getBean("collaborating", Access.class),
                    context.getBean(Injected.class),
                    context.getBean("scoped", Access.class));
            Supplier<?> value = context.getBean("scopedValue", Supplier.class);
            assertThat(beans).allSatisfy(bean -> assertThat(bean).hasToString(BEFORE));
            assertThat(value.get()).isEqualTo("h");

            delete(context, output);

            assertThat(beans).allSatisfy(bean -> assertThat(bean).hasToString(AFTER));
            assertThat(context.getBean("tokens")).isEqualTo(Map.of("second", "2"));
            assertThat(value.get()).isEqualTo("none");
            assertThat(context.getEnvironment().getProperty("shared.host")).isNull();
            assertThat(output.getAll()).doesNotContain(WARNING, "Cannot reset");
        }
    }

    @Test
    void namesEachBeanThatCannotBeRefreshed(CapturedOutput output) throws InterruptedException {
        try (var context = start(
                "shared.host=h\nshared.unused=u",
                List.of(Plain.class, Cloud.class, Fixed.class),
                "--spring.cloud.refresh.never-refreshable=access")) {
            delete(context, output);

            assertThat(warned(output))
                    .containsExactlyInAnyOrderElementsOf(Stream.of(
                                    "access",
                                    "connected",
                                    "polling",
                                    "loading",
                                    "opaque",
                                    "value",
                                    "Immutable",
                                    "Reader",
                                    "Client")
                            .map(bean -> "shared.host in " + bean)
                            .toList());
        }
    }

    @Test
    void namesEvenAMutableBeanWithoutSpringCloud(CapturedOutput output) throws InterruptedException {
        try (var context = start("shared.tokens.first=1", List.of(Plain.class))) {
            delete(context, output);

            assertThat(context.getEnvironment().getProperty("shared.tokens.first"))
                    .isNull();
            assertThat(warned(output)).containsExactly("shared.tokens.first in access");
        }
    }

    @Test
    void ignoresAPropertyThatAnArgumentHides(CapturedOutput output) throws InterruptedException {
        try (var context = start("shared.host=h", List.of(Plain.class, Fixed.class), "--shared.host=argument")) {
            delete(context, output);

            assertThat(output.getAll()).doesNotContain(WARNING);
        }
    }

    @Test
    void resetsTheLevelsOfLoggersAndTheirGroups(CapturedOutput output) throws InterruptedException {
        try (var context = start(
                "logging.level.deletion.Single=trace\nlogging.level.several=trace",
                List.of(Plain.class, Cloud.class),
                "--logging.group.several=deletion.member")) {
            var logs = List.of(LogFactory.getLog("deletion.Single"), LogFactory.getLog("deletion.member"));
            assertThat(logs).allMatch(log -> log.isTraceEnabled());

            delete(context, output);

            assertThat(logs).noneMatch(log -> log.isTraceEnabled());
        }
    }

    @Test
    void restoresTheLevelThatAStoredOneHasReplaced() throws InterruptedException {
        try (var context = start("", List.of(Plain.class, Cloud.class))) {
            context.getBean(LoggingSystem.class).setLogLevel("deletion.secrets", LogLevel.OFF); // as a file would
            var log = LogFactory.getLog("deletion.secrets");
            context.getBean(Quorate.class).put("shop/logging.level.deletion.secrets", "info");
            events.take();
            assertThat(log.isInfoEnabled()).isTrue();

            context.getBean(Quorate.class).delete("shop/logging.level.deletion.secrets");
            events.take();

            assertThat(log.isErrorEnabled()).isFalse();
        }
    }

    @Test
    void restoresTheDeletedValuesIfTheChangeIsRejected(CapturedOutput output) throws InterruptedException {
        try (var context = start(shared(DELETED), List.of(Plain.class, Cloud.class, Refreshable.class, Picky.class))) {
            context.getBean(Quorate.class).delete("shop/deleted.properties");
            Conditions.await(() -> output.getAll().contains("the host is missing"));

            for (String bean : List.of("access", "collaborating")) {
                Conditions.await(() -> context.getBean(bean).toString().equals(BEFORE));
            }
            assertThat(events).isEmpty();
        }
    }

    /** Fails after all other beans have been rebound. */
    static final class Picky {
        @Bean
        @RefreshScope
        Runnable picky(Environment environment) {
            requireNonNull(environment.getProperty("shared.host"), "the host is missing");
            return () -> {};
        }
    }
}
