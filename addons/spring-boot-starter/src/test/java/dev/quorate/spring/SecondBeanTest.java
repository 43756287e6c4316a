/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Quorate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.integration.support.locks.LockRegistry;

@ExtendWith(OutputCaptureExtension.class)
class SecondBeanTest {
    private static final String NO_DEFAULT = "@Bean(defaultCandidate = false)";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(QuorateAutoConfiguration.class, QuorateServicesAutoConfiguration.class));
    private final ApplicationContextRunner inMemory = runner.withPropertyValues("quorate.url=mem:");

    static final class AnnotatedNamespace {
        @Bean(defaultCandidate = false)
        Quorate orders(Quorate store) {
            return store.namespace("orders/");
        }

        @Bean
        Long firstOrder(@Qualifier("orders") Quorate orders) {
            return orders.put("1", "tea");
        }
    }

    static final class PlainNamespace {
        @Bean
        Quorate orders(Quorate store) {
            return store.namespace("orders/");
        }
    }

    static final class PrimaryStore {
        @Bean
        @Primary
        Quorate shop() {
            return Quorate.open("mem:");
        }
    }

    private static ApplicationContextRunner withStore(ApplicationContextRunner runner, String name) {
        return runner.withBean(name, Quorate.class, () -> Quorate.open("mem:"));
    }

    @Test
    void keepsItsStoreBesideABeanThatIsNoDefaultCandidate(CapturedOutput log) {
        inMemory.withUserConfiguration(AnnotatedNamespace.class).run(context -> {
            assertThat(context).hasSingleBean(LockRegistry.class).hasSingleBean(HealthIndicator.class);
            assertThat(context.getBean("quorate", Quorate.class).get("orders/1"))
                    .isPresent();
        });
        assertThat(log).doesNotContain(NO_DEFAULT, "@Primary");
    }

    @Test
    void namesTheAnnotationThatANamespaceLacks(CapturedOutput log) {
        inMemory.withUserConfiguration(PlainNamespace.class)
                .run(context -> assertThat(context).hasFailed());
        assertThat(log).contains("[orders]", NO_DEFAULT);
    }

    @Test
    void warnsIfABeanReplacesTheStoreOfAListOfUrls(CapturedOutput log) {
        withStore(runner.withPropertyValues("quorate.url[0]=mem:"), "cache")
                .run(context -> assertThat(context).hasSingleBean(Quorate.class));
        assertThat(log).contains("[cache]", NO_DEFAULT);
    }

    @Test
    void namesTheAnnotationThatTwoStoresLack(CapturedOutput log) {
        withStore(withStore(runner, "shop"), "cache")
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LockRegistry.class));
        assertThat(log).contains("[shop, cache]", "@Primary");
    }

    @Test
    void servesThePrimaryOfTwoStores(CapturedOutput log) {
        withStore(runner, "cache").withUserConfiguration(PrimaryStore.class).run(context -> {
            assertThat(context).hasSingleBean(HealthIndicator.class);
            context.getBean(LockRegistry.class).obtain("job").lock();
            assertThat(context.getBean("shop", Quorate.class).list("locks/job/"))
                    .hasSize(1);
        });
        assertThat(log).doesNotContain(NO_DEFAULT, "@Primary");
    }
}
