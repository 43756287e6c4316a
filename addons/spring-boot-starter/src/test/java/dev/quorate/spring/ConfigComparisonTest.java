/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.Txn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.encrypt.EncryptorFactory;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;

/** Compares an application that follows a document in the store with one that starts from the same file. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ConfigComparisonTest {
    private final BlockingQueue<Set<String>> events = new LinkedBlockingQueue<>();
    private final SpringApplication application = new SpringApplication(Application.class);
    private Path folder;

    @BeforeEach
    void prepare(@TempDir Path temporary) {
        folder = temporary;
        application.addListeners((ApplicationEvent event) -> {
            if (event instanceof QuorateConfigChangedEvent changed) {
                events.add(changed.names());
            }
        });
    }

    @ConfigurationProperties("shop")
    static final class Shop implements Validator {
        private final Map<String, String> partners = new TreeMap<>();
        private volatile int size = 10;
        private volatile String password = "";

        public Map<String, String> getPartners() {
            return partners;
        }

        public int getSize() {
            return size;
        }

        public void setSize(int size) {
            this.size = size;
        }

        public void setPassword(String password) {
            this.password = password;
        }

        @Override
        public boolean supports(Class<?> type) {
            return type == Shop.class;
        }

        @Override
        public void validate(Object target, Errors errors) {
            if (((Shop) target).size < 1) {
                errors.rejectValue("size", "min");
            }
        }
    }

    /** Replaces a word in the values of another source. */
    private static final class Wrapper extends EnumerablePropertySource<EnumerablePropertySource<?>> {
        private final String word;

        Wrapper(EnumerablePropertySource<?> source, String word) {
            super(source.getName(), source);
            this.word = word;
        }

        static void wrapAll(MutablePropertySources sources, String word) {
            for (var source : sources) {
                if (source instanceof EnumerablePropertySource<?> enumerable
                        && !source.getName().startsWith("system")) {
                    sources.replace(source.getName(), new Wrapper(enumerable, word));
                }
            }
        }

        @Override
        public String[] getPropertyNames() {
            return source.getPropertyNames();
        }

        @Override
        public @Nullable Object getProperty(String property) {
            Object value = source.getProperty(property);
            return value instanceof String text ? text.replace(word, "7") : value;
        }
    }

    /** Is registered in spring.factories, and acts only in this test. */
    static final class Processor implements EnvironmentPostProcessor {
        private boolean done;

        @Override
        public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
            MutablePropertySources sources = environment.getPropertySources();
            var counter = sources.get("defaultProperties");
            if (counter != null && counter.getProperty("comparison.runs") instanceof AtomicInteger runs) {
                var _ = environment.getProperty("quorate.time-limit", Duration.class);
                sources.addLast(new MapPropertySource("id", Map.of("id", runs.incrementAndGet())));
                application.addInitializers(context -> context.getBeanFactory().registerSingleton("once", ""));
                if (runs.get() == 1) {
                    sources.addLast(new MapPropertySource("once", Map.of("shop.size", 1, "other", 1)));
                } else if (environment.containsProperty("comparison.throws")) {
                    throw new IllegalStateException("already initialized");
                }
            }
            if (environment.containsProperty("comparison.wraps") && !done) {
                done = true;
                Wrapper.wrapAll(sources, "EARLY");
                String host = environment.getProperty("shop.host");
                if (host != null) {
                    sources.addLast(new MapPropertySource("derived", Map.of("shop.url", "//" + host)));
                }
            }
        }
    }

    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        RefreshAutoConfiguration.class,
        ConfigurationPropertiesRebinderAutoConfiguration.class
    })
    @EnableConfigurationProperties(Shop.class)
    static final class Application {
        @Bean
        static BeanFactoryPostProcessor wrapper(ConfigurableEnvironment environment) {
            return beans -> Wrapper.wrapAll(environment.getPropertySources(), "LATE");
        }
    }

    private static String cipher(String text) {
        return "{cipher}" + new EncryptorFactory().create("key").encrypt(text);
    }

    private ConfigurableApplicationContext start(SpringApplication application, String own, String location, String url)
            throws IOException {
        Path file = Files.createTempFile(folder, "application", ".properties");
        Files.writeString(file, own + "\nencrypt.key=key\nspring.config.import=" + location);
        return application.run(
                "--spring.main.banner-mode=off",
                "--spring.config.location=" + file.toUri(),
                "--quorate.time-limit=5m",
                "--quorate.url=" + url);
    }

    private ConfigurableApplicationContext fromStore(String own, String document) throws IOException {
        String url = "file:" + folder.resolve("data");
        try (Quorate store =
                Quorate.builder(url).timeLimit(Duration.ofMinutes(5)).open()) {
            store.put("shop/a.properties", document);
        }
        return start(application, own, "quorate:shop", url);
    }

    private static List<Object> state(ConfigurableApplicationContext context) {
        Shop shop = context.getBean(Shop.class);
        return List.of(
                Binder.get(context.getEnvironment())
                        .bind("shop", Bindable.mapOf(String.class, Object.class))
                        .orElse(Map.of()),
                List.of(shop.size, shop.password, shop.partners.toString()));
    }

    private List<Object> fromFile(String own, String document) throws IOException {
        Path file = Files.writeString(folder.resolve("a.properties"), document);
        try (ConfigurableApplicationContext context = start(
                new SpringApplication(Application.class), own, file.toUri().toString(), "mem:")) {
            return state(context);
        }
    }

    private void compare(ConfigurableApplicationContext context, String own, String... documents) throws Exception {
        for (String document : documents) {
            context.getBean(Quorate.class).put("shop/a.properties", document);
            events.take();
            assertThat(state(context)).isEqualTo(fromFile(own, document));
        }
    }

    @Test
    void decryptsAtStartupAfterChangesAndAfterARefresh() throws Exception {
        String own = "shop.password=" + cipher("file") + "\nshop.token=" + cipher("token");
        String first = "shop.password=" + cipher("first");
        try (ConfigurableApplicationContext context = fromStore(own, first)) {
            assertThat(context.getBean(Shop.class).password).isEqualTo("first");
            assertThat(state(context)).isEqualTo(fromFile(own, first));
            context.getBean(ContextRefresher.class).refresh();
            assertThat(state(context)).isEqualTo(fromFile(own, first));
            compare(context, own, "shop.password=" + cipher("second"), "shop.password=plain\nshop.token=plain", "");
        }
    }

    @Test
    void passesValuesThroughTheProcessorsAndWrappersOfOtherLibraries() throws Exception {
        String own = "comparison.wraps=true";
        String first = "shop.password=EARLY LATE\nshop.list[0]=a\nshop.list[1]=b";
        try (ConfigurableApplicationContext context = fromStore(own, first)) {
            assertThat(context.getBean(Shop.class).password).isEqualTo("7 7");
            assertThat(state(context)).isEqualTo(fromFile(own, first));
            compare(context, own, "shop.password=LATE 2\nshop.host=a\nshop.list[0]=EARLY", "shop.password=EARLY 3");

            context.getBean(Quorate.class).put("shop/single", "EARLY LATE");
            events.take();
            assertThat(context.getEnvironment().getProperty("single")).isEqualTo("7 7");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "comparison.throws=true"})
    void keepsTheFirstResultsOfAProcessorThatCannotBeRepeated(String own, CapturedOutput output) throws Exception {
        application.setDefaultProperties(Map.of("comparison.runs", new AtomicInteger()));
        try (ConfigurableApplicationContext context = fromStore(own, "shop.size=2")) {
            context.getBean(Quorate.class).put("shop/a.properties", "shop.size=3");
            events.take();
            assertThat(Stream.of("id", "other", "shop.size").map(context.getEnvironment()::getProperty))
                    .containsExactly("1", "1", "3");
            assertThat(output.getAll().contains("Processor cannot run twice")).isEqualTo(!own.isEmpty());
        }
    }

    /** Remembers the values of another source. */
    private static final class Cache extends EnumerablePropertySource<EnumerablePropertySource<?>> {
        private final Map<String, Object> values = new ConcurrentHashMap<>();

        Cache(EnumerablePropertySource<?> source) {
            super(source.getName(), source);
        }

        @Override
        public String[] getPropertyNames() {
            return source.getPropertyNames();
        }

        @Override
        public @Nullable Object getProperty(String property) {
            return values.computeIfAbsent(property, source::getProperty);
        }
    }

    @Test
    void showsAChangeBehindAWrapperWithACache() throws Exception {
        try (ConfigurableApplicationContext context = fromStore("", "shop.password=first")) {
            MutablePropertySources sources = context.getEnvironment().getPropertySources();
            String name = "'shop/a.properties' via quorate:shop";
            var source = (EnumerablePropertySource<?>) Objects.requireNonNull(sources.get(name));
            sources.replace(name, new Cache(source));
            assertThat(context.getEnvironment().getProperty("shop.password")).isEqualTo("first");
            compare(context, "", "shop.password=second");
        }
    }

    @Test
    void findsAnImportInAnEnvironmentThatWrapsEachSource() throws Exception {
        application.setEnvironment(
                new StandardEnvironment(new MutablePropertySources() {
                    @Override
                    public void addLast(PropertySource<?> source) {
                        super.addLast(
                                source instanceof MapPropertySource map
                                                && !source.getName().startsWith("system")
                                        ? new Wrapper(map, "ADDED")
                                        : source);
                    }
                }) {});
        try (ConfigurableApplicationContext context = fromStore("", "shop.size=2")) {
            assertThat(context.getBean(Shop.class).size).isEqualTo(2);
        }
    }

    @ConfigurationProperties("injected")
    static final class Injected {
        @Autowired
        private @Nullable Environment environment;

        private volatile String value = "";

        public void setValue(String value) {
            this.value = Objects.requireNonNull(environment).resolvePlaceholders(value);
        }
    }

    @ConfigurationProperties("resource")
    static final class Resource implements AutoCloseable {
        static final AtomicInteger OPENED = new AtomicInteger();

        Resource() {
            OPENED.incrementAndGet();
        }

        @Override
        public void close() {}
    }

    @EnableConfigurationProperties({Injected.class, Resource.class})
    static final class MoreBeans {
        @Bean
        @RefreshScope
        @ConfigurationProperties("scoped")
        Scoped scoped() {
            return new Scoped();
        }
    }

    static class Scoped {
        private volatile int size;

        public int getSize() {
            return size;
        }

        public void setSize(int size) {
            this.size = size;
        }
    }

    @Test
    void checksRefreshScopedBeansButNotThoseThatNeedTheContextOrAResource(CapturedOutput output) throws Exception {
        application.addPrimarySources(List.of(MoreBeans.class));
        try (ConfigurableApplicationContext context = fromStore("", "scoped.size=1")) {
            int opened = Resource.OPENED.get();
            context.getBean(Quorate.class).put("shop/scoped.size", "many");
            Conditions.await(() -> !events.isEmpty() || rejections(output).count() == 1);
            assertThat(events).isEmpty();
            assertThat(Resource.OPENED).hasValue(opened);
            context.getBean(Quorate.class)
                    .txn()
                    .then(Txn.put("shop/injected.value", "new"), Txn.put("shop/scoped.size", "2"))
                    .commit();
            assertThat(events.take()).containsExactly("injected.value", "scoped.size");
            assertThat(context.getBean(Injected.class).value).isEqualTo("new");
            assertThat(context.getBean(Scoped.class).getSize()).isEqualTo(2);
        }
    }

    private record Rewrapper(MutablePropertySources sources)
            implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void onApplicationEvent(EnvironmentChangeEvent event) {
            Wrapper.wrapAll(sources, "LATE");
        }
    }

    @Test
    void letsALibraryWrapANewDocumentBeforeItsValuesAreChecked(CapturedOutput output) throws Exception {
        try (ConfigurableApplicationContext context = fromStore("", "shop.size=1")) {
            context.addApplicationListener(
                    new Rewrapper(context.getEnvironment().getPropertySources()));
            context.getBean(Quorate.class).put("shop/b.properties", "shop.size=LATE");
            events.take();
            assertThat(context.getBean(Shop.class).size).isEqualTo(7);

            context.getBean(Quorate.class)
                    .put("shop/c.properties", "shop.partners.a=1\nshop.size=-LATE\nlogging.level.rejected=trace");
            Conditions.await(() -> rejections(output).count() == 1);
            assertThat(context.getBean(Shop.class).partners).isEmpty();
            Conditions.await(() -> !LogFactory.getLog("rejected").isTraceEnabled());
        }
    }

    @Test
    void leavesNoTraceOfARejectedChange(CapturedOutput output) throws Exception {
        try (ConfigurableApplicationContext context = fromStore("", "shop.password=first")) {
            List<Object> before = state(context);
            for (String wrong : List.of("shop.size=-5", "shop.size=many", "shop.token={cipher}00")) {
                long rejections = rejections(output).count();
                context.getBean(Quorate.class).put("shop/a.properties", "shop.partners.a=1\n" + wrong);
                Conditions.await(() -> rejections(output).count() > rejections);
                assertThat(state(context).get(1)).isEqualTo(before.get(1));
                Conditions.await(() -> state(context).equals(before));
            }
            assertThat(rejections(output)).allMatch(line -> line.matches(".*shop\\.(size|token).*"));
            compare(context, "", "shop.password=second");
        }
    }

    private static Stream<String> rejections(CapturedOutput output) {
        return output.getAll().lines().filter(line -> line.contains("keeps its last good state"));
    }
}
