/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;

@ExtendWith(OutputCaptureExtension.class)
class ConfigImportTest {
    private static final String SHOP = "spring.config.import=quorate:shop";
    private static final String OPTIONAL_SHOP = "spring.config.import=optional:quorate:shop";

    private final BlockingQueue<Set<String>> events = new LinkedBlockingQueue<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final SpringApplication application = new SpringApplication(Plain.class);
    private ConfigurableApplicationContext context = new GenericApplicationContext(); // until the start
    private Path folder;

    @ImportAutoConfiguration(QuorateAutoConfiguration.class)
    static final class Plain {}

    @BeforeEach
    void prepare(@TempDir Path temporary) {
        folder = temporary;
        application.addListeners(new Recorder());
        application.setDefaultProperties(Map.of("quorate.time-limit", "5m"));
    }

    private final class Recorder implements ApplicationListener<QuorateConfigChangedEvent> {
        @Override
        public void onApplicationEvent(QuorateConfigChangedEvent event) {
            events.add(event.names());
            if (event.names().contains("throws")) {
                Thread.currentThread().interrupt();
                throw new AssertionError("the listener is broken");
            }
        }
    }

    @AfterEach
    void close() throws Exception {
        while (!open.isEmpty()) {
            open.removeLast().close();
        }
    }

    private Quorate start(String... properties) {
        context = application.run(Stream.concat(Stream.of("spring.main.banner-mode=off"), Stream.of(properties))
                .map(property -> "--" + property)
                .toArray(String[]::new));
        open.add(context);
        return context.getBean(Quorate.class);
    }

    private Quorate startEmpty() {
        return start("quorate.url=mem:", OPTIONAL_SHOP);
    }

    /** Fills a directory with keys and values, and returns its URL. */
    private String stored(String... pairs) {
        String url = "file:" + folder.resolve("data");
        try (Quorate store =
                Quorate.builder(url).timeLimit(Duration.ofMinutes(5)).open()) {
            for (int i = 0; i < pairs.length; i += 2) {
                store.put(pairs[i], pairs[i + 1]);
            }
        }
        return url;
    }

    private String property(String name) {
        return context.getEnvironment().getProperty(name, "absent");
    }

    private String failure(String... properties) {
        Throwable failure = catchThrowable(() -> start(properties));
        return String.valueOf(Failures.analysis(failure).getDescription());
    }

    @Test
    void ordersFilesImportsProfilesDocumentsAndValues() throws IOException {
        String url = stored(
                "common/application.properties", "a=common\nb=common",
                "shop/application.yml", """
                        {b: document, c: document, d: document, e: document, f: document, g: document, list: [1, 2]}
                        ---
                        {spring.config.activate.on-profile: prod, c: section}
                        ---
                        {spring.config.activate.on-profile: "!prod", c: wrong}
                        """,
                "shop/application-prod.yml", "{d: profile document, list: [3]}",
                "shop/application-test.yml", "d: [",
                "shop/e", "value",
                "shop/f", "value",
                "shop,prod/f", "profile value",
                "shop,test/f", "wrong",
                "shopping/f", "wrong",
                "one.yml", "h: one\ni: one",
                "one.yml.old", "h: wrong",
                "one-prod.yml", "i: profile");
        Files.writeString(
                folder.resolve("application.properties"),
                "a=file\nz=file\nquorate.url=mem:\nspring.config.import=quorate:common/,quorate:shop,quorate:one.yml");
        Files.writeString(folder.resolve("application-prod.properties"), "quorate.url=" + url.replace('\\', '/'));

        start("spring.config.location=" + folder.toUri(), "spring.profiles.active=prod", "g=argument");

        assertThat(Stream.of("z", "a", "b", "c", "d", "e", "f", "g", "h", "i").map(this::property))
                .containsExactly(
                        "file",
                        "common",
                        "document",
                        "section",
                        "profile document",
                        "value",
                        "profile value",
                        "argument",
                        "one",
                        "profile");
        assertThat(Binder.get(context.getEnvironment())
                        .bind("list", int[].class)
                        .get())
                .containsExactly(3);
    }

    @Test
    void takesTheProfileOfADocumentFromItsNameInAnyFolder() {
        String url = stored(
                "shop/db/application-prod.yml", "a: prod",
                "shop/db/application-test.yml", "a: test",
                "shop/application-parts/b.yml", "b: all");
        start("quorate.url=" + url, SHOP, "spring.profiles.active=prod");
        assertThat(List.of(property("a"), property("b"))).containsExactly("prod", "all");
    }

    @Test
    void namesEachImportThatHasNoKey(CapturedOutput output) {
        String at = "quorate.url=" + stored("shop/a", "1");
        assertThat(failure(at, SHOP + ";shpo")).contains("no key at", "shpo/");
        start(at, SHOP + ",optional:quorate:shpo");
        assertThat(output.getAll()).containsOnlyOnce("no key at shpo/").doesNotContain("no key at shop/");
    }

    @Test
    void startsWithoutKeysInMemoryOrIfBootIgnoresMissingLocations() {
        start("quorate.url=mem:", SHOP);
        start("quorate.url=" + stored(), SHOP, "spring.config.on-not-found=ignore");
    }

    @Test
    void readsThePrefixOfADefaultProfile() {
        start("quorate.url=" + stored("shop,dev/a", "1"), SHOP, "spring.profiles.default=dev");
        assertThat(property("a")).isEqualTo("1");
    }

    @Test
    @Tag("slow")
    void needsNoPermissionForThePrefixOfADefaultProfile() throws Exception {
        EmbeddedMember member = EmbeddedMember.inMemory()
                .settings(Map.of("bcrypt-cost", "4"))
                .listen("http://127.0.0.1:0")
                .start();
        open.add(member);
        member.client().put("shop/a", "1");
        member.auth().userAdd(AuthUserAddRequest.of("root", "secret")).get();
        member.auth().userAdd(AuthUserAddRequest.of("guest", "secret")).get();
        member.auth().userGrantRole("root", "root").get();
        member.auth().roleAdd("reader").get();
        member.auth()
                .roleGrantPermission(
                        "reader", new Permission(PermissionType.READ, KeyRange.prefix(Bytes.utf8("shop/"))))
                .get();
        member.auth().userGrantRole("guest", "reader").get();
        member.auth().enable().get();

        start(SHOP, "quorate.url=" + member.clientUrls().get(0), "quorate.user=guest", "quorate.password=secret");
        assertThat(property("a")).isEqualTo("1");
    }

    @Test
    void usesTheNameOfTheApplicationWithoutAPrefixAndOneStoreForAll() throws Exception {
        String url = stored("config/application/a", "all", "config/application/b/c", "all", "config/shop/b/c", "shop");
        Quorate store = start("quorate.url=" + url, "spring.config.import=quorate:", "spring.application.name=shop");
        assertThat(List.of(property("a"), property("b.c"))).containsExactly("all", "shop");

        store.delete("config/shop/b/c");
        assertThat(events.take()).containsExactly("b.c");
        assertThat(property("b.c")).isEqualTo("all");

        MeterRegistry registry = new SimpleMeterRegistry();
        context.getBean(MeterBinder.class).bindTo(registry);
        assertThat(registry.get("etcd_server_has_leader").gauge().value()).isEqualTo(1);
        context.close();
        Quorate.open(url).close();
    }

    @Test
    void keepsTheLastGoodDocumentAndOutlivesAListener(CapturedOutput output) throws Exception {
        Quorate store = startEmpty();
        store.put("shop/a.yml", "{same: 1, changed: 1, removed: 1}");
        assertThat(events.take()).containsExactly("changed", "removed", "same");

        store.txn()
                .then(Txn.put("shop/a.yml", "changed: [secret"), Txn.put("shop/together", "1"))
                .commit();
        store.put("shop/throws", "1");
        assertThat(events.take()).containsExactly("throws");
        assertThat(property("changed")).isEqualTo("1");

        store.put("shop/a.yml", "{same: 1, changed: 2, added: 1}");
        assertThat(events.take()).containsExactly("added", "changed", "removed", "together");
        assertThat(List.of(property("changed"), property("removed"))).containsExactly("2", "absent");
        assertThat(output.getAll())
                .containsOnlyOnce("the key shop/a.yml is not a valid YAML document at line 1")
                .contains("the listener is broken")
                .doesNotContain("secret");
    }

    static final class EarlyWriter {
        @Bean
        Long early(Quorate store) {
            return store.put("shop/early", "1");
        }
    }

    @Test
    void deliversAChangeDuringTheStartAndOneDuringAPause() throws Exception {
        application.addPrimarySources(List.of(EarlyWriter.class));
        Quorate store = startEmpty();
        assertThat(events.take()).containsExactly("early");

        context.stop();
        store.put("shop/paused", "1");
        context.start();
        assertThat(events.take()).containsExactly("paused");
    }

    @ConfigurationProperties("pool")
    static final class Pool {
        private volatile int size;

        public int getSize() {
            return size;
        }

        public void setSize(int size) {
            this.size = size;
        }
    }

    @ImportAutoConfiguration({RefreshAutoConfiguration.class, ConfigurationPropertiesRebinderAutoConfiguration.class})
    @EnableConfigurationProperties(Pool.class)
    static final class WithCloud {
        @Bean
        @RefreshScope
        Supplier<String> size(@Value("${pool.size:0}") String size) {
            return () -> size;
        }
    }

    @Test
    void refreshesTheBeansOfSpringCloudUnlessAValueDoesNotFit(CapturedOutput output) throws Exception {
        application.addPrimarySources(List.of(WithCloud.class));
        Quorate store = startEmpty();
        Supplier<?> scoped = context.getBean("size", Supplier.class);
        Pool pool = context.getBean(Pool.class);
        assertThat(scoped.get()).isEqualTo("0");

        store.put("shop/pool/size", "5");
        events.take();
        assertThat(context.getBean(ContextRefresher.class).refresh()).isEmpty();
        assertThat(scoped.get()).isEqualTo("5");
        assertThat(pool.getSize()).isEqualTo(5);

        store.put("shop/pool/size", "secret");
        Conditions.await(() -> output.getAll().contains("the value of pool.size does not fit"));
        Conditions.await(() -> property("pool.size").equals("5") && pool.getSize() == 5);

        store.put("shop/pool/size", "6");
        assertThat(events.take()).containsExactly("pool.size");
        assertThat(scoped.get()).isEqualTo("6");
        assertThat(pool.getSize()).isEqualTo(6);
        assertThat(output.getAll()).doesNotContain("secret");
    }

    @Test
    void explainsAFailedStartAndClosesTheStore(CapturedOutput output) {
        String url = stored("shop/a.yml", "password: [secret", "late/quorate/ttl", "5");
        String at = "quorate.url=" + url;
        assertThat(failure(SHOP)).contains("quorate.url is not set");
        assertThat(failure(at, OPTIONAL_SHOP)).contains("the key shop/a.yml is not a valid YAML");
        assertThat(failure(at, "spring.config.import=quorate:shpo")).contains("no key at shpo/");
        assertThat(failure(at, "spring.config.import=quorate:late")).contains("quorate.ttl was set after");
        application.addInitializers(failing -> {
            throw new IllegalStateException("an initializer");
        });
        assertThatThrownBy(() -> start(at, "spring.config.import=quorate:late")).hasMessage("an initializer");
        Quorate.open(url).close();
        assertThat(output.getAll()).doesNotContain("secret");
    }

    @Test
    void skipsAnOptionalImportWithoutAUrl(CapturedOutput output) {
        open.add(new SpringApplication(Object.class).run("--spring.main.banner-mode=off", "--" + OPTIONAL_SHOP));
        assertThat(output.getAll()).contains("Nothing is imported from Quorate");
    }

    @Test
    @Tag("slow")
    void takesTheUrlFromAnInitializer() {
        String url = stored("shop/a", "1");
        application.addInitializers(late -> late.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("late", Map.of("quorate.url", url))));
        start(SHOP);
        assertThat(property("a")).isEqualTo("1");
    }

    @Test
    @Tag("slow")
    void needsAnAnswerUnlessTheImportIsOptional(CapturedOutput output) throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String at = "quorate.url=http://127.0.0.1:" + silent.getLocalPort();
            assertThat(failure(at, "quorate.time-limit=50ms", SHOP)).contains("shop/ cannot be read");
            start(at, "quorate.time-limit=50ms", OPTIONAL_SHOP);
            assertThat(output.getAll()).contains("starts without optional:quorate:shop, and keeps trying");
        }
    }

    @Test
    @Tag("slow")
    void logsInOverTlsAndCatchesUpWhenItMayRead(CapturedOutput output) throws Exception {
        TestAuthority authority = TestAuthority.create(folder, "authority");
        TestCertificate server =
                authority.issue("server", CertificateSpec.named("server").addresses("127.0.0.1"));
        EmbeddedMember member = EmbeddedMember.inMemory()
                .settings(Map.of(
                        "cert-file",
                        server.cert().toString(),
                        "key-file",
                        server.key().toString(),
                        "bcrypt-cost",
                        "4"))
                .listen("https://127.0.0.1:0")
                .start();
        open.add(member);
        member.client().put("shop/a", "1");
        member.auth().userAdd(AuthUserAddRequest.of("root", "secret")).get();
        member.auth().userAdd(AuthUserAddRequest.of("guest", "secret")).get();
        member.auth().userGrantRole("root", "root").get();
        member.auth().enable().get();

        Quorate store = start(
                OPTIONAL_SHOP,
                "quorate.url=" + member.clientUrls().get(0),
                "quorate.user=guest",
                "quorate.password=secret",
                "quorate.ssl.bundle=store",
                "spring.ssl.bundle.pem.store.truststore.certificate=file:" + authority.write("authority.crt"));
        assertThat(output.getAll()).contains("shop/ cannot be read", "permission denied");

        member.auth().userGrantRole("guest", "root").get();
        assertThat(events.take()).containsExactly("a");
        assertThat(output.getAll()).contains("follows shop/ now");

        store.close();
        Conditions.await(() -> output.getAll().contains("keeps its last state until shop/ can be read again"));
        assertThat(property("a")).isEqualTo("1");
    }
}
