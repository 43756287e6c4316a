/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import dev.quorate.api.seed.TestSeed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.dbcp2.BasicDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.MapPropertySource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;

/** After each change, a bean equals that of a fresh startup, and none of its methods has run unless it differs. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ConfigRebindingModelTest {
    private static final List<String> BEANS = List.of("plain", "made", "scoped", "fixed");
    private static final List<String> PROPERTIES = List.of(
            "text",
            "list",
            "kept",
            "map.a",
            "map.b",
            "nested.text",
            "parts.a.text",
            "parts.a.other",
            "parts.b.text",
            "rows[0].text",
            "unknown");
    private static final String FILE = """
            plain.text=${host:nowhere}
            made.list[0]=file
            made.list[1]=${host:nowhere}
            idle.text=${random.uuid}
            """;

    private final BlockingQueue<Set<String>> events = new LinkedBlockingQueue<>();
    private final List<Set<String>> cloudEvents = new CopyOnWriteArrayList<>();
    private final Path folder;
    private final CapturedOutput output;

    ConfigRebindingModelTest(@TempDir Path folder, CapturedOutput output) {
        this.folder = folder;
        this.output = output;
    }

    static class Nested {
        String text = "default";
        String other = "default";

        public void setText(String text) {
            this.text = text;
        }

        public void setOther(String other) {
            this.other = other;
        }

        @Override
        public String toString() {
            return text + "/" + other;
        }
    }

    /** Counts the calls of its methods. Its lists record whether a reader could have found them empty. */
    static class Settings implements InitializingBean, DisposableBean, Validator {
        final AtomicInteger calls = new AtomicInteger();
        final List<String> kept = new Observed();
        final Map<String, String> map = new TreeMap<>();
        final Map<String, Nested> parts = new TreeMap<>();
        final List<Nested> rows = new ArrayList<>();
        List<String> list = new Observed();
        Nested nested = new Nested();
        String text = "default";

        @Name("max-length")
        int limit = 10;

        @Value("${injected:default}")
        String injected = "";

        private <T> T called(T value) {
            calls.incrementAndGet();
            return value;
        }

        public void setText(String text) {
            this.text = called(text);
        }

        public List<String> getList() {
            return called(list);
        }

        public void setList(List<String> list) {
            this.list = called(list);
        }

        public List<String> getKept() {
            return called(kept);
        }

        public Map<String, String> getMap() {
            return called(map);
        }

        public Map<String, Nested> getParts() {
            return called(parts);
        }

        public List<Nested> getRows() {
            return called(rows);
        }

        public Nested getNested() {
            return called(nested);
        }

        public void setNested(Nested nested) {
            this.nested = called(nested);
        }

        public Integer getLimit() {
            return called(limit);
        }

        public void setLimit(Integer limit) {
            this.limit = called(limit);
        }

        @Override
        public boolean supports(Class<?> type) {
            return type == Settings.class;
        }

        @Override
        public void validate(Object target, Errors errors) {
            if (target instanceof Settings bean && bean.text.startsWith("long") && bean.text.length() > bean.limit) {
                errors.reject("long");
            }
        }

        @Override
        public void afterPropertiesSet() {
            calls.incrementAndGet();
            if (text.equals("unusable")) {
                throw new IllegalStateException(text);
            }
        }

        @Override
        public void destroy() {
            calls.incrementAndGet();
        }

        @Override
        public String toString() {
            return Arrays.asList(text, list, kept, map, nested.text, nested.other, limit, injected)
                    + (parts.isEmpty() && rows.isEmpty() ? "" : " " + parts + " " + rows);
        }
    }

    static final class Observed extends CopyOnWriteArrayList<String> {
        private static final long serialVersionUID = 1L;
        volatile boolean emptied;

        @Override
        public void clear() {
            emptied |= !isEmpty();
            super.clear();
        }
    }

    @ConfigurationProperties("plain")
    static final class Plain extends Settings {}

    @ConfigurationProperties("fixed")
    record Fixed(String text, List<String> list) {}

    /** Its setter writes to an object of its own. */
    @ConfigurationProperties("holder")
    static final class Holder implements InitializingBean {
        private final AtomicInteger size = new AtomicInteger(1);

        public int getSize() {
            return size.get();
        }

        public void setSize(int size) {
            this.size.set(size);
        }

        @Override
        public void afterPropertiesSet() {
            if (getSize() > 10) {
                throw new IllegalStateException("too large");
            }
        }
    }

    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        RefreshAutoConfiguration.class,
        ConfigurationPropertiesRebinderAutoConfiguration.class
    })
    @EnableConfigurationProperties({Plain.class, Fixed.class, Holder.class})
    static final class Application {
        @Bean
        @ConfigurationProperties("made")
        Settings made() {
            var settings = new Settings();
            settings.text = "code";
            settings.limit = 20;
            settings.kept.add("code");
            settings.map.put("a", "code");
            settings.nested.text = "code";
            return settings;
        }

        @Bean
        @ConfigurationProperties("idle")
        Settings idle() {
            return new Settings();
        }

        @Bean
        @RefreshScope
        @ConfigurationProperties("scoped")
        Settings scoped() {
            return made();
        }
    }

    static final class Database {
        @Bean
        @ConfigurationProperties("pool")
        BasicDataSource pool() {
            var pool = new BasicDataSource();
            pool.setConnectionFactoryClassName("none"); // so that getConnection fails without a network
            pool.setUrl("jdbc:postgresql://db.invalid/shop");
            pool.setUsername("app");
            pool.setPassword("first");
            return pool;
        }
    }

    private ConfigurableApplicationContext start(Class<?>... more) throws Exception {
        var application = new SpringApplication(Application.class);
        application.addPrimarySources(List.of(more));
        application.addListeners((ApplicationEvent event) -> {
            if (event instanceof QuorateConfigChangedEvent changed) {
                events.add(changed.names());
            } else if (event instanceof EnvironmentChangeEvent changed) {
                cloudEvents.add(changed.getKeys());
            }
        });
        return run(application, "quorate:shop");
    }

    private ConfigurableApplicationContext run(SpringApplication application, String location) throws Exception {
        Path file = Files.writeString(folder.resolve("own.properties"), FILE + "spring.config.import=" + location);
        return application.run(
                "--spring.main.banner-mode=off",
                "--spring.config.location=" + file.toUri(),
                "--quorate.time-limit=5m",
                "--quorate.url=mem:");
    }

    private void write(ConfigurableApplicationContext context, String document) throws InterruptedException {
        context.getBean(Quorate.class).put("shop/a.properties", document);
        Conditions.await(() -> !events.isEmpty() || output.getAll().contains("keeps its last good state"));
        assertThat(events.poll()).as("the event of %s", document).isNotNull();
    }

    private static List<Settings> rebound(ConfigurableApplicationContext context) {
        return List.of(context.getBean(Plain.class), context.getBean("made", Settings.class));
    }

    private static String state(ConfigurableApplicationContext context) {
        return rebound(context) + " " + context.getBean("scoped");
    }

    @Test
    void eachBeanEqualsThatOfAFreshStartup() throws Exception {
        Random random = new Random(TestSeed.VALUE);
        List<String> names = Stream.concat(
                        BEANS.stream().flatMap(bean -> PROPERTIES.stream().map(name -> bean + "." + name)),
                        Stream.of("host", "host", "port", "injected", "greeting"))
                .toList();
        Map<String, String> stored = new TreeMap<>();
        try (var context = start()) {
            Fixed fixed = context.getBean(Fixed.class);
            for (int step = 0; step < 30; step++) {
                Map<Settings, List<Object>> before = new HashMap<>();
                rebound(context).forEach(bean -> before.put(bean, List.of(bean.toString(), bean.calls.get())));
                for (int count = 1 + random.nextInt(4); count > 0; count--) {
                    String name = names.get(random.nextInt(names.size()));
                    String value = "v" + step + count; // a new value, so that equal beans mean equal properties
                    if (random.nextInt(3) == 0 && !stored.isEmpty()) {
                        stored.remove(List.copyOf(stored.keySet()).get(random.nextInt(stored.size())));
                    } else {
                        stored.put(name, name.contains(".") && random.nextBoolean() ? value + ",${port:80}" : value);
                    }
                }
                String document = stored.entrySet().stream()
                        .map(Object::toString)
                        .collect(Collectors.joining("\n", "step=" + step + "\n", ""));
                write(context, document);

                String run = "seed " + TestSeed.VALUE + ", " + document;
                Path file = Files.writeString(folder.resolve("a.properties"), document);
                try (var fresh = run(
                        new SpringApplication(Application.class), file.toUri().toString())) {
                    assertThat(state(context)).as(run).isEqualTo(state(fresh));
                }
                before.forEach((bean, former) -> assertThat(former.get(1).equals(bean.calls.get()))
                        .as(run)
                        .isEqualTo(former.get(0).equals(bean.toString())));
            }
            assertThat(context.getBean(Fixed.class)).isSameAs(fixed); // needs a restart
        }
    }

    @Test
    void keepsWhatTheCodeHasSetAndNeverEmptiesAList() throws Exception {
        try (var context = start()) {
            Settings idle = context.getBean("idle", Settings.class);
            int calls = idle.calls.get();
            write(context, "made.list=a,b\nmade.kept=a,b\nmade.map.b=1\nmade.nested.text=1");
            Settings made = context.getBean("made", Settings.class);
            List<String> read = made.list;
            made.limit = 30;
            made.map.put("later", "code");
            made.nested.other = "code";

            write(context, "made.list=b,c\nmade.kept=b,c\nmade.text=longer than ten");

            assertThat(made)
                    .hasToString("[longer than ten, [b, c], [b, c], {a=code, later=code}, code, code, 30, default]");
            assertThat(read).containsExactly("a", "b");
            assertThat(made.list).isInstanceOf(Observed.class);
            assertThat(((Observed) made.kept).emptied).isFalse();
            assertThat(idle.calls).hasValue(calls);
            assertThat(cloudEvents.getLast()).contains("made.list");
        }
    }

    @Test
    void keepsWhatTheCodeHasSetOnTheObjectsInMapsAndLists() throws Exception {
        try (var context = start()) {
            write(context, "made.parts.a.text=1\nmade.parts.b.text=1\nmade.parts.c.text=1\nmade.rows[0].text=1");
            Settings made = context.getBean("made", Settings.class);
            made.parts.values().forEach(part -> part.other = "code");
            made.rows.getFirst().other = "code";

            write(context, "made.parts.a.text=1\nmade.parts.b.text=2\nmade.rows[0].text=1");
            assertThat(made.parts).hasToString("{a=1/code, b=2/code}");
            assertThat(made.rows).hasToString("[1/code]");

            write(context, "made.parts.a.text=1\nmade.parts.b.other=3\nmade.rows[0].text=new\nmade.rows[1].text=1");
            assertThat(made.parts).hasToString("{a=1/code, b=default/3}");
            assertThat(made.rows).as("an index may now mean another element").hasToString("[new/default, 1/default]");
        }
    }

    @Test
    void takesARejectedChangeOfAMapsObjectBack() throws Exception {
        try (var context = start()) {
            write(context, "made.parts.a.text=1");
            Settings made = context.getBean("made", Settings.class);
            context.getBean(Quorate.class)
                    .put(
                            "shop/a.properties",
                            "made.parts.a.text=2\nmade.parts.a.other=2\nmade.parts.b.text=2\nmade.text=unusable");
            Conditions.await(() -> output.getAll().contains("keeps its last good state"));
            assertThat(made.parts).hasToString("{a=1/default}");
        }
    }

    @Test
    void keepsTheCodesMapEntriesBesideANewEmptyOne() throws Exception {
        try (var context = start()) {
            Settings made = context.getBean("made", Settings.class);
            made.map.put("later", "code");
            write(context, "made.map.b=");
            assertThat(made.map).isEqualTo(Map.of("a", "code", "b", "", "later", "code"));
        }
    }

    @Test
    void leavesABeanAloneWhenANumberOfYamlIsStoredAsText() throws Exception {
        try (var context = start()) {
            context.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource("yaml", Map.of("idle.max-length", 10)));
            Settings idle = context.getBean("idle", Settings.class);
            int calls = idle.calls.get();
            write(context, "idle.max-length=10");
            assertThat(idle.calls).hasValue(calls);
        }
    }

    static final class Registry {
        final List<Settings> registered = new CopyOnWriteArrayList<>();

        @Bean
        @ConfigurationProperties("listed")
        Settings listed() {
            registered.add(new Settings());
            return registered.getLast();
        }
    }

    @Test
    void doesNotRepeatAFactoryMethodForAValidValue() throws Exception {
        try (var context = start(Registry.class)) {
            write(context, "listed.text=first");
            write(context, "listed.text=second");
            Settings listed = context.getBean("listed", Settings.class);
            assertThat(listed.text).isEqualTo("second");
            assertThat(context.getBean(Registry.class).registered).containsExactly(listed);
        }
    }

    @Test
    void followsAListThatAnEqualStoredElementHadHidden() throws Exception {
        try (var context = start()) {
            write(context, "made.list[0]=file");
            assertThat(context.getBean("made", Settings.class).list).containsExactly("file");
            write(context, "");
            assertThat(context.getBean("made", Settings.class).list).containsExactly("file", "nowhere");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "made.max-length="})
    void returnsADeletedOrEmptyPropertyToTheValueOfTheFactoryMethod(String document) throws Exception {
        try (var context = start()) {
            write(context, "made.max-length=5");
            assertThat(context.getBean("made", Settings.class).limit).isEqualTo(5);
            write(context, document);
            assertThat(context.getBean("made", Settings.class).limit).isEqualTo(20);
        }
    }

    @Test
    void takesARejectedValueBackThroughItsSetter() throws Exception {
        try (var context = start()) {
            context.getBean(Quorate.class).put("shop/holder.size", "50");
            Conditions.await(() -> output.getAll().contains("too large"));
            assertThat(context.getBean(Holder.class).getSize()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"datasource:", "jdbc:postgresql://db.invalid/shop"})
    void leavesADataSourceAloneAlsoInSpringCloudsRefresh(String url) throws Exception {
        try (var context = start(Database.class)) {
            BasicDataSource pool = context.getBean(BasicDataSource.class);
            var environment = new MockEnvironment().withProperty("quorate.url", url);
            DatabaseLink link = requireNonNull(QuorateProperties.of(environment).link(environment));
            link.followAfterRefresh(context);
            context.publishEvent(new ContextRefreshedEvent(context));
            String before = link.url();

            write(context, "pool.username=other\nspring.cloud.refresh.never-refreshable=idle");
            assertThat(link.url()).isEqualTo(before);
            int calls = context.getBean("idle", Settings.class).calls.get();
            context.getBean(ContextRefresher.class).refresh();
            assertThat(link.url()).isEqualTo(before);
            assertThat(context.getBean("idle", Settings.class).calls).hasValue(calls);

            pool.setPassword("second");
            assertThat(link.url()).contains("password=second");
        }
    }
}
