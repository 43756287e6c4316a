/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Scheduled;

/** Runs the examples of the guide that the example application does not have. */
class GuideTest {
    @ImportAutoConfiguration({QuorateAutoConfiguration.class, QuorateServicesAutoConfiguration.class})
    static final class Shop {
        private final BlockingQueue<String> done = new LinkedBlockingQueue<>();
        private final Clock clock = Clock.fixed(Instant.EPOCH, ZoneOffset.UTC);
        private final String instance = "a";
        private final Quorate store;
        private final Environment environment;

        Shop(Quorate store, Environment environment) {
            this.store = store;
            this.environment = environment;
        }

        @Scheduled(cron = "0 0 6 * * *", zone = "UTC")
        void daily() {
            if (store.compareAndSet("jobs/report/" + LocalDate.now(clock), null, instance, Duration.ofDays(7))) {
                report();
            }
        }

        @Bean
        Subscription coordinator(Quorate store) {
            return store.lead("coordinator", instance, hold -> coordinate(hold));
        }

        @EventListener
        void changed(QuorateConfigChangedEvent event) {
            if (event.names().contains("pool.size")) {
                resize(environment.getProperty("pool.size", Integer.class, 10));
            }
        }

        private void report() {
            done.add("report");
        }

        private void resize(int size) {
            done.add("size " + size);
        }

        private void coordinate(Hold hold) throws InterruptedException {
            done.add("leads " + hold.isHeld());
            try {
                new CountDownLatch(1).await();
            } finally {
                done.add("interrupted");
            }
        }
    }

    @Test
    void leadsWithLazyInitialization() throws InterruptedException {
        try (ConfigurableApplicationContext context = SpringApplication.run(
                Shop.class,
                "--spring.main.banner-mode=off",
                "--quorate.url=mem:",
                "--quorate.ttl=10m",
                "--spring.main.lazy-initialization=true")) {
            assertThat(context.getBeanFactory().getSingletonNames()).contains("coordinator");
            assertThat(context.getBean(Shop.class).done.take()).isEqualTo("leads true");
        }
    }

    @Test
    void leadsReportsOnceAndResizes() throws InterruptedException {
        Shop shop;
        try (ConfigurableApplicationContext context = SpringApplication.run(
                Shop.class,
                "--spring.main.banner-mode=off",
                "--quorate.url=mem:",
                "--quorate.ttl=10m",
                "--quorate.time-limit=5m",
                "--spring.config.import=optional:quorate:config/shop")) {
            shop = context.getBean(Shop.class);
            assertThat(shop.done.take()).isEqualTo("leads true");
            shop.daily();
            shop.daily();
            shop.store.put("config/shop/pool/size", "20");
            assertThat(shop.done.take()).isEqualTo("report");
            assertThat(shop.done.take()).isEqualTo("size 20");
        }
        assertThat(shop.done.take()).isEqualTo("interrupted");
    }
}
