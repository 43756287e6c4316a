/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Change;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Permission;
import dev.quorate.api.model.PermissionType;
import dev.quorate.server.embed.EmbeddedMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.Lock;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Runs the starter with only the permissions that the example's README and the Spring reference print. */
@Tag("slow")
@Timeout(120)
class ProductionGuideTest {
    private static final Path PAGE = Path.of("../../examples/spring-boot/README.md");
    private static final Path REFERENCE = Path.of("../../docs/java/spring-configuration.md");

    private final EmbeddedMember member = EmbeddedMember.inMemory()
            .settings(Map.of("bcrypt-cost", "4"))
            .listen("http://127.0.0.1:0")
            .start();

    @ImportAutoConfiguration({
        QuorateAutoConfiguration.class,
        QuorateServicesAutoConfiguration.class,
        QuorateShedLockAutoConfiguration.class,
        QuorateDiscoveryAutoConfiguration.class
    })
    static final class Shop {}

    @Configuration
    @EnableScheduling
    static class Jobs {
        private final Quorate store;
        private final String instance;

        Jobs(Quorate store, @Value("${instance}") String instance) {
            this.store = store;
            this.instance = instance;
        }

        @Scheduled(fixedDelayString = "1m")
        void invoice() throws InterruptedException {
            try (Hold hold = store.tryLock("locks/invoices", Duration.ZERO).orElse(null)) {
                if (hold != null) {
                    store.fencedBy(hold).put("shop/invoiced-by", instance);
                }
            }
        }

        @Bean
        Subscription election() {
            return store.lead("elections/shop", instance, hold -> {
                store.fencedBy(hold).put("shop/led-by", instance);
                new CountDownLatch(1).await(); // your work; interrupted when the leadership ends
            });
        }
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void runsTheSampleWithTheGrantsOfTheCommands() throws Exception {
        assertThat(Files.readString(Path.of("src/test/java/dev/quorate/spring/ProductionGuideTest.java"))
                        .replace("static class", "class"))
                .containsIgnoringWhitespaces(
                        find(PAGE, "(?s)```java(.*?)```").get(0).group(1));
        SpringApplicationBuilder shop = shopWith(find(PAGE, "grant-permission shop (\\w+) (\\S+) --prefix"));
        BlockingQueue<Change> writes = new LinkedBlockingQueue<>();
        try (Quorate root = Quorate.builder(member.clientUrls().get(0))
                        .user("root", "secret")
                        .open();
                Subscription watch = root.watch("shop/", writes::addAll);
                ConfigurableApplicationContext context =
                        shop.sources(Jobs.class).run("--instance=a")) {
            assertThat(List.of(writes.take().key(), writes.take().key()))
                    .map(Object::toString)
                    .containsExactlyInAnyOrder("shop/invoiced-by", "shop/led-by");
            assertThat(watch.ended()).isNotDone();
            assertThat(HealthProbe.problem(context.getBean(Quorate.class))).isEmpty();
        }
    }

    @Test
    void runsTheOtherFeaturesWithTheGrantsOfTheTable() throws Exception {
        member.client().put("config/shop,prod/size", "7");
        try (ConfigurableApplicationContext context = shopWith(find(REFERENCE, "`(read|write|readwrite) (\\S+/)`"))
                .run(
                        "--spring.application.name=shop",
                        "--spring.profiles.active=prod",
                        "--spring.config.import=quorate:config/shop",
                        "--quorate.shedlock.enabled=true",
                        "--quorate.discovery.enabled=true",
                        "--quorate.discovery.host=127.0.0.1",
                        "--quorate.discovery.port=8080",
                        "--quorate.discovery.shutdown-delay=0")) {
            assertThat(context.getEnvironment().getProperty("size")).isEqualTo("7");
            assertThat(context.getBean(Quorate.class).list("services/shop/")).hasSize(1);
            Lock lock = context.getBean(LockRegistry.class).obtain("report");
            assertThat(lock.tryLock()).isTrue();
            lock.unlock();
            LockConfiguration job =
                    new LockConfiguration(ClockProvider.now(), "report", Duration.ofHours(1), Duration.ZERO);
            context.getBean(LockProvider.class).lock(job).orElseThrow().unlock();
        }
    }

    private static List<MatchResult> find(Path page, String pattern) throws Exception {
        return Pattern.compile(pattern)
                .matcher(Files.readString(page))
                .results()
                .toList();
    }

    /** Enables authentication. The two groups of each grant are its type and its prefix. */
    private SpringApplicationBuilder shopWith(List<MatchResult> grants) throws Exception {
        for (String name : List.of("root", "shop")) {
            member.auth().roleAdd(name).get();
            member.auth().userAdd(AuthUserAddRequest.of(name, "secret")).get();
            member.auth().userGrantRole(name, name).get();
        }
        for (MatchResult grant : grants) {
            PermissionType type = PermissionType.valueOf(grant.group(1).toUpperCase(Locale.ROOT));
            member.auth()
                    .roleGrantPermission("shop", new Permission(type, KeyRange.prefix(Bytes.utf8(grant.group(2)))))
                    .get();
        }
        member.auth().enable().get();
        return new SpringApplicationBuilder(Shop.class)
                .properties(
                        "spring.main.banner-mode=off",
                        "quorate.url=" + member.clientUrls().get(0),
                        "quorate.user=shop",
                        "quorate.password=secret",
                        "quorate.ttl=10m",
                        "quorate.time-limit=1m");
    }
}
